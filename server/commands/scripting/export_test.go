package scripting

import (
	"testing"
	"time"
)

// SetReplayLoadTime changes how long a library from a primary or a file may take, until the test ends.
func SetReplayLoadTime(t *testing.T, d time.Duration) {
	t.Helper()
	was := replayLoadTime
	replayLoadTime = d
	t.Cleanup(func() { replayLoadTime = was })
}

// SetMemoryMax sets memoryMax, the memory limit of new Lua states, until the test ends.
func SetMemoryMax(t *testing.T, n int) {
	t.Helper()
	was := memoryMax
	memoryMax = n
	t.Cleanup(func() { memoryMax = was })
}
