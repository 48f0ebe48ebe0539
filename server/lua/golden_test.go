package lua_test

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"valkey/server/lua"
	"valkey/testenv"
)

var rewrite = flag.Bool("rewrite", false, "record the answers of a real Valkey (needs VALKEY=<folder>)")

// preamble is prepended to each script, on its first line so that line numbers are unchanged. Its function show formats
// values in full: numbers with all digits, and tables in iteration order.
const preamble = "local function show(...) local r = {} for i = 1, select('#', ...) do local v = select(i, ...) " +
	"local t = type(v) if t == 'string' then r[i] = '\"' .. v .. '\"' " +
	"elseif t == 'number' then r[i] = string.format('%.17g', v) " +
	"elseif t == 'table' then local e = {} for k, x in pairs(v) do e[#e+1] = show(k) .. '=' .. show(x) end " +
	"r[i] = '{' .. table.concat(e, ', ') .. '}' " +
	"elseif t == 'nil' or t == 'boolean' then r[i] = tostring(v) else r[i] = t end end return table.concat(r, ' ') end " +
	"local function hex(s) return (s:gsub('.', function(c) return string.format('%02x', c:byte()) end)) end " +
	"local function bin(h) return (h:gsub('%x%x', function(c) return string.char(tonumber(c, 16)) end)) end " +
	"local function syntax(s) local f, e = loadstring(s) return e or type(f) end " +
	"return show(pcall(function() "

// golden is a script with the answer of Valkey's Lua. In a testdata file, each line of a script begins with "> ", and
// the answer is the line after it.
type golden struct {
	line           int
	script, answer string
}

func readGolden(t *testing.T, path string) (lines []string, all []golden) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	lines = strings.Split(string(text), "\n")
	var script []string
	for i, l := range lines {
		if s, ok := strings.CutPrefix(l, "> "); ok {
			script = append(script, s)
		} else if script != nil {
			all = append(all, golden{i, strings.Join(script, "\n"), l})
			script = nil
		}
	}
	return lines, all
}

// TestGolden compares the language and its libraries with the recorded answers of Valkey 9.1.2.
// VALKEY=<folder> go test ./server/lua -run TestGolden -rewrite records them anew.
func TestGolden(t *testing.T) {
	paths, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(paths) == 0 {
		t.Fatal("no scripts", err)
	}
	for _, path := range paths {
		t.Run(strings.TrimSuffix(filepath.Base(path), ".txt"), func(t *testing.T) {
			lines, all := readGolden(t, path)
			if *rewrite {
				record(t, path, lines, all)
				return
			}
			for _, g := range all {
				if got := escape(answer(t, g.script)); portable(got) != portable(g.answer) {
					t.Errorf("%s:%d:\n%s\n got %s\nwant %s", path, g.line, g.script, got, g.answer)
				}
			}
		})
	}
}

// portable drops the signs of NaNs, except on amd64, where the answers were recorded. The NaN that a calculation makes
// is negative on amd64 and positive on arm64, in Valkey too.
func portable(answer string) string {
	if runtime.GOARCH == "amd64" {
		return answer
	}
	return signedNaN.ReplaceAllString(answer, "NaN")
}

// signedNaN matches a NaN as text, with its padding, or in hexadecimal as cmsgpack and struct pack it.
var signedNaN = regexp.MustCompile(`(?i) *[-+]?nan *|cb[7f]ff80{12}|0000c0[7f]f`)

// answer runs a script in a state of its own.
func answer(t *testing.T, script string) string {
	t.Helper()
	s := lua.New(lua.Options{})
	s.OpenLibraries()
	f, err := s.Load("@user_script", preamble+script+"\nend))")
	if err != nil {
		return err.Error()
	}
	r, err := s.Run(f)
	if err != nil || len(r) != 1 {
		t.Fatal(script, err)
	}
	return r[0].Text()
}

func record(t *testing.T, path string, lines []string, all []golden) {
	t.Helper()
	c := testenv.StartValkey(t).Client(t)
	for _, g := range all {
		lines[g.line] = escape(fmt.Sprint(c.Do("EVAL", preamble+g.script+"\nend))", "0")))
	}
	if err := os.WriteFile(path, []byte(strings.Join(lines, "\n")), 0o644); err != nil {
		t.Fatal(err)
	}
}

// escape keeps an answer on one line of ASCII.
func escape(s string) string {
	var b strings.Builder
	for i := range len(s) {
		switch c := s[i]; {
		case c == '\\':
			b.WriteString(`\\`)
		case c < ' ' || c > '~':
			fmt.Fprintf(&b, `\x%02x`, c)
		default:
			b.WriteByte(c)
		}
	}
	return b.String()
}
