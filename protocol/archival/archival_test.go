package archival

import (
	"strings"
	"testing"
)

func TestTrouble(t *testing.T) {
	const sound = "place=00000000000000a1,archiver=7,offset=9,newest=100,"
	for line, want := range map[string]string{
		sound + "age=60":                               "", // as release 0.8.0 writes it
		sound + "age=61":                               "behind",
		sound + "age=1,fault=none,proven=5":            "",
		sound + "age=1,fault=unchecked,proven=-1":      "",
		sound + "age=1,fault=users,proven=5":           "users",
		sound + "age=1,fault=past,proven=5":            "older objects",
		sound + "age=99,fault=past,proven=5":           "behind",
		sound + "age=1,fault=of-tomorrow,proven=5":     "of-tomorrow",
		"place=a1,archiver=0,age=1":                    "no archiver is connected",
		"place=a1,archiver=0,age=1,proven=1,unheard=1": "has reached",
	} {
		if got, _ := ParseState(line).Trouble(); !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%s gives %q, not %q", line, got, want)
		}
	}
}

func FuzzVerdictStaysOneField(f *testing.F) {
	for _, text := range []string{"none,5", "broken,-1,later", "a\r\nrole:slave,1", "a=b,1", ""} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		s := State{Place: 1, Archiver: 2, Verdict: ParseVerdict(text)}
		if line := s.String(); ParseState(line) != s || strings.ContainsAny(line, "\r\n: ") {
			t.Errorf("%q gives the line %q", text, line)
		}
	})
}
