package lua_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/server/lua"
)

func newState(o lua.Options) *lua.State {
	s := lua.New(o)
	s.OpenLibraries()
	return s
}

// run runs source, and returns its results or its error as text.
func run(t *testing.T, s *lua.State, source string) string {
	t.Helper()
	f, err := s.Load("@user_script", source)
	if err != nil {
		return "syntax: " + err.Error()
	}
	r, err := s.Run(f)
	if err != nil {
		return "error: " + err.Error()
	}
	var out []string
	for _, v := range r {
		out = append(out, s.ToString(v).Text())
	}
	return strings.Join(out, " ")
}

// TestLimits tests the boundary of each limit that scripts can observe. The numbers are Valkey's.
func TestLimits(t *testing.T) {
	for _, tt := range []struct{ name, source, want string }{
		{
			"calls", "local function f(n) if n == 0 then return 0 end return 1 + f(n - 1) end " +
				"local ok, e = pcall(f, 19997) return f(19997), ok, e",
			"19997 false user_script:1: stack overflow",
		},
		{
			"tail calls", "local function f(n) if n == 0 then return 'end' end return f(n - 1) end return f(100000)",
			"end",
		},
		{
			"nested", "local function f(n) if n == 0 then return true end local ok, e = pcall(f, n - 1) " +
				"if not ok then error(e, 0) end return ok end " +
				"for i = 1, 300 do local ok, e = pcall(f, i) if not ok then return i, e end end",
			"198 C stack overflow",
		},
		{
			"parentheses", "for i = 1, 300 do local f, e = loadstring('return ' .. ('('):rep(i) .. 1 .. (')'):rep(i)) " +
				"if not f then return i, e:match(': (.*)') end end",
			"198 chunk has too many syntax levels",
		},
		{
			"locals", "for i = 1, 300 do local f, e = loadstring(('local a '):rep(i)) " +
				"if not f then return i, e:match(': (.*)') end end",
			"201 main function has more than 200 local variables",
		},
		{
			"upvalues", "for i = 1, 100 do local t = {} for j = 1, i do t[j] = 'a' .. j end t = table.concat(t, ',') " +
				"local f, e = loadstring('local ' .. t .. ' return function() return ' .. t .. ' end', '@x') " +
				"if not f then return i, e end end",
			"61 x:1: function at line 1 has more than 60 upvalues",
		},
		{
			"results", "for i = 7900, 8100 do local ok, e = pcall(unpack, {}, 1, i) if not ok then return i, e end end",
			"7998 too many results to unpack",
		},
		{
			"coroutines", "local d = 0 local function f() d = d + 1 return coroutine.wrap(f)() end " +
				"local ok, e = pcall(f) return d, e:match('[^:]*$')",
			"199  C stack overflow",
		},
		{
			"metatables", "local t = {} for i = 1, 101 do t = setmetatable({}, {__index = t}) end return t.x",
			"error: user_script:1: loop in gettable",
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if got := run(t, newState(lua.Options{}), tt.source); got != tt.want {
				t.Errorf("got  %s\nwant %s", got, tt.want)
			}
		})
	}
}

// TestFramesMove recurses deeply from every instruction that can call a metamethod, so that the stack and frames are
// reallocated there. The calling function must then continue correctly.
func TestFramesMove(t *testing.T) {
	const deep = "local function f(n) if n == 0 then return 1 end return f(n - 1) + 0 end local m = {} " +
		"for _, e in ipairs {'index', 'newindex', 'add', 'concat', 'lt', 'le', 'unm', 'call'} do " +
		"m['__' .. e] = function() return f(3000) end end local t = setmetatable({}, m) local k = 'x' "
	for _, step := range []string{
		"local a = t.x", "local a = t[k]", "t.x = 1", "t[k] = 1", "local a = t + 1", "local a = t .. 'a'", "local a = t < t",
		"local a = t <= t", "local a = -t", "local a = t()", "for _ in t do break end",
	} {
		source := deep + "local c = 0 local function g() c = c + 1 end " + step + " g() return c"
		if got := run(t, newState(lua.Options{}), source); got != "1" {
			t.Errorf("%s: %s", step, got)
		}
	}
}

