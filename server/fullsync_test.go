package server_test

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"valkey/testenv"
)

// TestReplicaWaitsForNoTimer connects a replica during a save that it cannot share. Its full sync must begin in the
// batch in which the save ends, not when the replication timer fires, so that the server never appears idle in between.
func TestReplicaWaitsForNoTimer(t *testing.T) {
	for range 3 { // The timer may fire at the right moment by chance.
		socket := start(t, "--repl-diskless-sync-delay", "0", "--rdb-key-save-delay", "10000", "--save", "")
		a := testenv.Connect(t, socket)
		shows := func(field string) bool { return strings.Contains(a.Do("INFO").(string), field) }
		a.Do("EVAL", "for i = 1, 20000 do server.call('SET', i, i) end", 0) // A snapshot of these takes minutes.
		a.Do("BGSAVE")
		replica := asked(t, socket, "PSYNC ? -1")
		var begun atomic.Bool
		go func() { // It ends with the reply, or with the connection.
			for {
				line, err := replica.ReadString('\n')
				if err != nil || line != "\n" { // An empty line is a keepalive.
					begun.Store(strings.HasPrefix(line, "+FULLRESYNC "))
					return
				}
			}
		}()
		testenv.Eventually(t, time.Minute, "the replica waits", func() bool { return shows("connected_slaves:1") })
		if begun.Load() {
			t.Fatal("the replica shares a save that began before it came")
		}

		a.Do("BGSAVE", "CANCEL")
		idle := 0
		testenv.Eventually(t, time.Minute, "the copy begins", func() bool {
			if shows("rdb_bgsave_in_progress:0") {
				idle++
			}
			return begun.Load()
		})
		if idle > 1 {
			t.Fatalf("%d batches saw no snapshot running while the replica waited", idle)
		}
		a.Do("CLIENT", "KILL", "TYPE", "replica")
	}
}
