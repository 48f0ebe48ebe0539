//go:build e2e

package e2e

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"valkey/testenv"
)

// A replica batches the replication stream before it writes its AOF, but must write before it acknowledges.
func TestReplicaWritesBeforeItAcknowledges(t *testing.T) {
	t.Parallel()
	primary := testenv.Start(t, "--repl-diskless-sync-delay", "0")
	replica := testenv.Start(t, "--appendonly", "yes", "--appendfsync", "no")
	writer, admin := primary.Client(t), replica.Client(t)
	testenv.Follow(t, admin, primary.Addr)
	logHas := func(text string) bool {
		parts, _ := filepath.Glob(filepath.Join(replica.Dir, "appendonlydir", "appendonly*.incr.aof"))
		return slices.ContainsFunc(parts, func(name string) bool {
			content, _ := os.ReadFile(name) // A part that a rewrite has removed reads as empty.
			return bytes.Contains(content, []byte(text))
		})
	}
	testenv.Eventually(t, time.Minute, "the replica's log is on", func() bool {
		writer.Do("SET", "k", "first")
		return logHas("first")
	})
	for i := range 20 {
		value := fmt.Sprint("value ", i)
		writer.Do("SET", "k", value)
		if got := writer.Do("WAIT", 1, 0); fmt.Sprint(got) != "1" || !logHas(value) {
			testenv.Lost(t, "WAIT answers %v, and the replica's file lacks %q", got, value)
			t.FailNow()
		}
	}
}
