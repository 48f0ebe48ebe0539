package engine

import (
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/server/engine/effects"
	"valkey/server/engine/state"
)

// nested runs commands inside another call, through a client without a connection. It serves either a script or a
// module, so exactly one of the fields script and module is set.
type nested struct {
	script *Script
	module *CallOptions

	// call is the enclosing call, of which the commands are a part.
	call   *Call
	client session.Client
}

// nestedReplyKept is the largest buffer that is kept for the replies to later commands, in bytes.
const nestedReplyKept = 64 << 10

// begin gives the client the state and the permissions of the enclosing call's client.
func (n *nested) begin(c *Call) {
	of, cl := c.Client, &n.client
	cl.DenyBlocking = true
	cl.Authenticated = true
	cl.WriteOffset = of.WriteOffset
	cl.User = of.User
	cl.DB = of.DB
	cl.NoTouch = of.NoTouch
	cl.ImportSource = of.ImportSource
	cl.Replays = of.Replays
	if cl.W.Space == nil {
		cl.W.Space = c.Front.ReplySpace(cl)
	}
	n.call = c
}

// push opens a call for argv on the call stack. The caller must pop it.
func (n *nested) push(argv [][]byte, proto int, muted effects.Sinks) *Call {
	e, w := n.call.engine, &n.client.W
	w.Buf, w.Proto = w.Buf[:0], proto
	c := e.push(&n.client, argv)
	c.bind(e.Cmds.Lookup(argv))
	c.StartNs = e.Front.LastNs
	c.nested = n
	c.muted = muted | n.call.muted
	return c
}

// run runs an admitted command, and returns its reply.
func (n *nested) run(c *Call) ([]byte, error) {
	e, w := c.engine, &n.client.W
	if n.client.Replays && e.States.Any(state.Loading) {
		e.callReplayed(c)
	} else {
		e.call(c)
	}
	if n.overflows() {
		w.Buf = nil
		return nil, ErrScriptMemory
	}
	return w.Buf, nil
}

// overflows reports whether the reply exceeds the size that the calling script or module accepts.
func (n *nested) overflows() bool {
	if n.script != nil {
		return len(n.client.W.Buf) > n.script.ReplyMax
	}
	return len(n.client.W.Buf) > stringMaxDefault
}

// traits returns the bits that tell command admission about the caller: that it is a module, or a script whose call
// must be checked because the script is read-only or the command is barred from scripts.
func (n *nested) traits(flags command.Flag) state.Set {
	switch {
	case n.module != nil:
		return traitModule
	case n.script.ReadOnly || flags.Has(command.NoScript):
		return traitRestricted
	}
	return 0
}

// countRefusal counts a refused nested command in the error and command statistics.
func (c *Call) countRefusal(err error) {
	c.Stats.CountError(err.Error())
	if c.Cmd != nil {
		c.Server.Metrics.CountRejected(c.Cmd)
	}
}

// isNested reports whether a script or a module has called the command.
func (c *Call) isNested() bool { return c.nested != nil }
