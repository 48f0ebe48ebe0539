package engine

import (
	"slices"

	"valkey/frontend/acl"
	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/server/engine/effects"
)

// Caller runs the commands that a module calls. They are admitted with the origin FromModule.
type Caller struct {
	nested
	options CallOptions
}

// CallOptions say how a Caller runs a command.
type CallOptions struct {
	// Client is the client that the module acts for.
	Client *session.Client
	// User is the user whose permissions apply, also inside a script. With nil, everything is permitted.
	User  *acl.User
	DB    int
	Proto int
	// Muted is the set of destinations (the AOF, the replicas) to which the command is not propagated.
	Muted effects.Sinks

	// AsScript applies the checks that a script's commands get, such as those for a read-only replica or a disk error.
	AsScript bool
	// NoWrites refuses a command that is declared as a write.
	NoWrites bool
	// MindsMemory applies maxmemory, also to the commands of a script.
	MindsMemory bool
	// OutOfMemory refuses a command that may add data. It is set only together with MindsMemory.
	OutOfMemory bool
	// MayBlock lets the command leave Caller.Client blocked. Its reply then comes later.
	MayBlock bool
	// DryRun only checks whether the command would be admitted, and does not run it.
	DryRun bool
}

// Client is the client that the commands run on.
func (k *Caller) Client() *session.Client { return &k.client }

// Call runs a command as a part of the innermost call. It returns the reply, which is valid until the Caller is used
// again.
func (m *ModuleAccess) Call(k *Caller, argv [][]byte, o CallOptions) ([]byte, Refusal) {
	e := m.e
	if !m.MayNest() {
		return nil, Refusal{Kind: RefusedDepth, Err: errCallDepth}
	}
	k.prepare(m.Innermost(), o)
	c := k.push(argv, o.Proto, o.Muted)
	defer e.pop()
	refusal := e.admitNow(c, FromModule)
	if refusal.Err != nil && o.AsScript {
		c.countRefusal(refusal.Err)
	}
	if refusal.Err != nil || o.DryRun {
		return nil, refusal
	}
	if c.Cmd.Group == command.GroupScripting && !o.MindsMemory {
		defer e.Evictor.Waive()()
	}
	reply, err := k.run(c)
	return reply, Refusal{Err: err}
}

func (k *Caller) prepare(in *Call, o CallOptions) {
	k.begin(in)
	k.options, k.module = o, &k.options
	cl := &k.client
	cl.Internal = true
	cl.User = o.User
	cl.DB = o.DB
	cl.DenyBlocking = !o.MayBlock
	cl.Replays = o.Client.Replays
	cl.ReadOnly = o.Client.ReadOnly
	cl.Route.Asking = o.Client.Route.Asking
}

// Release resets k for the next command, once its reply has been used. It ends any wait, transaction, subscription or
// other client state that the last command has left.
func (m *ModuleAccess) Release(k *Caller) {
	cl := &k.client
	if cl.Block != nil || cl.Multi != nil || len(cl.Watched) > 0 || cl.Subs.Count() > 0 || cl.Tracking != nil ||
		cl.IsMonitor || cl.CloseASAP {
		m.e.Disconnect(cl)
	}
	buf := cl.W.Buf[:0]
	if cap(buf) > nestedReplyKept {
		buf = nil
	}
	*cl = session.Client{W: resp.Writer{Buf: buf, Space: cl.W.Space}}
}

// The functions below are the admission rules for commands that modules call.

func validInModule(c *Call) Verdict {
	switch {
	case c.Cmd == nil:
		return Refuse(session.ErrUnknown(c.Argv)).As(RefusedUnknown)
	case !c.known:
		return Refuse(session.ErrSubcommand(c.Cmd.FullName, c.Argv[1])).As(RefusedUnknown)
	case !c.Cmd.Takes(c.Argv):
		return Refuse(session.ErrArity(c.Cmd)).As(RefusedArity)
	}
	c.takeScriptFlags()
	return Proceed()
}

// streamingCommands turn a connection into a stream of messages, so a module, which has no connection, cannot call
// them.
var streamingCommands = []string{"subscribe", "psubscribe", "ssubscribe", "monitor", "sync", "psync"}

func notInModules(c *Call) Verdict {
	switch name := c.Cmd.FullName; {
	case slices.Contains(streamingCommands, name):
		return Refuse(errCallStreams(name)).As(RefusedStreaming)
	case c.Cmd.Group == command.GroupScripting && c.engine.moduleAccess.InLua():
		return Refuse(errCallScript)
	case c.nested.module.AsScript && c.flags.Has(command.NoScript):
		return Refuse(errCallNotInScript(name))
	}
	return Proceed()
}

func moduleOutOfMemory(c *Call) Verdict {
	return refuseIf(c.nested.module.OutOfMemory && c.flags.Has(command.DenyOOM), ErrOOM).As(RefusedMemory)
}

func readOnlyCall(c *Call) Verdict {
	if c.nested.module.NoWrites && c.flags.Has(command.Write) {
		return Refuse(errCallWrites(c.Cmd.FullName)).As(RefusedWrite)
	}
	return Proceed()
}

func permittedInModule(c *Call) Verdict {
	o := c.nested.module
	asCaller := session.Call{Client: o.Client, Cmd: c.Cmd, Argv: c.Argv}
	if why := c.Front.DeniedAs(o.User, &asCaller, o.DB, acl.InModule); why != acl.Allowed {
		return Refuse(session.ErrPermission(o.User, c.Cmd, why)).As(RefusedByACL)
	}
	return Proceed()
}

// writeAsScript wraps rule so that it applies only to writes that a module calls with CallOptions.AsScript.
func writeAsScript(rule Rule) Rule {
	return func(c *Call) Verdict {
		if !c.nested.module.AsScript || !c.flags.Has(command.Write) || c.Client.Replays {
			return Proceed()
		}
		return rule(c)
	}
}

func staleInModule(c *Call) Verdict {
	if !c.nested.module.AsScript {
		return Proceed()
	}
	return staleReplica(c)
}
