package scripting

import (
	"testing"
	"time"
)

// SetLoadTimeObeyed changes how long a library from a primary or a file may take, until the test ends.
func SetLoadTimeObeyed(t *testing.T, d time.Duration) {
	t.Helper()
	was := loadTimeObeyed
	loadTimeObeyed = d
	t.Cleanup(func() { loadTimeObeyed = was })
}

// SetMemoryMax changes the cap of the states that are made until the test ends.
func SetMemoryMax(t *testing.T, n int) {
	t.Helper()
	was := memoryMax
	memoryMax = n
	t.Cleanup(func() { memoryMax = was })
}
