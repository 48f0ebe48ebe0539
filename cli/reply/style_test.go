package reply

import (
	"strings"
	"testing"

	"valkey/frontend/resp"
)

// forms lists replies in RESP, each with its expected output in the forms Human, Raw, CSV, JSON and QuotedJSON.
var forms = []struct {
	wire string
	want [5]string
}{
	{"+OK\r\n", [5]string{"OK\n", "OK\n", "\"OK\"\n", "\"OK\"\n", "\"OK\"\n"}},
	{"-ERR no\r\n", [5]string{"(error) ERR no\n", "ERR no\n\n", "ERROR,\"ERR no\"\n", "error:\"ERR no\"\n",
		"error:\"ERR no\"\n"}},
	{":7\r\n", [5]string{"(integer) 7\n", "7\n", "7\n", "7\n", "7\n"}},
	{",1.5\r\n", [5]string{"(double) 1.5\n", "1.5\n", "1.5\n", "1.5\n", "1.5\n"}},
	{"(12\r\n", [5]string{"12\n", "12\n", "12\n", "12\n", "12\n"}},
	{"#t\r\n", [5]string{"(true)\n", "(true)\n", "true\n", "true\n", "true\n"}},
	{"$-1\r\n", [5]string{"(nil)\n", "\n", "NULL\n", "null\n", "null\n"}},
	{"$4\r\n\xf0\t\"\x01\r\n", [5]string{`"\xf0\t\"\x01"` + "\n", "\xf0\t\"\x01\n", `"\xf0\t\"\x01"` + "\n",
		"\"\xf0\\t\\\"\\u0001\"\n", `"\\xf0\\t\\"\\x01"` + "\n"}},
	{"=6\r\ntxt:a\n\r\n", [5]string{"a\n\n", "a\n\n", "\"a\\n\"\n", "\"a\\n\"\n", "\"a\\\\n\"\n"}},
	{"*0\r\n", [5]string{"(empty array)\n", "\n", "\n", "[]\n", "[]\n"}},
	{"~1\r\n+a\r\n", [5]string{"1~ a\n", "a\n", "\"a\"\n", "[\"a\"]\n", "[\"a\"]\n"}},
	{"*2\r\n*2\r\n:1\r\n:2\r\n%1\r\n+k\r\n*2\r\n:3\r\n:4\r\n", [5]string{
		"1) 1) (integer) 1\n   2) (integer) 2\n2) 1# k => \n      1) (integer) 3\n      2) (integer) 4\n",
		"1\n2\nk 3\n4\n", "1,2,\"k\",3,4\n", "[[1,2],{\"k\":[3,4]}]\n", "[[1,2],{\"k\":[3,4]}]\n"}},
	{"%2\r\n:1\r\n+a\r\n:2\r\n_\r\n", [5]string{"1# (integer) 1 => a\n2# (integer) 2 => (nil)\n", "1 a\n2 \n",
		"1,\"a\",2,NULL\n", "{\"1\":\"a\",\"2\":null}\n", "{\"1\":\"a\",\"2\":null}\n"}},
}

func read(t *testing.T, wire string) resp.Value {
	t.Helper()
	v, err := resp.NewReader(strings.NewReader(wire)).Read()
	if err != nil {
		t.Fatalf("%q: %v", wire, err)
	}
	return v
}

func TestForms(t *testing.T) {
	for _, tt := range forms {
		for form, want := range tt.want {
			s := Style{Form: Form(form), Between: "\n", After: "\n"}
			if got := string(s.Append(nil, read(t, tt.wire), false)); got != want {
				t.Errorf("form %d of %q:\n%q, not\n%q", form, tt.wire, got, want)
			}
		}
	}
}

func TestNumbersAreAligned(t *testing.T) {
	s := Style{}
	got := string(s.Append(nil, read(t, "*10\r\n"+strings.Repeat("+x\r\n", 10)), false))
	if !strings.HasPrefix(got, " 1) x\n 2) x\n") || !strings.HasSuffix(got, "\n10) x\n") {
		t.Error(got)
	}
}

func TestNothingMovesTheCursorOfATerminal(t *testing.T) {
	const evil = "a\x1b]0;x\x07b\u009bc\x9bd\x7f\r\ne\rf\tü"
	v := resp.Value{Kind: resp.KindSimple, Str: evil}
	for form := Human; form <= QuotedJSON; form++ {
		s := Style{Form: form, Between: "\n", After: "\n", Terminal: true}
		for _, verbatim := range []bool{false, true} {
			got := strings.ReplaceAll(string(s.Append(nil, v, verbatim)), "\r\n", "\n")
			if strings.ContainsAny(got, "\x1b\x07\u009b\x7f\r") {
				t.Errorf("form %d: %q", form, got)
			}
			if form <= Raw && !strings.Contains(got, "ü") {
				t.Errorf("form %d spoils letters: %q", form, got)
			}
		}
	}
	if s := (Style{Form: Raw}); string(s.Append(nil, v, false)) != evil {
		t.Error("a file does not get what was stored")
	}
}
