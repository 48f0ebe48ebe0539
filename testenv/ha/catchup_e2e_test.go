//go:build e2e

package ha_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"valkey/testenv"
	"valkey/testenv/ha"
)

// retainingFleet returns a strict fleet with the given megabytes of data and a backlog of one, and the servers' roles.
func retainingFleet(t *testing.T, megabytes int, lines string) (f strictFleet, primary, replica *ha.Node) {
	t.Helper()
	lines += "appendonly yes\nauto-aof-rewrite-percentage 0\nrepl-backlog-size 1mb\nenable-debug-command yes\n"
	f = strictFleet{ha.Start(t, ha.Options{Strict: true, Lines: lines}), t}
	primary, replica = f.whole()
	for n := range megabytes {
		says(t, primary, "1048576", "SETRANGE", fmt.Sprint("data:", n), 1<<20-1, "x")
	}
	return f, primary, replica
}

// write lengthens the stream by the given megabytes, and the data by next to nothing.
func (f strictFleet) write(primary *ha.Node, megabytes int) {
	f.t.Helper()
	for n := range 4 * megabytes {
		says(f.t, primary, "OK", "MSET", "padding", strings.Repeat("x", 1<<18), fmt.Sprint("write:", n), n)
	}
}

func (f strictFleet) awaitInfo(n *ha.Node, field, want string) {
	f.t.Helper()
	testenv.Eventually(f.t, testenv.Patience, n.Name+" has "+field+":"+want, func() bool {
		info, _ := ha.Info(n)
		return info[field] == want
	})
}

func TestAbsentServerCatchesUpFromEitherSurvivor(t *testing.T) {
	t.Parallel()
	f, primary, away := retainingFleet(t, 64, "client-output-buffer-limit replica 4mb 0 0\n")
	f.must(f.Kill(syscall.SIGKILL, away))
	f.write(primary, 12)
	says(t, f.Sentinels[0], "OK", "SENTINEL", "FAILOVER", ha.Name)
	f.awaitInfo(primary, "master_link_status", "up")
	f.must(f.Start(away))
	successor, _ := f.whole()
	says(t, away, f.ask(successor, "DEBUG", "DIGEST"), "DEBUG", "DIGEST")
	says(t, away, "last_successful_sync_duration_ms:-1\r", "INFO", "replication")
	for _, n := range f.Servers {
		f.awaitInfo(n, "sync_retained_bytes", "0")
	}
}

func TestCatchUpLooksLikeAFullSync(t *testing.T) {
	t.Parallel()
	f, primary, away := retainingFleet(t, 64, "")
	says(t, primary, "OK", "CONFIG", "RESETSTAT")
	says(t, away, "OK", "CONFIG", "SET", "primaryauth", "wrong")
	says(t, away, "1", "CLIENT", "KILL", "TYPE", "primary")
	f.write(primary, 12)
	says(t, primary, "0", "PUBLISH", "news", "old")
	subscriber := testenv.Connect(t, away.Addr)
	subscriber.Do("SUBSCRIBE", "news")
	says(t, away, "OK", "CLIENT", "PAUSE", 600_000, "WRITE")
	says(t, away, "OK", "CONFIG", "SET", "primaryauth", "")
	f.awaitInfo(away, "replica_catching_up", "1")
	says(t, away, "master_link_status:down", "INFO", "replication")
	says(t, primary, "state=bg_transfer", "INFO", "replication")
	says(t, away, "OK", "CLIENT", "UNPAUSE")
	f.whole()
	says(t, primary, "sync_full:0\r", "INFO", "stats")
	says(t, primary, "0", "PUBLISH", "news", "fresh")
	if got, err := subscriber.Read(); !strings.Contains(fmt.Sprint(got), "fresh") {
		t.Errorf("the subscriber's first message is %v, %v", got, err)
	}
}

// confinedFleet is retainingFleet with a primary that is killed if it grows by more than 160 MB.
func confinedFleet(t *testing.T, megabytes int) (f strictFleet, primary, replica *ha.Node) {
	t.Helper()
	group, err := testenv.NewMemoryGroup(160 << 20)
	if err != nil {
		t.Skip(err)
	}
	t.Cleanup(func() { _ = os.Remove(group) }) // An empty group does no harm.
	f, primary, replica = retainingFleet(t, megabytes, "repl-timeout 600\nclient-output-buffer-limit replica 256mb 0 0\n")
	f.must(os.WriteFile(filepath.Join(group, "cgroup.procs"), fmt.Append(nil, primary.PID), 0))
	return f, primary, replica
}

func TestSilentLinkEndsNoContainer(t *testing.T) {
	t.Parallel()
	f, primary, frozen := confinedFleet(t, 0)
	f.must(syscall.Kill(frozen.PID, syscall.SIGSTOP))
	defer func() { f.must(f.Kill(syscall.SIGKILL, frozen)) }()
	f.write(primary, 170)
	says(t, primary, "connected_slaves:1\r", "INFO", "replication")
}

func TestRetainedStreamIsTheFirstToGo(t *testing.T) {
	t.Parallel()
	f, primary, away := confinedFleet(t, 320)
	f.must(f.Kill(syscall.SIGKILL, away))
	says(t, primary, "OK", "CONFIG", "SET", "maxmemory", "360mb")
	f.write(primary, 64)
	if info, _ := ha.Info(primary); testenv.Float(info["sync_retained_bytes"]) < 60<<20 {
		t.Fatalf("%s bytes are retained", info["sync_retained_bytes"])
	}
	says(t, primary, "OK", "CONFIG", "SET", "maxmemory", 0)
	for n := range 110 { // COPY does not ask whether its pages fit.
		says(t, primary, "1", "COPY", "data:0", fmt.Sprint("copy:", n))
	}
	says(t, primary, "sync_retained_bytes:0\r", "INFO", "replication")
}

func TestSlowCatchUpBecomesAFullSync(t *testing.T) {
	t.Parallel()
	f, primary, away := retainingFleet(t, 64, "")
	says(t, primary, "OK", "CONFIG", "RESETSTAT")
	f.must(f.Kill(syscall.SIGKILL, away))
	f.write(primary, 4)
	const slow = `if server.call('INFO', 'replication'):find('catching_up') then for n = 1, 5e6 do end end`
	for range 500 { // They are within the backlog, from which the replica must not resume either.
		says(t, primary, "OK", "DEBUG", "REPLICATE", "EVAL", slow, 0)
	}
	f.must(f.Start(away))
	f.whole()
	says(t, primary, "sync_full:1\r\nsync_partial_ok:1\r", "INFO", "stats")
}
