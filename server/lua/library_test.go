package lua_test

import (
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"valkey/server/lua"
)

// callee calls functions of the libraries from Go.
type callee struct{ *lua.State }

func newCallee(memoryMax int) callee {
	s := lua.New(lua.Options{MemoryMax: memoryMax})
	s.OpenLibraries()
	return callee{s}
}

// call calls a global function, or a library function such as "string.rep". It converts Go strings and numbers to Lua
// values.
func (c callee) call(name string, args ...any) ([]lua.Value, error) {
	f := c.Globals().Value()
	for part := range strings.SplitSeq(name, ".") {
		f = f.Table().GetText(part)
	}
	values := make([]lua.Value, len(args))
	for i, a := range args {
		switch a := a.(type) {
		case string:
			values[i] = c.NewString(a)
		case int:
			values[i] = lua.Int(a)
		case lua.Value:
			values[i] = a
		}
	}
	r, err := c.Run(f.Function(), values...)
	return slices.Clone(r), err
}

// same compares a and b deeply. Numbers are compared by the 14 digits that scripts see.
func same(a, b lua.Value) bool {
	if a.Kind() != lua.KindTable || b.Kind() != lua.KindTable {
		x, isText := a.AppendText(nil)
		y, _ := b.AppendText(nil)
		return a.Kind() == b.Kind() && string(x) == string(y) && (isText || a == b)
	}
	n := 0
	for k, v, at := a.Table().Walk(0); !k.IsNil(); k, v, at = a.Table().Walk(at) {
		if !same(v, b.Table().Get(k)) {
			return false
		}
		n++
	}
	for k, _, at := b.Table().Walk(0); !k.IsNil(); k, _, at = b.Table().Walk(at) {
		n--
	}
	return n == 0
}

// repeatable reports whether v must survive encoding and decoding unchanged: it has no NaN, no negative zero, no tables
// as keys, and no nesting beyond depth.
func repeatable(v lua.Value, depth int) bool {
	f := v.Float()
	if v.IsNumber() {
		return !math.IsNaN(f) && (f != 0 || !math.Signbit(f))
	}
	if v.Kind() != lua.KindTable {
		return true
	}
	for k, x, at := v.Table().Walk(0); !k.IsNil(); k, x, at = v.Table().Walk(at) {
		if depth == 0 || k.Kind() == lua.KindTable || !repeatable(x, depth-1) {
			return false
		}
	}
	return depth > 0
}

func TestHookEndsPatterns(t *testing.T) {
	stop := errors.New("stop")
	src := strings.Repeat("a", 100)
	for _, pat := range []string{
		strings.Repeat("a*", 20) + "b", strings.Repeat("a-", 20) + "b", strings.Repeat("a?", 60) + "b",
		strings.Repeat("(.*)", 20) + "b", strings.Repeat(".-%f[b]", 20),
	} {
		for _, name := range []string{"string.find", "string.match", "string.gsub"} {
			c := newCallee(0)
			c.SetHook(1000, func() error { return stop })
			_, err := c.call(name, src, pat, "")
			if name != "string.gsub" {
				_, err = c.call(name, src, pat)
			}
			var e *lua.Error
			if !errors.As(err, &e) || !errors.Is(e.Cause, stop) {
				t.Errorf("%s %s: %v", name, pat, err)
			}
		}
	}
}

func TestPatternDepth(t *testing.T) {
	c := newCallee(0)
	if r, err := c.call("string.find", "", strings.Repeat("a?", 20_000)); err != nil || len(r) != 2 {
		t.Error(r, err)
	}
	_, err := c.call("string.find", "", strings.Repeat("a?", 20_001))
	if err == nil || err.Error() != "pattern too complex" {
		t.Error(err)
	}
	if r, err := c.call("string.find", "x", strings.Repeat("a", 30_000)+"%d"); err != nil || !r[0].IsNil() {
		t.Error("a long pattern need not be a deep one:", r, err)
	}
}

