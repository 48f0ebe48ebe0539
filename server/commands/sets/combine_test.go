package sets_test

import (
	"fmt"
	"testing"

	"valkey/server/commands/sets"
	"valkey/server/engine/enginetest"
)

// TestUnionOfLarge checks the union that starts from a copy of the largest set: it works wherever that set is among the
// keys, and the result is independent of it.
func TestUnionOfLarge(t *testing.T) {
	s := enginetest.New(t, sets.Commands)
	for i := range 2000 {
		s.Do("SADD", "large", fmt.Sprint("member", i))
	}
	s.Do("SADD", "small", "member1", "other")
	for _, c := range [][]string{
		{"SUNIONSTORE", "d", "small", "large"}, {"SUNIONSTORE", "d", "large", "none", "small"},
		{"SUNIONSTORE", "d", "d", "small"}, {"SUNIONSTORE", "d", "large", "large", "small"},
	} {
		if got := s.Do(c...); got != "(integer) 2001" {
			t.Errorf("%v: %s", c, got)
		}
	}
	s.Do("SREM", "d", "member1")
	for _, c := range []struct{ call, want string }{{"large", "(integer) 1"}, {"d", "(integer) 0"}} {
		if got := s.Do("SISMEMBER", c.call, "member1"); got != c.want {
			t.Errorf("member1 in %s: %s, want %s", c.call, got, c.want)
		}
	}
}
