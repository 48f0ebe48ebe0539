package compat

import (
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"valkey/testenv"
)

var jsonSteps = flag.Int("json-steps", 20_000, "generated JSON commands to compare with valkey-json")

// withJSON returns the options of a server with the module json. For a real Valkey, VALKEY_JSON names libjson.so.
func withJSON(t *testing.T, p testenv.Program, more ...string) []string {
	t.Helper()
	module := "json"
	if p != testenv.Ours {
		if module = os.Getenv("VALKEY_JSON"); module == "" {
			t.Skip("SKIPPED: no valkey-json to compare with; set VALKEY_JSON=<path of libjson.so> and VALKEY=<folder>")
		}
	}
	return append(append([]string{"--loadmodule", module, "--repl-diskless-sync-delay", "0"}, options...), more...)
}

func startJSON(t *testing.T, p testenv.Program) *testenv.Server {
	t.Helper()
	return p.Start(t, withJSON(t, p)...)
}

// TestScriptOfJSON replays valkey-json's recorded replies. If that module is available, it also checks or rewrites the
// recording.
func TestScriptOfJSON(t *testing.T) {
	const path = "testdata/json/commands.txt"
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	steps, rest, err := parseScript(string(b))
	if err != nil {
		t.Fatal(err)
	}
	if *rewrite {
		record(t, startJSON(t, testenv.Valkey), path, steps, rest)
	}
	for _, p := range []testenv.Program{testenv.Ours, testenv.Valkey} {
		t.Run(p.String(), func(t *testing.T) { compare(t, startJSON(t, p), path, steps) })
	}
}

// jsonWork generates documents, paths and commands.
type jsonWork struct{ *rand.Rand }

func (w jsonWork) oneOf(list ...string) string { return list[w.IntN(len(list))] }

func (w jsonWork) name() string { return w.oneOf("a", "b", "c", "é") }

func (w jsonWork) scalar() string {
	return w.oneOf("null", "true", "false", "0", "1", "2", "-3", "70000", "2.0", "2.50", "-1.5e3", "1E-7", `""`, `"x"`,
		`"y"`, `"\u00e9\n\"\u0001"`, `"\ud83d\ude00\/"`, "9223372036854775807", "12345678901234567890")
}

// value generates a JSON value. An occasional container is large enough that the server stores it as a tree.
func (w jsonWork) value(depth int) string {
	kind := w.IntN(5)
	n := w.IntN(5)
	suffix := func() string { return "" }
	if depth == 0 || kind == 0 {
		return w.scalar()
	}
	if w.IntN(60) == 0 {
		n = 400
		depth = 1
		suffix = func() string { return w.oneOf("", fmt.Sprint(w.Uint32()), fmt.Sprint(w.Uint32())) }
	}
	parts := make([]string, n)
	for i := range parts {
		parts[i] = w.value(depth - 1)
		if kind > 2 {
			parts[i] = `"` + w.name() + suffix() + `": ` + parts[i]
		}
	}
	if kind > 2 {
		return "{" + strings.Join(parts, ", ") + "}"
	}
	return "[" + strings.Join(parts, ",") + "]"
}

func (w jsonWork) index() string { return fmt.Sprint(w.IntN(7) - 3) }

func (w jsonWork) condition(depth int) string {
	op, operand := w.oneOf("==", "!=", " < ", "<=", ">", " >= "), w.oneOf(w.scalar(), w.scalar(), "'x'", "$.a", "$[0]")
	member := w.oneOf("@."+w.name(), "@['"+w.name()+"']")
	if depth > 0 && w.IntN(3) == 0 {
		return "(" + w.condition(depth-1) + w.oneOf(" && ", "||") + w.condition(depth-1) + ")"
	}
	return w.oneOf(member+op+operand, member+op+operand, "@"+op+operand, operand+op+"@", operand+op+member, member,
		member+"["+w.index()+"]"+op+operand, member+"[?(@"+op+operand+")]")
}

// path generates a path. A recursive descent appears only as the first step, because valkey-json counts it once for
// each branch that precedes it.
func (w jsonWork) path(descends bool) string {
	text := w.oneOf("$", "$", "")
	if descends && w.IntN(4) == 0 {
		text += ".." + w.oneOf(w.name(), "*", "["+w.index()+"]", "[?("+w.condition(1)+")]")
	}
	for range w.IntN(3) {
		text += w.oneOf("."+w.name(), "."+w.name(), `["`+w.name()+`"]`, "["+w.index()+"]", ".*", "[*]",
			"['"+w.name()+"', '"+w.name()+"']", "["+w.index()+","+w.index()+"]", "[?("+w.condition(2)+")]",
			"["+w.oneOf("", w.index())+":"+w.oneOf("", w.index())+w.oneOf("", ":2", ":-1")+"]")
	}
	if text == "" {
		return "."
	}
	return text
}

