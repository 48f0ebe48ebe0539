package engine

import (
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/server/engine/effects"
	"valkey/server/engine/state"
)

// Scripts is the scripting engine.
type Scripts interface {
	// Flags returns the flags of the script that a call names, which replace those of the command.
	Flags(c *Call) command.Flag
	// SHA returns the name under which EVALSHA knows a script.
	SHA(text []byte) string
	// Stop ends the script that has yielded, as SCRIPT KILL does, or returns why it cannot be ended.
	Stop() error
	// Usage returns the memory and the counts of scripts and functions, for INFO.
	Usage() ScriptUsage
	// Export serializes up to bytesMax bytes of the cached scripts, for Import on another server.
	Export(bytesMax int) [][]byte
	Import(words [][]byte)
	// Watch sets a callback that receives each change of the script cache, in the format that Import takes. A nil report
	// removes it.
	Watch(report func(words [][]byte, isLoad bool))
}

// ScriptUsage holds the memory use, in bytes, and the counts of scripts and functions.
type ScriptUsage struct {
	// EvalVM and FunctionVM are the bytes that the two Lua states take.
	EvalVM, FunctionVM int
	// EvalBytes and LibraryBytes are the sizes of the texts of scripts and of function libraries.
	EvalBytes, LibraryBytes int
	Scripts                 int
	Libraries, Functions    int
}

// VM returns the bytes that both Lua states take together.
func (u ScriptUsage) VM() int { return u.EvalVM + u.FunctionVM }

// Scripts returns the scripting engine, or nil before SetScripts.
func (p *Parts) Scripts() Scripts { return p.scripts }

// SetScripts sets the scripting engine.
func (p *Parts) SetScripts(s Scripts) { p.scripts = s }

// ScriptUsage returns the scripting engine's Usage, or zero if there is no scripting engine.
func (p *Parts) ScriptUsage() ScriptUsage {
	if p.scripts == nil {
		return ScriptUsage{}
	}
	return p.scripts.Usage()
}

// Script runs the commands that a script calls, through a client without a connection that has the permissions of the
// script's caller.
type Script struct {
	// Name is the script's SHA-1 or the function's name.
	Name       string
	IsFunction bool
	// ReadOnly refuses every command that writes or may replicate.
	ReadOnly  bool
	AllowsOOM bool
	// CrossSlot lets the script's keys lie in several hash slots.
	CrossSlot bool
	// Strayed is true once this run has been counted for using keys outside the slot of its declared ones.
	Strayed bool
	// Wrote is true once the script has called a write command. Its later writes then skip the checks of the server's
	// state, since a script cannot be undone.
	Wrote bool
	// ReplyMax is the longest reply that a command may give the script, in bytes. A longer one is an error.
	ReplyMax int
	// Muted is the set of destinations, such as the AOF or the replicas, to which the script's writes are not propagated.
	Muted effects.Sinks

	nested
}

// Begin binds the script to the call that runs it.
func (s *Script) Begin(c *Call) {
	s.begin(c)
	s.script = s
	s.Wrote = false
	s.Strayed = false
	s.Muted = 0
}

// End drops what the script's commands have left behind.
func (s *Script) End() {
	// With the FreeScripts switch, scripts may call NoScript commands, which can change more client state than the
	// selected database.
	if e := s.call.engine; e.Switches.FreeScripts {
		e.Disconnect(&s.client)
		s.client = session.Client{}
	}
	if cap(s.client.W.Buf) > nestedReplyKept {
		s.client.W.Buf = nil
	}
}

// Caller is the client that runs the script.
func (s *Script) Caller() *session.Client { return s.call.Caller() }

// DB is the database that the next command works on.
func (s *Script) DB() int { return s.client.DB }

// Do runs a command and returns its reply, which is valid until the next call. A refusal is counted, and returned as an
// error.
func (s *Script) Do(argv [][]byte, proto int) ([]byte, error) {
	e := s.call.engine
	if e.States.Any(state.ModuleWatches) {
		argv = e.moduleAccess.hooks.Filter(&s.client, argv)
	}
	c := s.push(argv, proto, s.Muted)
	defer e.pop()
	if err := e.admitNow(c, FromScript).Err; err != nil {
		c.countRefusal(err)
		return nil, err
	}
	s.Wrote = s.Wrote || c.flags.Has(command.Write)
	return s.run(c)
}

// inLua reports whether a script has called the command.
func (c *Call) inLua() bool { return c.Script() != nil }

// Script returns the script that has called the command, or nil.
func (c *Call) Script() *Script {
	if c.nested == nil {
		return nil
	}
	return c.nested.script
}

// ShowMonitors shows the command to the clients in MONITOR mode now, ahead of the commands that it runs.
func (c *Call) ShowMonitors() {
	if m := c.Server.Monitors; m.Any() {
		m.Feed(&c.Call, c.inLua())
	}
}
