package part

import (
	"strings"
	"testing"
)

func TestTake(t *testing.T) {
	for _, c := range []struct{ part, taken, report string }{
		{"", "abcde", ""},
		{"1/1", "abcde", ""},
		{"1/3", "ad", "!!! SKIPPED 3 of 5 letters, which are outside PART=1/3\n"},
		{"2/3", "be", "!!! SKIPPED 3 of 5 letters, which are outside PART=2/3\n"},
		{"3/3", "c", "!!! SKIPPED 4 of 5 letters, which are outside PART=3/3\n"},
		{"6/6", "", "!!! SKIPPED 5 of 5 letters, which are outside PART=6/6\n"},
	} {
		var p Part
		if err := p.Set(c.part); err != nil {
			t.Fatal(err)
		}
		var report strings.Builder
		taken := string(Take(p, &report, "letters", []byte("abcde")))
		if taken != c.taken || report.String() != c.report {
			t.Errorf("%q takes %q and reports %q, want %q and %q", c.part, taken, &report, c.taken, c.report)
		}
	}
}

func TestSetRefuses(t *testing.T) {
	for _, text := range []string{"1", "0/3", "4/3", "1/0", "-1/3", "a/3", "1/3/5", "/"} {
		if new(Part).Set(text) == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}
