package clusters_test

import (
	"net"
	"os"
	"strings"
	"testing"

	"valkey/testenv"
)

// TestBackupFailsIfKeysMove moves a key while the first shard is being saved, once with each kind of migration.
func TestBackupFailsIfKeysMove(t *testing.T) {
	t.Parallel()
	c := startPrimaries(t, 2)
	source, target := c[0], c[1]
	host, port, _ := net.SplitHostPort(target.Addr)
	source.Do(t, "SET", "{06S}key", 1)
	fails := func(meanwhile func()) {
		t.Helper()
		folder := t.TempDir()
		_, err := manageWhile(t, "backup "+target.Addr+" "+folder, "Saving RDB", meanwhile)
		if files, _ := os.ReadDir(folder); err == nil || !strings.Contains(err.Error(), "have moved") || len(files) > 0 {
			t.Errorf("the backup ends with %v, and leaves %v", err, files)
		}
	}
	fails(func() {
		source.Order(t, "MIGRATESLOTS", "SLOTSRANGE", 1, 1, "NODE", target.ID)
		testenv.Eventually(t, testenv.Patience, "the slot has moved", func() bool {
			return !testenv.HasSlot(source.Members(t)[source.ID].Slots, 1)
		})
	})
	target.Order(t, "SETSLOT", 0, "IMPORTING", source.ID)
	source.Order(t, "SETSLOT", 0, "MIGRATING", target.ID)
	fails(func() { source.Do(t, "MIGRATE", host, port, "{06S}key", 0, 10_000) })
	if text, err := manage(t, "backup "+target.Addr+" "+t.TempDir()); err != nil {
		t.Errorf("an open slot in which nothing moves: %v\n%s", err, text)
	}
}
