//go:build e2e

package e2e

import (
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"valkey/testenv"
)

// TestHungReplicaKeepsWrites: a replica hangs, its primary is killed, and the replica is promoted as it wakes up. It
// keeps the writes in its own socket and those in the dead primary's, with TLS and without.
func TestHungReplicaKeepsWrites(t *testing.T) {
	const writes = 8000 // about 1 MB: more than a socket receives unread, less than one holds unsent
	for _, overTLS := range []string{"no", "yes"} {
		t.Run("tls-replication "+overTLS, func(t *testing.T) {
			t.Parallel()
			primary := startSecured(t, "--repl-diskless-sync-delay", "0")
			replica := &secured{Authority: primary.Authority}
			replica.start(t, "--tls-replication", overTLS)
			testenv.Follow(t, replica.admin, map[string]string{"no": primary.Addr, "yes": primary.addr}[overTLS])
			testenv.Linked(t, replica.admin)
			primary.admin.Pipeline([]any{"SET", "0", ""}, []any{"WAIT", "1", "0"})

			must(t, syscall.Kill(replica.PID(), syscall.SIGSTOP))
			stopped := time.Now()
			batch := make([][]any, writes)
			for i := range batch {
				batch[i] = []any{"SET", strconv.Itoa(i), strings.Repeat("v", 100)}
			}
			primary.admin.Pipeline(batch...)
			testenv.Eventually(t, deadline, "an acknowledgement is due", func() bool {
				return time.Since(stopped) > time.Second
			})
			if list := primary.admin.Do("CLIENT", "LIST", "TYPE", "replica").(string); !strings.Contains(list, " omem=0 ") {
				replica.Kill()
				t.Skipf("this kernel's socket buffers do not hold the writes: %s", list)
			}
			primary.Kill()
			must(t, replica.admin.Send(testenv.AppendCommand(nil, "REPLICAOF", "NO", "ONE")))
			must(t, syscall.Kill(replica.PID(), syscall.SIGCONT))
			_, err := replica.admin.Read()
			must(t, err)
			if n := replica.admin.Do("DBSIZE"); n != int64(writes) {
				t.Errorf("the new primary has %v of %d writes", n, writes)
			}
		})
	}
}

// TestShutdownDuringALoad: a shutdown that waits for a hung replica ends in the middle of a full sync. It must not save
// the half-loaded data over the file that was received.
func TestShutdownDuringALoad(t *testing.T) {
	const keys = int64(500)
	fast := []string{"--repl-diskless-sync-delay", "0", "--enable-debug-command", "yes"}
	leaving, replica, next := testenv.Start(t, fast...), testenv.Start(t), testenv.Start(t, fast...)
	next.Client(t).Do("DEBUG", "POPULATE", keys)
	testenv.Follow(t, replica.Client(t), leaving.Addr)
	testenv.Linked(t, replica.Client(t))
	must(t, syscall.Kill(replica.PID(), syscall.SIGSTOP))
	defer replica.Kill()
	testenv.Eventually(t, deadline, "the replica lags", func() bool {
		return leaving.Client(t).Pipeline([]any{"INCR", "n"}, []any{"WAIT", "1", "200"})[1] == int64(0)
	})
	c := leaving.Client(t)
	c.Do("CONFIG", "SET", "key-load-delay", "10000")
	must(t, leaving.Client(t).Send(testenv.AppendCommand(nil, "SHUTDOWN", "SAVE")))
	testenv.Eventually(t, deadline, "the shutdown waits", func() bool {
		return strings.Contains(leaving.Log(), "Waiting for replicas")
	})
	testenv.Follow(t, c, next.Addr)
	leaving.Wait(t)
	leaving.Launch(t)
	if got := leaving.Client(t).Do("DBSIZE"); got != keys {
		t.Errorf("%v keys, want %d", got, keys)
	}
}
