//go:build e2e

package e2e

import (
	"testing"

	"valkey/testenv"
)

// TestPrimaryWithoutPsync checks that a replica whose PSYNC is refused falls back to SYNC, and gets the stream after a
// diskless or a disk-based full sync.
func TestPrimaryWithoutPsync(t *testing.T) {
	t.Parallel()
	for _, diskless := range []string{"yes", "no"} {
		t.Run("diskless "+diskless, func(t *testing.T) {
			t.Parallel()
			primary := testenv.Start(t, append([]string{"--repl-diskless-sync", diskless}, replicationOptions...)...)
			p := primary.Client(t)
			p.Do("ACL", "SETUSER", "default", "-psync")
			f := follow(t, primary)
			p.Do("SET", "k", "v")
			testenv.Eventually(t, deadline, "the write arrives", func() bool { return f.client.Do("GET", "k") == "v" })
		})
	}
}
