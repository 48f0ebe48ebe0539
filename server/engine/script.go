package engine

import (
	"valkey/frontend/acl"
	"valkey/frontend/command"
	"valkey/frontend/session"
)

// Scripts is what runs scripts, as the engine sees it.
type Scripts interface {
	// Flags is what a call's command is for the script that it names, in place of what it declares: only some of them
	// write.
	Flags(c *Call) command.Flag
	// Stop ends the script that has yielded, as SCRIPT KILL does, or says why it cannot be.
	Stop() error
	// Usage is what scripts take, for INFO.
	Usage() ScriptUsage
}

// ScriptUsage says what scripts and functions take, in bytes and in number.
type ScriptUsage struct {
	EvalVM, FunctionVM      int // the two states of the language
	EvalBytes, LibraryBytes int // the texts
	Scripts                 int
	Libraries, Functions    int
}

// ScriptUsage says what scripts take; nothing where none can run.
func (e *Engine) ScriptUsage() ScriptUsage {
	if e.Scripts == nil {
		return ScriptUsage{}
	}
	return e.Scripts.Usage()
}

// VM is what both states take.
func (u ScriptUsage) VM() int { return u.EvalVM + u.FunctionVM }

// Script runs the commands that a script calls. They are like those of EXEC, by a client without a connection that
// may do what the script's client may.
type Script struct {
	ReadOnly  bool // nothing in it may write
	AllowsOOM bool
	CrossSlot bool  // in a cluster, its keys may lie in several of this node's slots
	Wrote     bool  // has called a command that writes: from then on no state of the server refuses one
	ReplyMax  int   // bytes of the reply to a command; a longer one is an error
	Muted     Sinks // that get nothing of what it changes

	call   *Call // of the command that runs it
	client session.Client
	slot   int // of its keys so far, in a cluster
}

// Begin makes it the script of a call.
func (s *Script) Begin(c *Call) {
	of, cl := c.Client, &s.client
	cl.DenyBlocking, cl.Authenticated, cl.WriteOffset = true, true, of.WriteOffset
	cl.User, cl.DB, cl.NoTouch, cl.ImportSource, cl.Obeyed = of.User, of.DB, of.NoTouch, of.ImportSource, of.Obeyed
	s.call, s.Wrote, s.Muted = c, false, 0
	if s.slot = noSlot; of.Route.Keyed {
		s.slot = of.Route.Slot
	}
}

// End forgets what the script's commands have left.
func (s *Script) End() {
	if e := s.call.Engine; e.debug.scriptsFree { // they may have changed more of the client than its database
		e.Disconnect(&s.client)
		s.client = session.Client{}
	}
	if cap(s.client.W.Buf) > scriptReplyKept {
		s.client.W.Buf = nil
	}
}

// scriptReplyKept is the largest buffer that is kept for the replies to the next script's commands.
const scriptReplyKept = 64 << 10

// Caller is the client that runs the script.
func (s *Script) Caller() *session.Client { return s.call.Client }

// DB is the database that the next command works on.
func (s *Script) DB() int { return s.client.DB }

// Do runs a command and gives its reply, which is valid until the next one. A refusal is counted and comes back as an
// error.
func (s *Script) Do(argv [][]byte, proto int) ([]byte, error) {
	e := s.call.Engine
	w := &s.client.W
	w.Buf, w.Proto = w.Buf[:0], proto
	entry, known := e.Cmds.Lookup(argv)
	c := e.push(&s.client, argv)
	defer e.pop()
	c.runs(entry)
	c.StartNs = e.LastNs
	c.script = s
	if err := s.refuse(c, known); err != nil {
		e.Stats.CountError(err.Error())
		if entry != nil {
			e.PerCommand[entry.ID].Rejected++
		}
		return nil, err
	}
	e.call(c)
	if s.overflows() {
		w.Buf = nil
		return nil, ErrScriptMemory
	}
	return w.Buf, nil
}

func (s *Script) overflows() bool { return len(s.client.W.Buf) > s.ReplyMax }

// refuse is the gate before a command of a script, in Valkey's order.
func (s *Script) refuse(c *Call, known bool) error {
	e, flags := c.Engine, c.flags
	switch {
	case !known && c.Cmd == nil:
		return errScriptUnknown
	case !known:
		return session.ErrSubcommand(c.Cmd.FullName, c.Argv[1])
	case !c.Cmd.ArityOK(len(c.Argv)):
		return errScriptArity
	case flags.Has(command.NoScript) && (!e.debug.scriptsFree || c.Cmd.Group == command.GroupScripting):
		return errNotInScript
	case flags.Has(command.DenyOOM) && e.OutOfMemory() && !s.AllowsOOM && !s.Wrote && !c.Client.Obeyed:
		return ErrOOM
	}
	if u := c.Client.User; u != nil && !u.Unlimited() {
		as := session.Call{Client: s.call.Client, Cmd: c.Cmd, Argv: c.Argv}
		if why := e.Denied(&as, c.Client.DB, acl.InLua); why != acl.Allowed {
			return errScriptDenied(session.ErrPermission(u, c.Cmd, why))
		}
	}
	if e.Clustered() && !c.Client.Obeyed {
		if err := e.router.routeInScript(s, c); err != nil {
			return err
		}
	}
	if s.ReadOnly && flags&(command.Write|command.MayReplicate) != 0 {
		return errScriptWrites
	}
	if flags.Has(command.Write) && !s.Wrote {
		if err := s.refuseWrite(c); err != nil {
			return err
		}
		s.Wrote = true
	}
	if e.Gated(GateStale) && !e.Config.ReplicaServeStaleData && !flags.Has(command.Stale) {
		return errScriptStale
	}
	return nil
}

// refuseWrite holds back the first write only: a script that has begun to change data goes on.
func (s *Script) refuseWrite(c *Call) error {
	e := c.Engine
	switch {
	case c.Client.Obeyed:
		return nil
	case e.Gated(GateFewReplicas):
		return ErrNoReplicas
	case e.Gated(GateDisk):
		return e.diskError
	case e.Gated(GateReplica) && e.Config.ReplicaReadOnly:
		return ErrReadOnly
	}
	return nil
}

// InScript reports whether a script has called the command.
func (c *Call) InScript() bool { return c.script != nil }

// OutOfMemory reports whether nothing more could be evicted when the client's command began.
func (e *Engine) OutOfMemory() bool { return e.outOfMemory && e.Config.Maxmemory > 0 }

// DiskError is why writes cannot be made durable, nil if they can.
func (e *Engine) DiskError() error { return e.diskError }

// FreeScripts lets scripts call every command, for tests.
func (e *Engine) FreeScripts(on bool) { e.debug.scriptsFree = on }

// ShowMonitors shows the command to the clients in MONITOR mode before it runs, and not behind those that it runs.
func (c *Call) ShowMonitors() {
	if len(c.Monitors) > 0 {
		c.feedMonitors(c)
	}
}
