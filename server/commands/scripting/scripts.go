package scripting

import (
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/server/lua"
)

// Scripts is all that scripts and functions leave between two calls.
type Scripts struct {
	server  *engine.Parts
	watcher func(words [][]byte, isLoad bool) // See Watch.
	random  lua.Random                        // Both Lua states draw from it.

	eval      *lua.State
	keys      *lua.Table // KEYS of eval, made anew for each script
	values    *lua.Table // and ARGV
	cache     cache
	functions functions
	run       run // the script that runs, or the latest one
	debugger  debugger

	argv [][]byte // of commands that scripts call, kept for reuse
	text []byte   // of numbers among them
}

// memoryMax caps each state, and each command or reply that passes between it and the server. Tests lower it.
var memoryMax = lua.MemoryMaxDefault

// Open lets an engine run scripts.
func Open(e *engine.Parts) *Scripts {
	s := &Scripts{server: e}
	s.run.scripts, s.debugger.scripts = s, s
	s.run.ReplyMax = memoryMax
	s.flushScripts()
	s.flushFunctions()
	e.Config.OnChange(func() error { s.flushScripts(); return nil }, "lua-enable-insecure-api")
	e.Config.OnChange(func() error { s.trim(); return nil }, "maxmemory-scripts")
	e.SetScripts(s)
	return s
}

// of gives the scripts of a call's engine.
func of(c *engine.Call) *Scripts {
	if s, ok := c.Server.Scripts().(*Scripts); ok {
		return s
	}
	return Open(c.Server)
}

// flushScripts forgets all scripts, and all that they have left in their state.
func (s *Scripts) flushScripts() {
	s.eval = s.newState(true)
	s.keys, s.values = s.eval.NewTable(0, 0), s.eval.NewTable(0, 0)
	s.eval.Globals().SetText("KEYS", s.keys.Value())
	s.eval.Globals().SetText("ARGV", s.values.Value())
	s.cache = cache{bySHA: make(map[string]*script)}
	s.eval.SetRoots(func(keep func(lua.Value)) {
		for _, sc := range s.cache.bySHA {
			keep(sc.main.Value())
		}
	})
	s.account()
}

// account tells the engine what the texts take.
func (s *Scripts) account() { s.server.Memory.SetScriptBytes(s.cache.bytes + s.functions.bytes) }

// librariesChanged is account after libraries have come or gone, and with them what they keep.
func (s *Scripts) librariesChanged() {
	s.functions.state.RootsDropped()
	s.account()
}

// Flags implements engine.Scripts.
func (s *Scripts) Flags(c *engine.Call) command.Flag {
	declared := c.Cmd.Flags
	if s.debugger.wants(c.Client) {
		return declared
	}
	switch c.Cmd.Name {
	case "evalsha", "evalsha_ro":
		if sc := s.cache.findFold(c.Argv[1]); sc != nil {
			return sc.flags.command(declared)
		}
	case "eval", "eval_ro":
		if sc, _ := s.cache.findText(c.Argv[1]); sc != nil {
			return sc.flags.command(declared)
		}
		if f, _, err := readShebang(string(c.Argv[1])); err == nil {
			return f.command(declared)
		}
	case "fcall", "fcall_ro":
		if f := s.functions.find(c.Argv[1]); f != nil {
			return f.flags.command(declared)
		}
	}
	return declared
}

// Usage implements engine.Scripts.
func (s *Scripts) Usage() engine.ScriptUsage {
	return engine.ScriptUsage{
		EvalVM: s.eval.Memory(), FunctionVM: s.functions.state.Memory(),
		EvalBytes: s.cache.bytes, LibraryBytes: s.functions.bytes,
		Scripts:   len(s.cache.bySHA),
		Libraries: len(s.functions.libraries), Functions: len(s.functions.byName),
	}
}
