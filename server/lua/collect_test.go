package lua_test

import (
	"runtime"
	"strings"
	"testing"

	"valkey/server/lua"
)

func goHeap() int {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc)
}

// TestNothingHidesFromTheCap runs scripts that keep 64 strings of 1 MiB in every kind of place that can refer to one.
// Each script must either hit the memory limit or have released the strings, as measured on Go's heap.
func TestNothingHidesFromTheCap(t *testing.T) {
	const limit = 8 << 20
	const setup = "local t = {} local function big(i) return ('x'):rep(2^20) .. i end "
	each := func(body string) string { return "for i = 1, 64 do " + body + " end probe()" }
	for name, source := range map[string]string{
		"subject of gmatch": each("t[i] = big(i):gmatch('x')"),
		"pattern of gmatch": each("t[i] = ('x'):gmatch(big(i))"),
		"removed key":       each("local k = big(i) t[i] = {[k] = 1} t[i][k] = nil"),
		"removed table key": each("local k = {big(i)} t[i] = {[k] = 1} t[i][k] = nil"),
		"name of a chunk":   each("t[i] = loadstring('return 1', big(i))"),
		"source of a chunk": each("t[i] = loadstring('--' .. big(i))"),
		"name of a local":   each("t[i] = loadstring('local ' .. big(i), 'n')"),
		"open upvalue": each("t[i] = coroutine.wrap(function() local a, b = 1, big(i) " +
			"coroutine.yield(function() return a end) end)()"),
		"stale slot": "local function f(n) if n == 0 then local s = big(n) else f(n - 1) end end " + each("f(800 - 12 * i)"),
		"stale frame": "local function f(n, g) if n == 0 then g() else f(n - 1, g) end end " +
			each("local s = big(i) f(800 - 12 * i, function() return #s end)"),
		"nested gsub": "local s = big(0) local function f(n) if n == 0 then return probe() end " +
			"string.gsub('ab', '.', function(c) if c == 'a' then return s end f(n - 1) end) end f(64)",
		"nested load": "local s = big(0) local function f(n) if n == 0 then return probe() end local first = true " +
			"assert(load(function() if first then first = false return s end f(n - 1) end)) end f(64)",
		"frames of coroutines": "local function f(n) if n > 0 then f(n - 1) end end " +
			each("t[i] = coroutine.wrap(function() f(19000) coroutine.yield() end) t[i]()"),
	} {
		s := newState(lua.Options{MemoryMax: limit})
		before, grown := goHeap(), 0
		s.Register(s.Globals(), "probe", func(*lua.State) int {
			grown = goHeap() - before
			return 0
		})
		got := run(t, s, setup+source)
		if refused := strings.Contains(got, "not enough memory"); !refused && (got != "" || grown > 2*limit) {
			t.Errorf("%s: %d MiB are held; result %.80q", name, grown>>20, got)
		}
	}
}

// TestBuffersStayNearTheCap measures all that Go allocates while a library function builds a result beyond the memory
// limit.
func TestBuffersStayNearTheCap(t *testing.T) {
	const limit = 8 << 20
	for _, source := range []string{
		"local s, t = ('x'):rep(2^20), {} for i = 1, 200 do t[i] = s end return table.concat(t)",
		"local t = {} for i = 1, 200 do t[i] = '' end return table.concat(t, ('x'):rep(2^20))",
		"return ('x'):rep(2^22):gsub('.', 1234567890123)",
		"return ('x'):rep(2^20):gsub('.', ('%%'):rep(60))",
		"return cjson.encode(('\\1'):rep(2^22))",
		"return ('%q'):format(('\\0'):rep(2^22))",
		"assert(loadstring(('f()'):rep(2e6), 'n'))",
		"assert(loadstring(('a=function()end '):rep(2e5), 'n'))",
	} {
		var before, after runtime.MemStats
		s := newState(lua.Options{MemoryMax: limit})
		runtime.ReadMemStats(&before)
		got := run(t, s, source)
		runtime.ReadMemStats(&after)
		if n := after.TotalAlloc - before.TotalAlloc; !strings.Contains(got, "not enough memory") || n > 3*limit {
			t.Errorf("%s: %d MiB were allocated; result %.80q", source, n>>20, got)
		}
	}
}

// TestCollection checks the effects of garbage collection, such as on weak tables, against Valkey's results.
func TestCollection(t *testing.T) {
	const setup = "local function count(t) local n = 0 for _ in pairs(t) do n = n + 1 end return n end local kept = {} "
	const weak = "local function weak(mode) local t = setmetatable({{}, kept, 's' .. 1, 1}, {__mode = mode}) " +
		"t[{}], t[kept], t.v, t['k' .. 1] = 1, 1, function() end, true return t end "
	for _, c := range [][2]string{
		{weak + "local k, v, kv, no = weak('k'), weak('v'), weak('kv'), weak(1) collectgarbage() " +
			"return count(k), count(v), count(kv), count(no)", "7 6 5 8"},
		{"local t = setmetatable({}, {__mode = 'k'}) do local k = {} t[k] = {k} end collectgarbage() return count(t)", "1"},
		{"local t = setmetatable({{}}, {__mode = 'v'}) " +
			"for i = 1, 2 do repeat until collectgarbage('step') end return #t", "0"},
		{"local t, n = {}, 0 for i = 1, 50 do t[{}], t['k' .. i] = 1, 1 end " +
			"for k in pairs(t) do t[k], n = nil, n + 1 collectgarbage() end return n, count(t)", "100 0"},
		{"local t, n = {}, 0 for i = 1, 50 do t['k' .. i] = i end local k, v = next(t) " +
			"while k do t[k], n = nil, n + 1 k = 'k' .. v collectgarbage() k, v = next(t, k) end return n", "50"},
		{"local t = setmetatable({}, {__mode = 'v'}) for i = 1, 1000 do t[('k'):rep(1e4) .. i] = {} end " +
			"return collectgarbage('count') < 4000", "true"},
	} {
		if got := run(t, newState(lua.Options{}), setup+c[0]); got != c[1] {
			t.Errorf("%s: %s, want %s", c[0], got, c[1])
		}
	}
}

// TestLongStringsCompareAlike compares each pair of strings several times, since repeated comparisons take shortcuts:
// cached hashes, and a number shared by strings found equal.
func TestLongStringsCompareAlike(t *testing.T) {
	const source = `local t, keys = {}, {}
		for i = 1, 30 do t[i] = ('x'):rep(300) .. i % 7 end
		for round = 1, 3 do for i = 1, #t do for j = #t, 1, -1 do
			assert((t[i] == t[j]) == (i % 7 == j % 7))
			keys[t[j]] = j % 7
			assert(keys[t[i]] == nil or keys[t[i]] == i % 7)
		end end end`
	if got := run(t, newState(lua.Options{}), source); got != "" {
		t.Error(got)
	}
}

func TestMathIsCorrectlyRounded(t *testing.T) {
	const source = "return math.log10(1e15) == 15, 8^(1/3) == 2, math.floor(math.exp(math.log(3))), 10^-5 == 1e-5"
	if got := run(t, newState(lua.Options{}), source); got != "true true 3 true" {
		t.Error(got)
	}
}
