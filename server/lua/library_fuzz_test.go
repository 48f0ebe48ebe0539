package lua_test

import (
	"errors"
	"math"
	"strings"
	"testing"

	"valkey/server/lua"
)

// fuzzMemory is the memory limit of a state under fuzzing.
const fuzzMemory = 64 << 20

// bounded fails the test if the Lua state holds far more memory than is reasonable for an input of the given size in
// bytes.
func (c callee) bounded(t *testing.T, input int) {
	if n := c.Memory(); n > 1<<20+500*input {
		t.Fatalf("%d bytes of memory for %d of input", n, input)
	}
}

func FuzzCjson(f *testing.F) {
	for _, s := range []string{
		`{"a":[1,-2.5e3,"x\u00e9\ud83d\ude00\n"],"b":{"c":null,"":true}}`, `[[[]],{},""]`, "nan", "-0x1.8p3", `{"a":1,"a":2}`,
		`[1,2`, `"\ud800"`, "\x00",
	} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		c := newCallee(fuzzMemory)
		v, err := c.call("cjson.decode", text)
		c.bounded(t, len(text))
		if err != nil {
			return
		}
		encoded, err := c.call("cjson.encode", v[0])
		if err != nil {
			if !strings.HasSuffix(err.Error(), "must not be NaN or Inf") {
				t.Fatal(err)
			}
			return
		}
		again, err := c.call("cjson.decode", encoded[0])
		if err != nil || !same(v[0], again[0]) {
			t.Fatalf("%q became %q: %v", text, encoded[0].Text(), err)
		}
	})
}

func FuzzCmsgpack(f *testing.F) {
	for _, s := range []string{
		"\x01\xa1a\x92\x01\xc0", "\x82\xa1a\xcb\x3f\xf8\x00\x00\x00\x00\x00\x00\x05\xc3", "\xdd\xff\xff\xff\xff",
		"\xd9\x02ab",
		"\xcf\xff\xff\xff\xff\xff\xff\xff\xff", "\x91\x91\x91\x90", "\x81\xc0\x01",
	} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		c := newCallee(fuzzMemory)
		v, err := c.call("cmsgpack.unpack", text)
		c.bounded(t, len(text))
		if err != nil || len(v) == 0 {
			return
		}
		for _, x := range v {
			packed, err := c.call("cmsgpack.pack", x)
			if err != nil {
				t.Fatal(err)
			}
			again, err := c.call("cmsgpack.unpack", packed[0])
			if repeatable(x, 16) && (err != nil || len(again) != 1 || !same(x, again[0])) {
				t.Fatalf("%q became %q: %v", text, packed[0].Text(), err)
			}
		}
	})
}

func FuzzStruct(f *testing.F) {
	f.Add(">bBhH<fdx", "0123456789012345678901234567890")
	f.Add("!4bi s c0", "\x01234567\x00abc")
	f.Add("i32I9!8Bd", strings.Repeat("\xff", 64))
	f.Fuzz(func(t *testing.T, format, data string) {
		c := newCallee(fuzzMemory)
		v, err := c.call("struct.unpack", format, data)
		c.bounded(t, len(format)+len(data))
		if err != nil {
			return
		}
		args := []any{format}
		for _, x := range v[:len(v)-1] {
			if !repeatable(x, 0) {
				return
			}
			args = append(args, x)
		}
		packed, err := c.call("struct.pack", args...)
		// Other formats truncate integers or read sizes from the data, and do not round-trip.
		if strings.Trim(format, "bBhHfdx<> ") != "" {
			return
		}
		if err != nil {
			t.Fatal(err)
		}
		again, err := c.call("struct.unpack", format, packed[0])
		if err != nil || len(again) != len(v) {
			t.Fatal(again, err)
		}
		for i := range v {
			if !same(v[i], again[i]) {
				t.Fatalf("%q %q became %q", format, data, packed[0].Text())
			}
		}
	})
}

func FuzzPattern(f *testing.F) {
	for _, s := range [][2]string{
		{"key=value; k2=v2", "(%w+)=(%w*)"}, {"THE (quick) fox", "%b()"}, {"a b", "%f[%w]%w+()"}, {"aaa", "(a*)%1$"},
		{"x]", "[]^%]-]+"}, {"", "^.-$"}, {"abc", "[%"}, {"aXb", "[^%u]-"},
	} {
		f.Add(s[0], s[1])
	}
	f.Fuzz(func(t *testing.T, src, pat string) {
		c := newCallee(fuzzMemory)
		calls := 0
		c.SetHook(100_000, func() error {
			calls++
			if calls > 20 {
				return errors.New("it takes too long")
			}
			return nil
		})
		v, err := c.call("string.gsub", src, pat, "%0")
		c.bounded(t, len(src)+len(pat))
		if err == nil && v[0].Text() != src {
			t.Fatalf("%q with each match of %q in its own place is %q", src, pat, v[0].Text())
		}
		found, err := c.call("string.find", src, pat)
		if err != nil || found[0].IsNil() {
			return
		}
		if from, to := int(found[0].Float()), int(found[1].Float()); from < 1 || to < from-1 || to > len(src) {
			t.Fatalf("%q has %q from %d to %d", src, pat, from, to)
		}
	})
}

func FuzzFormat(f *testing.F) {
	f.Add("%5.1f|%-5d|%#x|%q", "text", 12.5)
	f.Add("%+099.99e%c%s%i", "a\x00b", math.Copysign(0, -1))
	f.Add("%#.0g%%%u%o", "", 1e300)
	f.Fuzz(func(t *testing.T, format, text string, number float64) {
		c := newCallee(fuzzMemory)
		for _, args := range [][]any{
			{format, text, text, text}, {format, lua.Number(number), lua.Number(number), lua.Number(number)},
		} {
			v, err := c.call("string.format", args...)
			if err == nil && len(v[0].Text()) > len(format)+3*(2*len(text)+600) {
				t.Fatalf("%d bytes from %q", len(v[0].Text()), format)
			}
		}
	})
}
