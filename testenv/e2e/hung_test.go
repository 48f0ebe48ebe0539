//go:build e2e

package e2e

import (
	"net"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"valkey/testenv"
)

// stopAndContinue sends a server SIGSTOP and calls stopped without waiting for the signal to take effect; then it sends
// SIGCONT and calls continued. It repeats that, since the kernel often stops all threads before anything is asked.
func stopAndContinue(t *testing.T, s *testenv.Server, stopped, continued func()) {
	t.Helper()
	// The main thread receives the signal. Under SCHED_BATCH it preempts no other thread, so it handles the signal late,
	// as on a busy machine.
	must(t, unix.SchedSetAttr(s.PID(), &unix.SchedAttr{Policy: unix.SCHED_BATCH}, 0))
	defer s.Kill()
	for range 300 {
		must(t, syscall.Kill(s.PID(), syscall.SIGSTOP))
		stopped()
		must(t, syscall.Kill(s.PID(), syscall.SIGCONT))
		continued()
	}
}

// TestStoppedServerIsSilent: a request that is sent after SIGSTOP gets no reply, on any loop.
func TestStoppedServerIsSilent(t *testing.T) {
	t.Parallel()
	s := testenv.Start(t, "--io-threads", "2")
	c, next := s.Client(t), s.Client(t)
	c.Do("PING")
	next.Do("PING")
	stopAndContinue(t, s, func() {
		must(t, c.Send(testenv.AppendCommand(nil, "PING")))
		if v, err := c.ReadWithin(2 * time.Millisecond); err == nil {
			t.Fatalf("the stopped server answered %v", v)
		}
	}, func() {
		_, err := c.Read()
		must(t, err)
		c, next = next, c
	})
}

// TestStoppedReplicaIsSilent: a write that is made after a replica was sent SIGSTOP is not acknowledged.
func TestStoppedReplicaIsSilent(t *testing.T) {
	t.Parallel()
	primary, replica := testenv.Start(t, "--repl-diskless-sync-delay", "0"), testenv.Start(t)
	testenv.Follow(t, replica.Client(t), primary.Addr)
	c := primary.Client(t)
	write := func(waitMs int) (replicas any) { return c.Pipeline([]any{"INCR", "n"}, []any{"WAIT", 1, waitMs})[1] }
	write(0)
	stopAndContinue(t, replica, func() {
		if n := write(2); n != int64(0) {
			testenv.Lost(t, "WAIT counts %v replicas, but the only one is stopped", n)
			t.FailNow()
		}
	}, func() { write(0) })
}

// unreadCapacity returns how many bytes the two sockets of a loopback connection buffer while the receiver does not
// read.
func unreadCapacity(t *testing.T) int {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer l.Close()
	conn, err := net.Dial("tcp", l.Addr().String())
	must(t, err)
	defer conn.Close()
	raw, err := conn.(*net.TCPConn).SyscallConn()
	must(t, err)
	total, chunk := 0, make([]byte, 16<<10)
	must(t, raw.Control(func(fd uintptr) {
		for n, err := 0, error(nil); err == nil; n, err = unix.Write(int(fd), chunk) {
			total += n
		}
	}))
	if total < 64<<10 {
		t.Fatalf("a connection holds only %d bytes", total)
	}
	return total
}

// TestHungReplicaKeepsWrites hangs a replica, kills its primary, and promotes the replica as it wakes up. The replica
// must keep the writes that were buffered in its own socket and in the dead primary's, with TLS and without.
func TestHungReplicaKeepsWrites(t *testing.T) {
	t.Parallel()
	const bytesPerWrite = 140
	writes := min(unreadCapacity(t)/2, 1<<20) / bytesPerWrite // more than the receiving socket alone holds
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
				t.Fatalf("the primary keeps writes that the sockets have room for: %s", list)
			}
			primary.Kill()
			must(t, replica.admin.Send(testenv.AppendCommand(nil, "REPLICAOF", "NO", "ONE")))
			must(t, syscall.Kill(replica.PID(), syscall.SIGCONT))
			_, err := replica.admin.Read()
			must(t, err)
			if n := replica.admin.Do("DBSIZE"); n != int64(writes) {
				testenv.Lost(t, "the new primary has %v of %d writes", n, writes)
			}
		})
	}
}

// TestShutdownDuringALoad: a shutdown that waits for a hung replica ends in the middle of a full sync. It must not save
// the half-loaded data over the file that was received.
func TestShutdownDuringALoad(t *testing.T) {
	t.Parallel()
	const keys = int64(500)
	fast := []string{"--repl-diskless-sync-delay", "0", "--enable-debug-command", "yes"}
	leaving := testenv.Start(t, fast...)
	replica := testenv.Start(t)
	next := testenv.Start(t, fast...)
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
		return strings.Contains(leaving.Log(), "until the replicas catch up")
	})
	testenv.Follow(t, c, next.Addr)
	leaving.Wait(t)
	leaving.Launch(t)
	if got := leaving.Client(t).Do("DBSIZE"); got != keys {
		testenv.Lost(t, "%v keys, want %d", got, keys)
	}
}
