package scripting

import (
	"fmt"
	"strings"
	"time"

	"valkey/frontend/acl"
	"valkey/frontend/session"
	"valkey/server/engine/effects"
	"valkey/server/lua"
)

// newState creates the Lua state for EVAL scripts or, if forEval is false, for functions. All of its globals are
// read-only, so one script leaves no trace for the next.
func (s *Scripts) newState(forEval bool) *lua.State {
	began := time.Now()
	state := lua.New(lua.Options{
		MemoryMax: memoryMax, HasRoom: s.server.Memory.CanAllocate, Random: &s.random,
		Clock: func() time.Duration { return time.Since(began) },
	})
	state.OpenLibraries()
	if s.server.Config.LuaEnableInsecureApi {
		state.OpenDeprecated()
	}
	g := state.Globals()
	api := s.newAPI(state)
	if forEval {
		state.Register(api, "breakpoint", s.debugger.breakpoint)
		state.Register(api, "debug", s.debugger.say)
		state.Register(api, "replicate_commands", func(state *lua.State) int {
			state.Push(lua.Bool(true))
			return 1
		})
		handler := state.NewFunction(errorHandler)
		g.SetText("__server__err__handler", handler)
		g.SetText("__redis__err__handler", handler)
	}
	g.SetText("server", api.Value())
	g.SetText("redis", api.Value())
	refuseMissing(state, g)
	lock(g)
	if m := state.StringMetatable(); m != nil {
		lock(m)
	}
	state.SetHook(tickSteps, s.run.tick)
	return state
}

// newAPI makes the table by which scripts reach the server.
func (s *Scripts) newAPI(state *lua.State) *lua.Table {
	t := state.NewTable(0, 0)
	for _, f := range []struct {
		name string
		f    lua.GoFunction
	}{
		{"call", s.redisCall}, {"pcall", s.redisPcall}, {"setresp", s.setProtocol}, {"sha1hex", sha1hex},
		{"error_reply", errorReply}, {"status_reply", statusReply}, {"set_repl", s.setSinks},
		{"acl_check_cmd", s.checkCommand},
	} {
		state.Register(t, f.name, f.f)
	}
	for _, c := range []struct {
		name string
		to   effects.Sinks
	}{
		{"REPL_NONE", 0}, {"REPL_AOF", effects.ToAOF}, {"REPL_SLAVE", effects.ToReplicas},
		{"REPL_REPLICA", effects.ToReplicas}, {"REPL_ALL", effects.ToAll},
	} {
		t.SetText(c.name, lua.Int(int(c.to)))
	}
	s.addFacts(state, t)
	return t
}

// addFacts adds the part of the server API that is also available while a library loads: logging, and the server's name
// and version.
func (s *Scripts) addFacts(state *lua.State, t *lua.Table) {
	state.Register(t, "log", s.log)
	for level, name := range []string{"LOG_DEBUG", "LOG_VERBOSE", "LOG_NOTICE", "LOG_WARNING"} {
		t.SetText(name, lua.Int(level))
	}
	version := s.server.Front.Host.Facts().Version
	t.SetText("REDIS_VERSION", state.NewString(session.RedisVersion))
	t.SetText("REDIS_VERSION_NUM", versionNumber(session.RedisVersion))
	t.SetText("VALKEY_VERSION", state.NewString(version))
	t.SetText("VALKEY_VERSION_NUM", versionNumber(version))
	t.SetText("SERVER_NAME", state.NewString("valkey"))
}

// versionNumber packs major.minor.patch into one byte each.
func versionNumber(text string) lua.Value {
	var major, minor, patch int
	_, _ = fmt.Sscanf(text, "%d.%d.%d", &major, &minor, &patch) // A missing part stays 0.
	return lua.Int(major<<16 | minor<<8 | patch)
}

// refuseMissing makes reading a missing key of t an error, so that a misspelt global is not silently nil.
func refuseMissing(state *lua.State, t *lua.Table) {
	m := state.NewTable(0, 1)
	state.Register(m, "__index", func(state *lua.State) int {
		name := state.Arg(2)
		switch {
		case state.Args() != 2:
			state.Errorf("Wrong number of arguments to luaProtectedTableError")
		case !name.IsString() && !name.IsNumber():
			state.Errorf("Second argument to luaProtectedTableError must be a string or number")
		}
		state.Errorf("Script attempted to access nonexistent global variable '%s'", cString(state.ToString(name)))
		return 0
	})
	t.SetMetatable(m)
}

// lock makes t and every table reachable from it read-only.
func lock(t *lua.Table) {
	if t == nil || t.ReadOnly() {
		return
	}
	t.SetReadOnly(true)
	for k, v, at := t.Walk(0); !k.IsNil(); k, v, at = t.Walk(at) {
		lock(v.Table())
	}
	lock(t.Metatable())
}