// TestMemoryCap runs scripts that exceed the memory limit. They must get an error that they can catch, and leak
// nothing.
func TestMemoryCap(t *testing.T) {
	const limit = 8 << 20
	for _, source := range []string{
		"local t = {} while true do t[#t + 1] = {} end",
		"local t = {} for i = 1, 1e9 do t['k' .. i] = i end",
		"local s = 'x' while true do s = s .. s end",
		"return ('x'):rep(1e9)",
		"local t = {} for i = 1, 1e5 do t[i] = ('x'):rep(1000) end return #t",
		"local function f(n) local a, b, c = {}, {}, {} return f(n + 1) .. a end return f(1)",
		"local f f = function() return f end while true do local g = f f = function() return g end end",
		"local t = {} while true do t[#t + 1] = coroutine.create(function() end) end",
		"return loadstring('return {' .. ('1,'):rep(1e6) .. '}')",
	} {
		s := newState(lua.Options{MemoryMax: limit})
		before := s.Memory()
		got := run(t, s, source)
		if !strings.Contains(got, "not enough memory") && !strings.Contains(got, "stack overflow") {
			t.Errorf("%s: %.100s", source, got)
		}
		if after := s.Memory(); after > before+64<<10 {
			t.Errorf("%s: %d bytes before, %d after", source, before, after)
		}
		if got := run(t, s, "local t = {} for i = 1, 100 do t[i] = i end return #t"); got != "100" {
			t.Errorf("after %s: %s", source, got)
		}
	}
}

func TestMemoryFallsWhatIsDropped(t *testing.T) {
	s := newState(lua.Options{})
	before := s.Memory()
	run(t, s, "kept = {} for i = 1, 10000 do kept[i] = 'value ' .. i end")
	if full := s.Memory(); full < before+10000*40 {
		t.Errorf("%d bytes before, %d with 10,000 strings", before, full)
	}
	run(t, s, "kept = nil")
	if after := s.Memory(); after > before+4<<10 {
		t.Errorf("%d bytes before, %d when all was dropped", before, after)
	}
}

// TestHookEndsScript checks that the hook can kill scripts that try everything to keep running.
func TestHookEndsScript(t *testing.T) {
	killed := errors.New("killed")
	for _, source := range []string{
		"while true do end",
		"while true do pcall(function() while true do end end) end",
		"repeat until false",
		"for i = 1, 1e12 do end",
		"local function f() return f() end f()",
		"xpcall(function() while true do end end, function() while true do end end)",
		"coroutine.wrap(function() while true do end end)()",
		"local co = coroutine.create(function() while true do end end) while true do coroutine.resume(co) end",
		"setmetatable({}, {__index = function() while true do end end})[1] = nil local x = ({})[1] while true do end",
		"local t = {} for i = 1, 1e4 do t[i] = i end while true do table.sort(t) end",
		"return load(function() while true do end end)",
		"for _ in pairs do end while true do end",
	} {
		s := newState(lua.Options{})
		calls := 0
		s.SetHook(1000, func() error {
			calls++
			if calls < 5 {
				return nil
			}
			return killed
		})
		f, err := s.Load("@user_script", source)
		if err != nil {
			t.Fatal(err)
		}
		_, err = s.Run(f)
		if strings.Contains(source, "in pairs do") {
			continue // This script fails with an error of its own.
		}
		e := (*lua.Error)(nil)
		if !errors.Is(err, killed) || !errors.As(err, &e) || e.Line != 1 || e.Source != "@user_script" {
			t.Errorf("%s: %v", source, err)
		}
		s.SetHook(0, nil)
		if got := run(t, s, "return 1"); got != "1" {
			t.Errorf("after %s: %s", source, got)
		}
	}
}

func TestReadOnly(t *testing.T) {
	s := newState(lua.Options{})
	fixed := s.NewTable(0, 0)
	fixed.SetInt(1, lua.Int(5))
	fixed.SetReadOnly(true)
	s.Globals().SetText("fixed", fixed.Value())
	for _, source := range []string{
		"fixed[1] = 2", "fixed.x = 2", "fixed[{}] = 1", "rawset(fixed, 1, 2)", "setmetatable(fixed, {})",
		"table.insert(fixed, 1)", "table.remove(fixed)", "fixed[2] = nil",
		"table.sort(setmetatable(fixed, nil))", "local t = setmetatable({}, {__newindex = fixed}) t.x = 1",
	} {
		if got := run(t, s, source); !strings.HasSuffix(got, "Attempt to modify a readonly table") {
			t.Errorf("%s: %s", source, got)
		}
	}
	if got := run(t, s, "return fixed[1], #fixed, next(fixed)"); got != "5 1 1 5" {
		t.Error(got)
	}
}

