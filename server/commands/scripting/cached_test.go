package scripting_test

import (
	"strings"
	"testing"
)

func TestCachedNamesEveryScript(t *testing.T) {
	s := newServer(t)
	s.Do("SCRIPT", "LOAD", "return 1")
	s.Do("EVAL", "return 2", "0")
	got := s.Do("SCRIPT", "CACHED")
	for _, name := range []string{"e0e1f9fabfc9d4800c877a703b823ac0578ff8db", "7f923f79fe76194c868d7e1d0820de36700eb649"} {
		if !strings.Contains(got, name) {
			t.Errorf("%s lacks %s", got, name)
		}
	}
}
