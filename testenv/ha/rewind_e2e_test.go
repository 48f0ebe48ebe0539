//go:build e2e

package ha_test

import (
	"syscall"
	"testing"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
)

func TestStalledPrimaryReturnsWithoutAFullSync(t *testing.T) {
	t.Parallel()
	f := ha.Start(t, ha.Options{Strict: true, Lines: "appendonly yes\n"})
	old := f.Settle(t)
	says(t, old, "1", "INCR", "n")
	f.Hasten(t)
	resume := func() { _ = syscall.Kill(old.PID, syscall.SIGCONT) } // A server that has ended needs no signal.
	t.Cleanup(resume)
	if err := syscall.Kill(old.PID, syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	var next *ha.Node
	testenv.Eventually(t, testenv.Patience, "another server leads", func() bool {
		next, _ = f.Primary(f.Sentinels[0], testenv.Patience)
		return next != nil && next != old
	})
	if err := f.SetDownAfter(t.Context(), time.Minute); err != nil {
		t.Fatal(err)
	}
	says(t, next, "OK", "SET", "n", 7)
	resume()
	f.Settle(t)
	says(t, old, "7", "GET", "n")
	says(t, next, "sync_full:0\r", "INFO", "stats")
}
