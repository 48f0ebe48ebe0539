//go:build e2e

package e2e

import (
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"testing"

	"valkey/testenv"
)

// TestSnapshotGivesWay overwrites all data during a full sync that the replica does not read, with no folder to spill
// to, in a container that holds little more than the data. The full sync must be aborted, and the server must survive.
func TestSnapshotGivesWay(t *testing.T) {
	const limit, keys, size = 150 << 20, 900, 100_000
	s := testenv.Start(t, "--repl-diskless-sync-delay", "0", "--enable-protected-configs", "yes")
	s.LimitMemory(t, limit)
	w, dir, value := workload{t, s, s.Client(t)}, t.TempDir(), make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(value) // never fails
	writeAll := func() {
		for i := range keys {
			w.ok("SET", "page:"+strconv.Itoa(i), string(value))
		}
	}
	writeAll()
	w.ok("CONFIG", "SET", "dir", dir)
	must(t, os.Remove(dir))
	reader := workload{t, s, s.Client(t)}
	reader.ok("REPLCONF", "capa", "eof", "rdb-only", 1)
	must(t, reader.c.Send(testenv.AppendCommand(nil, "SYNC")))
	testenv.Eventually(t, testenv.Patience, "the copy begins", func() bool {
		return testenv.Info(t, w.c, "rdb_bgsave_in_progress") == "1"
	})
	writeAll()
	testenv.Eventually(t, testenv.Patience, "the log says why the copy has ended", func() bool {
		return strings.Contains(s.LogTail(), "set old values aside")
	})
}
