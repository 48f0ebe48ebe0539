//go:build e2e

package ha_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
)

// TestSlowPrimaryHandsOver slows the primary's disk under a writer. It keeps its role during a PAUSE, with a warning,
// and gives it up afterwards.
func TestSlowPrimaryHandsOver(t *testing.T) {
	t.Parallel()
	const (
		lines      = "appendonly yes\nappendfsync always\nenable-debug-command yes\n"
		slowMicros = 400_000
	)
	op := newOperator(t, ha.Options{Strict: true, Lines: lines}, nil)
	slow, sentinel := healthy(t, op.Fleet), op.Sentinels[0]
	says(t, sentinel, "OK", "SENTINEL", "PAUSE", ha.Name)
	w, err := op.StartWriter(slow)
	op.check(err)
	defer w.Stop()

	op.ask(slow, "DEBUG", "AOF-FLUSH-SLEEP", slowMicros)
	c := testenv.Connect(t, sentinel.Addr)
	testenv.Eventually(t, time.Minute, "the sentinel warns", func() bool {
		return strings.Contains(fmt.Sprint(c.Do("SENTINEL", "MASTER", ha.Name)), "[primary-disk-slow]")
	})
	if named, err := op.Primary(sentinel, time.Minute); named != slow {
		t.Fatalf("during the pause, the primary has moved to %v, %v", named, err)
	}

	says(t, sentinel, "OK", "SENTINEL", "RESUME", ha.Name)
	testenv.Eventually(t, time.Minute, "another server leads", func() bool {
		named, err := op.Primary(sentinel, time.Second)
		return err == nil && named != slow
	})
	moved := time.Now()
	testenv.Eventually(t, time.Minute, "it takes writes", func() bool { return w.Last().After(moved) })
}