// TestMemoryOfLibraries builds values far larger than a state may hold.
func TestMemoryOfLibraries(t *testing.T) {
	const setup = "local x = ('x'):rep(1e6) local t = {x} for i = 1, 20 do t = {t, t} end "
	for _, script := range []string{
		"return x:rep(1e6)", "return x:rep(2^31-1)", "return x:gsub('x', x)", "return x:gsub('x', function() return x end)",
		"return x:gsub('x', {x = x})", "return string.format(('%s'):rep(100), " + strings.Repeat("x, ", 99) + "x)",
		"return cjson.encode(t)", "local a = {} for i = 1, 100 do a[i] = x end return cmsgpack.pack(a)",
		"cjson.encode_sparse_array(true, 0) return cjson.encode({[2^31-1] = 1})",
		"return cjson.decode('[' .. ('[[]],'):rep(1e6) .. '1]')",
		"return cmsgpack.unpack('\\221\\0\\15\\66\\64' .. ('\\144'):rep(1e6))",
		"return struct.pack(('c0'):rep(100), " + strings.Repeat("x, ", 99) + "x)",
	} {
		c := newCallee(16 << 20)
		f, err := c.Load("@script", setup+script)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := c.Run(f); err == nil || !strings.Contains(err.Error(), "not enough memory") {
			t.Errorf("%s: %v", script, err)
		}
		if r, err := c.call("string.rep", "ab", 2); err != nil || r[0].Text() != "abab" {
			t.Error("the state is of no use afterwards:", r, err)
		}
	}
}

// TestNumbersBothWays checks the parsing and formatting of numbers against Go's.
func TestNumbersBothWays(t *testing.T) {
	c := newCallee(0)
	r := rand.New(rand.NewPCG(1, 2))
	for range 20_000 {
		f := math.Float64frombits(r.Uint64())
		if r.IntN(2) == 0 {
			f = float64(r.Int64N(1e12)) / math.Pow10(r.IntN(14))
		}
		if math.IsNaN(f) || math.IsInf(f, 0) {
			continue
		}
		text := strconv.FormatFloat(f, "efg"[r.IntN(3)], r.IntN(18)-1, 64)
		want, _ := strconv.ParseFloat(text, 64)
		if v, err := c.call("tonumber", text); err != nil || v[0].Float() != want {
			t.Fatalf("tonumber(%s) = %v, not %v", text, v[0].Float(), want)
		}
		v, err := c.call("tostring", lua.Number(f))
		back, bad := strconv.ParseFloat(v[0].Text(), 64)
		exact, _ := strconv.ParseFloat(strconv.FormatFloat(f, 'e', 13, 64), 64)
		if err != nil || bad != nil || back != exact {
			t.Fatalf("tostring(%v) = %s", f, v[0].Text())
		}
	}
}

func TestLibrariesAllocateOnlyResults(t *testing.T) {
	c := newCallee(0)
	doc, err := c.call("cjson.decode", `{"name":"someone","age":42,"ok":true,"list":[1,2,3.5],"sub":{"a":"b"}}`)
	if err != nil {
		t.Fatal(err)
	}
	text := c.NewString("the quick brown fox")
	for _, x := range []struct {
		library, name string
		args          []lua.Value
		most          float64
	}{
		{"cjson", "encode", doc, 1},
		{"cmsgpack", "pack", doc, 1},
		{"string", "sub", []lua.Value{text, lua.Int(3), lua.Int(9)}, 1},
		{"string", "upper", []lua.Value{text}, 1},
		{"string", "rep", []lua.Value{text, lua.Int(5)}, 1},
		{"string", "format", []lua.Value{c.NewString("%s: %d, %5.2f"), text, lua.Int(5), lua.Number(2.5)}, 1},
		{"string", "find", []lua.Value{text, c.NewString("q%a+ b")}, 0},
		{"string", "match", []lua.Value{text, c.NewString("q(%a+)")}, 1},
		{"string", "gsub", []lua.Value{text, c.NewString("o"), c.NewString("0")}, 1},
		{"struct", "pack", []lua.Value{c.NewString(">i2"), lua.Int(5)}, 1},
		{"bit", "band", []lua.Value{lua.Int(5), lua.Int(4)}, 0},
	} {
		f := c.Globals().GetText(x.library).Table().GetText(x.name).Function()
		n := testing.AllocsPerRun(100, func() {
			if _, err := c.Run(f, x.args...); err != nil {
				t.Fatal(err)
			}
		})
		if n > x.most {
			t.Errorf("%s.%s allocates %v times", x.library, x.name, n)
		}
	}
}
