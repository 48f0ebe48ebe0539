//go:build e2e

package e2e

import (
	"os"
	"path/filepath"
	"testing"

	"valkey/testenv"
)

// TestDebugRestartOfAReplica has a node rewrite its configuration and start again from it, in the same process.
func TestDebugRestartOfAReplica(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "valkey.conf")
	must(t, os.WriteFile(file, nil, 0o600))
	primary, replica := testenv.Ours.StartNode(t), testenv.Ours.StartNode(t, file)
	replica.Meet(t, primary)
	testenv.Eventually(t, deadline, "the replica knows its primary", func() bool {
		return replica.Do(t, "CLUSTER", "REPLICATE", primary.ID) == testenv.Simple("OK")
	})
	c := replica.Client(t)
	c.Do("CONFIG", "SET", "maxmemory", "1gb")
	run := testenv.Info(t, c, "run_id")
	if v, err := c.Call("DEBUG", "RESTART"); err == nil {
		t.Fatalf("DEBUG RESTART: %v", v)
	}
	testenv.Eventually(t, deadline, "the node listens again", func() bool {
		probe, err := testenv.Dial(replica.Addr)
		if err == nil {
			probe.Close()
		}
		return err == nil
	})
	c = replica.Client(t)
	testenv.Linked(t, c)
	if testenv.Info(t, c, "run_id") == run || testenv.Info(t, c, "maxmemory") != "1073741824" {
		t.Errorf("after the restart: %v", c.Do("INFO", "server", "memory"))
	}
}
