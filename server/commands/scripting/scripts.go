package scripting

import (
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/server/lua"
)

// Scripts holds all scripting state that lasts from one call to the next.
type Scripts struct {
	server *engine.Parts
	// watcher is the callback set by Watch, or nil.
	watcher func(words [][]byte, isLoad bool)
	// random is the random number generator that both Lua states share.
	random lua.Random

	eval *lua.State
	// keys is the KEYS table of the eval state, refilled for each script.
	keys *lua.Table
	// values is the ARGV table of the eval state, refilled for each script.
	values    *lua.Table
	cache     cache
	functions functions
	// run is the running script, or the last one that ran.
	run      run
	debugger debugger

	// argv is a reusable buffer for the arguments of the commands that scripts call.
	argv [][]byte
	// text is a reusable buffer for the text of the numeric arguments in argv.
	text []byte
}

// memoryMax caps the memory of each Lua state, and the size of each command or reply that passes between a script and
// the server. Tests lower it.
var memoryMax = lua.MemoryMaxDefault

// Open sets up scripting for an engine.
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

// of returns the Scripts of the call's engine, opening it on first use.
func of(c *engine.Call) *Scripts {
	if s, ok := c.Server.Scripts().(*Scripts); ok {
		return s
	}
	return Open(c.Server)
}

// flushScripts drops all cached scripts and replaces their Lua state with a new one.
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

// account reports the memory of the cached scripts and the libraries to the engine.
func (s *Scripts) account() { s.server.Memory.SetScriptBytes(s.cache.bytes + s.functions.bytes) }

// librariesChanged updates the memory accounting after function libraries were added or removed. The Lua values that
// they hold are recounted at the next query.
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

// SHA implements engine.Scripts.
func (s *Scripts) SHA(text []byte) string {
	sc, name := s.cache.findText(text)
	if sc != nil {
		return sc.sha
	}
	return string(name[:])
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