// command generates a command. It avoids the cases that valkey-json gets wrong: changing nested arrays with one path,
// errors after a partial change, and a JSON.SET that both replaces and adds.
func (w jsonWork) command() []any {
	key := w.oneOf("k", "l", "m")
	at := w.path(true)
	flat := w.path(false)
	v := w.value(2)
	single := w.oneOf("$", "$", "$."+w.name(), "["+w.index()+"]") + w.oneOf("."+w.name(), "["+w.index()+"]")
	commands := [][]any{
		{"JSON.SET", key, "$", w.value(4)}, {"JSON.SET", key, ".", w.value(3)}, {"JSON.SET", key, single, v},
		{"JSON.SET", key, at, v, "NX"}, {"JSON.SET", key, at, v, "XX"}, {"JSON.MSET", key, single, v, "k", "$.*", "1"},
		{"JSON.GET", key, at}, {"JSON.GET", key, at, flat}, {"JSON.MGET", key, "none", "k", at},
		{"JSON.GET", key, "INDENT", "\t", "NEWLINE", "\n", "SPACE", " ", at},
		{"JSON.GET", key, at, "INDENT", "i", flat, "NEWLINE", "n"},
		{"JSON.DEL", key, at}, {"JSON.CLEAR", key, flat}, {"JSON.TOGGLE", key, at}, {"JSON.TYPE", key, at},
		{"JSON.NUMINCRBY", key, at, w.oneOf("1", "-2", "0.25")}, {"JSON.NUMMULTBY", key, at, w.oneOf("2", "-0.5", "0")},
		{"JSON.STRAPPEND", key, at, w.oneOf(`"z\t"`, `"`+strings.Repeat("long", 200)+`"`, "1")}, {"JSON.STRLEN", key, at},
		{"JSON.OBJLEN", key, at}, {"JSON.OBJKEYS", key, at}, {"JSON.ARRLEN", key, at}, {"JSON.DEBUG", "FIELDS", key, at},
		{"JSON.ARRAPPEND", key, flat, v, w.scalar()}, {"JSON.ARRINSERT", key, flat, 0, v},
		{"JSON.ARRINSERT", key, "$." + w.name(), w.index(), v}, {"JSON.ARRPOP", key, flat, w.index()},
		{"JSON.ARRTRIM", key, flat, w.index(), w.IntN(400) - 100}, {"JSON.ARRINDEX", key, at, v, w.index(), w.index()},
		{"JSON.RESP", key, "$" + strings.TrimPrefix(at, "$")}, {"JSON.DEBUG", "DEPTH", key},
	}
	return commands[w.IntN(len(commands))]
}

var jsonNumber = regexp.MustCompile(`-?\d[\d.e+-]*`)

// asStored rewrites valkey-json's reply to JSON.NUMMULTBY. That module stores a whole product as an integer, but
// replies with a double such as -0 or 1e+18. This server replies with the stored integer.
func asStored(reply string) string {
	return jsonNumber.ReplaceAllStringFunc(reply, func(number string) string {
		f, err := strconv.ParseFloat(number, 64)
		if err != nil || f != math.Trunc(f) || f < -(1<<63) || f >= 1<<63 {
			return number
		}
		return strconv.FormatInt(int64(f), 10)
	})
}

// TestJSONBesideValkeyJSON sends both servers the same generated commands, and compares replies and documents.
func TestJSONBesideValkeyJSON(t *testing.T) {
	theirs, ours := startJSON(t, testenv.Valkey).Client(t), startJSON(t, testenv.Ours).Client(t)
	w, differ := jsonWork{rand.New(rand.NewPCG(1, 0))}, 0
	for done := 0; done < *jsonSteps && differ < 8; done += 100 {
		var batch [][]any
		for range 100 {
			batch = append(batch, w.command(), []any{"DEBUG", "DIGEST-VALUE", "k", "l", "m"})
		}
		want, got := theirs.Pipeline(batch...), ours.Pipeline(batch...)
		for i := range batch {
			if reply, ok := want[i].(string); ok && batch[i][0] == "JSON.NUMMULTBY" {
				want[i] = asStored(reply)
			}
			if !reflect.DeepEqual(got[i], want[i]) {
				t.Errorf("%.100q:\n%.200v\nvalkey-json:\n%.200v", batch[i&^1], fmt.Sprint(got[i]), fmt.Sprint(want[i]))
				differ++
				theirs.Do("FLUSHALL")
				ours.Do("FLUSHALL")
				break
			}
		}
	}
}

// TestJSONBetweenServers transfers documents in both directions: by full sync, replication stream, DUMP and file.
func TestJSONBetweenServers(t *testing.T) {
	for _, pair := range [][2]testenv.Program{{testenv.Valkey, testenv.Ours}, {testenv.Ours, testenv.Valkey}} {
		t.Run(fmt.Sprintf("%v to %v", pair[0], pair[1]), func(t *testing.T) {
			primary, replica := startJSON(t, pair[0]), startJSON(t, pair[1])
			p := primary.Client(t)
			r := replica.Client(t)
			w := jsonWork{rand.New(rand.NewPCG(2, 0))}
			p.Do("JSON.SET", "huge", "$", "["+strings.Repeat(w.value(3)+",", 20_000)+"0]")
			documents := []any{"JSON.MGET", "huge", "k", "l", "m", "."}
			same := func(what string, c *testenv.Client) {
				t.Helper()
				if !reflect.DeepEqual(c.Do(documents...), p.Do(documents...)) {
					t.Fatalf("the documents differ after %s", what)
				}
			}
			testenv.Follow(t, r, primary.Addr)
			testenv.Linked(t, r)
			for range 10 {
				var batch [][]any
				for range 200 {
					batch = append(batch, w.command())
				}
				p.Pipeline(batch...)
				testenv.SamePlace(t, p, r)
				same("the stream", r)
			}
			p.Do("JSON.MSET", "k", "$", w.value(4), "l", "$", w.value(4), "m", "$", w.value(4))
			r.Do("REPLICAOF", "NO", "ONE")
			r.Do("FLUSHALL")
			for _, key := range documents[1:5] {
				r.Do("RESTORE", key, 0, p.Do("DUMP", key))
			}
			same("RESTORE", r)
			p.Do("SAVE")
			dir := t.TempDir()
			if err := os.Rename(filepath.Join(primary.Dir, "dump.rdb"), filepath.Join(dir, "dump.rdb")); err != nil {
				t.Fatal(err)
			}
			same("loading a file", pair[1].StartIn(t, dir, withJSON(t, pair[1])...).Client(t))
		})
	}
}
