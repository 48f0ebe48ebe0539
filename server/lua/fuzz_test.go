package lua_test

import (
	"errors"
	"testing"

	"valkey/server/lua"
)

var seeds = []string{
	"return 1", window, "local a <", "x = [==[ ]=] ]==]", "for i = 1, 10 do break end", "goto", "return 0x1p4, 1e, .5",
	"local t = {1, 2; x = 3, [4] = 5, f()} return #t, t.x, -t[1] ^ 2 .. 'a'",
	"function a.b:c(...) local x, y = ... return ... end", "repeat local x = 1 until x and not y or z",
	"local co = coroutine.wrap(function(...) while true do coroutine.yield(...) end end) return co(1), co(2)",
	"return setmetatable({}, {__index = function(t, k) return k end, __call = print, __concat = 1}).x",
	"return pcall(string.rep, 'x', 1e9), ('x'):gsub('.', '%0%0'), tostring(nil), {} .. 1",
	"local t = {} for i = 1, 100 do t[i] = i % 7 end table.sort(t) return table.concat(t, ','), unpack(t)",
	"local function f(...) return select('#', ...), f(...) end f(1)", "return cjson.decode(cjson.encode({1, {a = 1}}))",
	"return '\\65\\n\\\n' .. \"\\'\" == [[\n]]", "while 1 do local a = function() return a end a() end",
}

// FuzzCompile feeds the compiler arbitrary input, which must yield a function or a syntax error.
func FuzzCompile(f *testing.F) {
	for _, s := range seeds {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, source string) {
		s := lua.New(lua.Options{MemoryMax: 16 << 20})
		if fn, err := s.Load("@fuzz", source); (fn == nil) != (err != nil) {
			t.Fatal(fn, err)
		}
	})
}

// FuzzRun runs anything that compiles, with little time and memory. Every script must end with results or a Lua error,
// stay within its memory limit, and leave a state that works.
func FuzzRun(f *testing.F) {
	for _, s := range seeds {
		f.Add(s)
	}
	stop := errors.New("time is up")
	f.Fuzz(func(t *testing.T, source string) {
		const limit = 4 << 20
		s := newState(lua.Options{MemoryMax: limit})
		left := 50
		s.SetHook(2000, func() error {
			left--
			if left < 0 {
				return stop
			}
			return nil
		})
		fn, err := s.Load("@fuzz", source)
		if err != nil {
			return
		}
		_, _ = s.Run(fn, lua.Int(1), s.NewString("text"))
		if n := s.Memory(); n > limit {
			t.Fatalf("%d bytes", n)
		}
		s.SetHook(0, nil)
		if r, err := s.Run(mustLoad(t, s, "return 1 + 1")); err != nil || r[0].Float() != 2 {
			t.Fatal(r, err)
		}
	})
}

func mustLoad(t *testing.T, s *lua.State, source string) *lua.Function {
	t.Helper()
	f, err := s.Load("@test", source)
	if err != nil {
		t.Fatal(err)
	}
	return f
}
