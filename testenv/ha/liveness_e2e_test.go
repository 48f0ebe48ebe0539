//go:build e2e

package ha_test

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"valkey/testenv"
	"valkey/testenv/ha"
)

// TestRecoveryTimeReplacesAFrozenPrimary has a down-after that no test reaches, so only the recovery time can act.
func TestRecoveryTimeReplacesAFrozenPrimary(t *testing.T) {
	t.Parallel()
	f := ha.Start(t, ha.Options{Strict: true, User: "fleet", Password: "secret"})
	for _, s := range f.Sentinels {
		says(t, s, "Invalid argument", "SENTINEL", "SET", ha.Name, "recover-within-milliseconds", 499)
		says(t, s, "OK", "SENTINEL", "SET", ha.Name, "recover-within-milliseconds", 6000)
	}
	testenv.Eventually(t, testenv.Patience, "the file has the recovery time", func() bool {
		text, err := os.ReadFile(filepath.Join(f.Dir, f.Sentinels[0].Name, "node.conf"))
		return err == nil && strings.Contains(string(text), "recover-within-milliseconds "+ha.Name+" 6000")
	})
	old := f.Settle(t)
	says(t, old, "OK", "SET", "k", "v")
	for _, s := range f.Sentinels {
		says(t, s, "liveness connected", "SENTINEL", "MASTER", ha.Name)
	}
	if err := syscall.Kill(old.PID, syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	testenv.Eventually(t, testenv.Patience, "another server leads", func() bool {
		now, err := f.Primary(f.Sentinels[0], testenv.Patience)
		return err == nil && now != old
	})
	if err := syscall.Kill(old.PID, syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}
	holds(t, f.Settle(t), "v", "GET", "k")
}
