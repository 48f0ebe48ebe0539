package frontport

import (
	"strings"
	"testing"
	"time"
)

func TestMembersAreLearnedEverMoreRarelyUntilTheyRestart(t *testing.T) {
	m := members{}
	for second, step := range []struct{ listed, want string }{
		{"b:1@x a:1@y b:1@x", "a:1 b:1"},
		{"b:1@x a:1@y", "a:1 b:1"},
		{"b:1@x a:1@y", ""},
		{"b:1@x a:1@y", "a:1 b:1"},
		{"b:1@z a:1@y", "b:1"},
	} {
		got := strings.Join(m.due(strings.Fields(step.listed), time.Unix(int64(second), 0)), " ")
		if got != step.want || len(m) != 2 {
			t.Errorf("second %d: %q of %d members; want %q", second, got, len(m), step.want)
		}
	}
}
