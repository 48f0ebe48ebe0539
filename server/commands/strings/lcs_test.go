package strings_test

import (
	"runtime"
	gostrings "strings"
	"testing"

	"valkey/server/commands/strings"
	"valkey/server/engine/enginetest"
)

// TestLCSMemory checks that LCS allocates only about one bit for each pair of prefixes, not a whole integer.
func TestLCSMemory(t *testing.T) {
	s := enginetest.New(t, strings.Commands)
	const size = 2000
	s.Do("MSET", "a", gostrings.Repeat("ab", size/2), "b", gostrings.Repeat("ba", size/2))
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	if got := s.Do("LCS", "a", "b", "LEN"); got != "(integer) 1999" {
		t.Errorf("LCS: %s", got)
	}
	runtime.ReadMemStats(&after)
	if got := after.TotalAlloc - before.TotalAlloc; got > size*size/2 {
		t.Errorf("LCS of two strings of %d bytes allocates %d bytes", size, got)
	}
}