// errorHandler is the Lua function __server__err__handler. It wraps an error in a table, with the source and line where
// it occurred.
func errorHandler(state *lua.State) int {
	v := state.Arg(1)
	if v.Table() == nil {
		v = errorTable(state, "ERR "+state.ToString(v).Text())
	}
	for level := 1; ; level++ {
		l, ok := state.Level(level)
		if ok && l.Line < 0 {
			continue
		}
		if ok {
			v.Table().SetText("source", state.NewString(l.Source))
			v.Table().SetText("line", lua.Int(l.Line))
		}
		break
	}
	state.Push(v)
	return 1
}

func (s *Scripts) setProtocol(state *lua.State) int {
	s.inScript(state)
	if state.Args() != 1 {
		state.Raise(errorTable(state, errSetRespArguments))
	}
	version, _ := state.Arg(1).ToNumber()
	if version := int(version); version != 2 && version != 3 {
		state.Raise(errorTable(state, errRespVersion))
	}
	s.run.resp = int(version)
	return 0
}

func sha1hex(state *lua.State) int {
	if state.Args() != 1 {
		state.Raise(errorTable(state, errArgumentCount))
	}
	text := bytesOf(state.Arg(1).Text())
	if state.Arg(1).IsNumber() {
		text, _ = state.Arg(1).AppendText(nil)
	}
	name := nameOf(text)
	state.Push(state.NewBytes(name[:]))
	return 1
}

func errorReply(state *lua.State) int {
	if state.Args() != 1 || !state.Arg(1).IsString() {
		state.Push(errorTable(state, errArguments))
		return 1
	}
	text := strings.TrimPrefix(cString(state.Arg(1)), "-")
	code, message, ok := strings.Cut(text, " ")
	if !ok {
		code, message = "ERR", text
	}
	state.Reserve(2 * len(text)) // The text is copied twice: by the concatenation, and into the Lua state.
	state.Push(errorTable(state, code+" "+strings.Trim(message, "\r\n")))
	return 1
}

func statusReply(state *lua.State) int {
	if state.Args() != 1 || !state.Arg(1).IsString() {
		state.Push(errorTable(state, errArguments))
		return 1
	}
	t := state.NewTable(0, 0)
	t.SetText("ok", state.Arg(1))
	state.Push(t.Value())
	return 1
}

// setSinks is server.set_repl. It chooses whether the script's further writes go to the AOF, the replicas, both or
// neither.
func (s *Scripts) setSinks(state *lua.State) int {
	s.inScript(state)
	if state.Args() != 1 {
		state.Raise(errorTable(state, errSetReplArguments))
	}
	wanted, _ := state.Arg(1).ToNumber()
	if n := int(wanted); n&^int(effects.ToAll) != 0 {
		state.Raise(errorTable(state, errReplFlags))
	}
	s.run.Muted = effects.ToAll &^ effects.Sinks(wanted)
	return 0
}

// checkCommand is server.acl_check_cmd. It reports whether the script's user may run a command.
func (s *Scripts) checkCommand(state *lua.State) int {
	s.inScript(state)
	if why := s.readArguments(state); why != "" {
		state.Raise(errorTable(state, "ERR "+why))
	}
	defer clear(s.argv)
	e, user := s.server, s.run.Caller().User
	entry, known := e.Cmds.Lookup(s.argv)
	if !known {
		state.Raise(errorTable(state, errCheckedCommand))
	}
	allowed := user == nil || user.Unlimited()
	if !allowed && entry.ArityOK(len(s.argv)) {
		why, _ := e.Front.Users.Check(user, acl.Request{
			Command: &entry.Decl, Argv: s.argv, DB: s.run.DB(), Databases: e.Store.Databases(),
		})
		allowed = why == acl.Allowed
	}
	state.Push(lua.Bool(allowed))
	return 1
}

// lineBytesMax is the length at which an error message or a server.log line is truncated, because both are copied
// several times.
const lineBytesMax = 16 << 20

func (s *Scripts) log(state *lua.State) int {
	if state.Args() < 2 {
		state.Raise(errorTable(state, errLogArguments))
	}
	level, ok := state.Arg(1).ToNumber()
	if !ok {
		state.Raise(errorTable(state, errLogLevelType))
	}
	if level := int(level); level < session.LogDebug || level > session.LogWarning {
		state.Raise(errorTable(state, errLogLevel))
	}
	var words []string
	for i, room := 2, lineBytesMax; i <= state.Args() && room > 0; i++ {
		if v := state.Arg(i); v.IsString() || v.IsNumber() {
			text := state.ToString(v).Text()
			words = append(words, text[:min(len(text), room)])
			room -= len(text) + 1
		}
	}
	s.server.Front.Host.Log(int(level), strings.Join(words, " "))
	return 0
}
