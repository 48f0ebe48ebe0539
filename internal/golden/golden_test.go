package golden

import (
	"fmt"
	"strings"
	"testing"
)

func TestUnreleasedSamplesHaveANewVersion(t *testing.T) {
	all := load(t)
	for _, s := range all {
		if released := lastReleased(all, s.name); s.file == unreleased && s.version <= released {
			t.Errorf("%s has version %d, and version %d of its format is released", s.name, s.version, released)
		}
	}
}

func TestAChangeNeedsANewVersion(t *testing.T) {
	all := []sample{{"a.txt", "f/x", 1, []byte("one")}, {unreleased, "f/x", 3, []byte("three")}}
	for _, c := range []struct {
		name    string
		version int
		got     string
		// asks is the line that the error must ask to add; it is empty if got is correct.
		asks string
	}{
		{"f/x", 1, "one", ""},
		{"f/x", 2, "one", ""},
		{"f/x", 3, "three", ""},
		{"f/x", 1, "1", "f/x 2 31"},
		{"f/x", 3, "one", "f/x 3 6f6e65"},
		{"f/y", 1, "1", "f/y 2 31"},
		{"g/x", 1, "1", "g/x 1 31"},
	} {
		err := compare(all, c.name, c.version, []byte(c.got))
		if (err == nil) != (c.asks == "") || err != nil && !strings.Contains(err.Error(), c.asks) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestNoReleasedSampleCanBeRecordedAgain(t *testing.T) {
	all := load(t)
	for _, s := range all {
		if s.file == unreleased {
			continue
		}
		err := compare(all, s.name, s.version, []byte("changed"))
		if err == nil || strings.Contains(err.Error(), fmt.Sprintf("\n%s %d ", s.name, s.version)) {
			t.Errorf("a change of %s in %s: %v", s.name, s.file, err)
		}
	}
}
