package lineedit

import (
	"bufio"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"
)

func newEditor(keys io.Reader) *Editor {
	return &Editor{
		In: bufio.NewReader(keys), Out: io.Discard, Columns: func() int { return 10 },
		Hint: func(string) string { return " key" },
		Expand: func(line string) []string {
			if line == "ge" {
				return []string{"GET", "GETDEL"}
			}
			return nil
		},
	}
}

func TestEveryTypedByteReachesTheLine(t *testing.T) {
	var all strings.Builder
	for c := rune(0x80); c < 0x180; c++ {
		all.WriteRune(c)
	}
	for _, line := range []string{
		all.String(), "Москва 東京 שלום हिन्दी", "e\u0301 👩‍👩‍👧 🇵🇹", "caf\xe9 \xa35 \xff\xc3",
	} {
		pasted, typed := strings.NewReader(line+"\r"), iotest.OneByteReader(strings.NewReader(line+"\r"))
		for _, keys := range []io.Reader{pasted, typed} {
			if got, err := newEditor(keys).ReadLine("> ", nil); got != line || err != nil {
				t.Errorf("%q arrives as %q, %v", line, got, err)
			}
		}
	}
}

func TestKeys(t *testing.T) {
	history := []string{"get café", "set a 1", "get b"}
	for keys, want := range map[string]string{
		"café\x7f":                 "caf",
		"e\u0301x\x7f\x7f":         "",
		"caf\xe9\x7f":              "caf",
		"東京\x1b[Dx\x1b[C\x1b[Cy":   "東x京y",
		"ab\x01\x1b[3~\x05c":       "bc",
		"a bé c\x1bb\x17\x05 \x19": "a c bé ",
		"a b c\x1b[1;5D\x0b":       "a b ",
		"a b\x1bOH\x1bd":           " b",
		"a b\x02\x15":              "b",
		"aé\x14":                   "éa",
		"\x1bé\x1b[15~\x1b[200~x":  "éx",
		"new\x1b[A\x1b[A":          "set a 1",
		"new\x10\x0e\x0e":          "new",
		"\x12get":                  "get b",
		"\x12get\x12\x05!":         "get café!",
		"\x12é":                    "get café",
		"new\x12set\x07":           "new",
		"ge\t":                     "GET",
		"ge\t\t k":                 "GETDEL k",
		"ge\t\t\t":                 "ge",
		"ge\tpasted":               "ge\tpasted",
	} {
		if got, err := newEditor(strings.NewReader(keys+"\r")).ReadLine("> ", history); got != want || err != nil {
			t.Errorf("%q gives %q, %v; want %q", keys, got, err, want)
		}
	}
}

func TestAnUnfinishedLineIsNotReturned(t *testing.T) {
	for keys, want := range map[string]error{"del k\x03": ErrInterrupted, "\x04": io.EOF, "del k": io.EOF} {
		if got, err := newEditor(strings.NewReader(keys)).ReadLine("> ", nil); got != "" || !errors.Is(err, want) {
			t.Errorf("%q gives %q, %v", keys, got, err)
		}
	}
}

func TestDrawing(t *testing.T) {
	for _, tc := range []struct {
		text   string
		cursor int
		want   string
	}{
		{"é", 2, "> é\x1b[90m key\x1b[0m\r\x1b[3C"},
		{"\xe9\t", 1, "> \\xe9\\x09 \r\x1b[90m key\x1b[0m\x1b[1A\r\x1b[6C"},
		{"1234567東京", 10, "> 1234567 東京\x1b[90m key\x1b[0m\r\x1b[2C"},
	} {
		var out strings.Builder
		(&screen{out: &out}).draw("> ", tc.text, tc.cursor, " key", 10)
		if got := strings.TrimPrefix(out.String(), "\r\x1b[J"); got != tc.want {
			t.Errorf("%q is drawn as %q, want %q", tc.text, got, tc.want)
		}
	}
}

func FuzzKeys(f *testing.F) {
	f.Add("a\xc3\x02\xa9\x14\x12a\x12\x7f\x1b[D\t\r")
	f.Fuzz(func(t *testing.T, keys string) {
		line, _ := newEditor(iotest.OneByteReader(strings.NewReader(keys))).ReadLine("> ", []string{"aé"})
		if strings.ContainsAny(line, "\r\n\x1b") {
			t.Fatalf("%q puts a control key into the line: %q", keys, line)
		}
	})
}