// TestDebugger steps through a script as Valkey's Lua debugger (LDB) does.
func TestDebugger(t *testing.T) {
	s := newState(lua.Options{})
	var steps []string
	s.SetLineHook(func(line int) {
		step := fmt.Sprint(line)
		s.Locals(0, func(name string, v lua.Value) {
			text := v.Kind().String()
			if v.IsNumber() {
				text = s.ToString(v).Text()
			}
			step += " " + strings.Replace(name, "for ", "", 1) + "=" + text
		})
		for i := 0; ; i++ {
			l, ok := s.Level(i)
			if !ok {
				break
			}
			step += fmt.Sprintf(" [%s:%d]", l.Name, l.Line)
		}
		steps = append(steps, step)
	})
	f, err := s.LoadDebug("@user_script", "local a = 1\nlocal function twice(n)\n  return n * 2\nend\nfor i = 1, 2 do\n"+
		"  a = a + i a = a + 0\nend\nlocal b = twice(a)\nreturn b")
	if err != nil {
		t.Fatal(err)
	}
	if r, err := s.Run(f); err != nil || r[0].Float() != 8 {
		t.Fatal(r, err)
	}
	want := []string{
		"1 [:1]", "2 a=1 [:2]", "5 a=1 twice=function [:5]",
		"6 a=1 twice=function (index)=1 (limit)=2 (step)=1 i=1 [:6]",
		"6 a=2 twice=function (index)=2 (limit)=2 (step)=1 i=2 [:6]", "8 a=4 twice=function [:8]", "3 n=4 [twice:3] [:8]",
		"9 a=4 twice=function b=8 [:9]",
	}
	if !slices.Equal(steps, want) {
		t.Errorf("got  %q\nwant %q", steps, want)
	}
}

func TestHost(t *testing.T) {
	s := newState(lua.Options{Clock: func() time.Duration { return 1500 * time.Millisecond }})
	g := s.Globals()
	s.Register(g, "apply", func(s *lua.State) int {
		r := s.Call(s.Arg(1), s.Arg(2), s.Arg(3))
		n := len(r)
		for _, v := range append([]lua.Value(nil), r...) {
			s.Push(v)
		}
		return n
	})
	s.Register(g, "try", func(s *lua.State) int {
		if _, err := s.Try(s.Arg(1)); err != nil {
			s.Push(s.NewString(fmt.Sprint(err, " at ", err.Source, ":", err.Line)))
			return 1
		}
		return 0
	})
	s.Register(g, "picky", func(s *lua.State) int {
		s.Push(lua.Int(s.ArgInt(1) + s.OptInt(2, 10)))
		return 1
	})
	for _, tt := range []struct{ source, want string }{
		{"return apply(function(a, b) return b, a, 3 end, 1, 2)", "2 1 3"},
		{"return apply(5)", "error: attempt to call a number value"},
		{"return\ntry(function()\nerror('x') end)", "user_script:3: x at @user_script:3"},
		{
			"return try(function() return nil + 1 end)",
			"user_script:1: attempt to perform arithmetic on a nil value at @user_script:1",
		},
		{"return picky(1), picky('2', 3), picky(2^32 + 5)", "11 5 15"},
		{"return picky()", "error: user_script:1: bad argument #1 to 'picky' (number expected, got no value)"},
		{"local t = {f = picky} return t.f({})", "error: user_script:1: bad argument #1 to 'f' (number expected, got table)"},
		{"local t = {f = picky} return t:f()", "error: user_script:1: calling 'f' on bad self (number expected, got table)"},
		{"return os.clock()", "1.5"},
		{"return math.random()", "0.39646477363839"},
	} {
		if got := run(t, s, tt.source); got != tt.want {
			t.Errorf("%s\ngot  %s\nwant %s", tt.source, got, tt.want)
		}
	}
}

func TestRunAllocatesNothing(t *testing.T) {
	s := newState(lua.Options{})
	f, err := s.Load("@user_script", "local a, b = ... local n = 0 for i = 1, 10 do n = n + i * a end return n < b, n")
	if err != nil {
		t.Fatal(err)
	}
	if n := testing.AllocsPerRun(100, func() {
		if r, err := s.Run(f, lua.Int(2), lua.Int(3)); err != nil || r[1].Float() != 110 {
			t.Fatal(r, err)
		}
	}); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

func TestUnheard(t *testing.T) {
	s := serverState()
	var unheard []bool
	s.Register(s.Globals(), "f", func(s *lua.State) int {
		unheard = append(unheard, s.Unheard())
		return 0
	})
	f, err := s.Load("@user_script", "f() local x = f() pcall(f) f(f()) local t = {f()} return f()")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Run(f); err != nil {
		t.Fatal(err)
	}
	if want := []bool{true, false, false, false, true, false, false}; !slices.Equal(unheard, want) {
		t.Errorf("%v, want %v", unheard, want)
	}
}
