//go:build e2e

package e2e

import (
	"fmt"
	"net"
	"strings"
	"syscall"
	"testing"
	"time"

	"valkey/testenv"
)

// These tests have clients that close their sending side while one of their commands is waiting.

func sendAndEnd(t *testing.T, s *testenv.Server, lines string) *testenv.Client {
	t.Helper()
	c := s.Client(t)
	must(t, c.Send([]byte(lines)))
	must(t, c.CloseWrite())
	return c
}

func awaitCount(t *testing.T, admin *testenv.Client, field string, n int) {
	t.Helper()
	testenv.Eventually(t, deadline, fmt.Sprint(field, " is ", n), func() bool {
		return testenv.Info(t, admin, field) == fmt.Sprint(n)
	})
}

func TestCommandsOutlastTheirClientBehindALockedKey(t *testing.T) {
	t.Parallel()
	s := testenv.Start(t)
	admin := s.Client(t)
	admin.Do("SADD", "k", "old")
	target, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer target.Close()
	migrate := fmt.Sprintf("MIGRATE 127.0.0.1 %d k 0 600000\r\n", target.Addr().(*net.TCPAddr).Port)
	mover := sendAndEnd(t, s, migrate+"SADD k mover\r\n")
	link, err := target.Accept()
	must(t, err)

	halfClosed := sendAndEnd(t, s, "SADD k half-closed\r\nSADD k half-closed-2\r\n")
	closed, reset := s.Client(t), s.Client(t)
	must(t, closed.Send([]byte("SADD k closed\r\nSADD k closed-2\r\n")))
	must(t, reset.Send([]byte("SADD k reset\r\nSADD k reset-2\r\n")))
	awaitCount(t, admin, "blocked_clients", 4)
	must(t, reset.Conn().(*net.TCPConn).SetLinger(0))
	closed.Close()
	reset.Close()
	admin.Do("PING") // By the time of this reply, the server has seen the clients leave.

	link.Close() // The MIGRATE fails, and unlocks the key.
	target.Close()
	testenv.Holds(t, "the members", "8", func() any { return admin.Do("SCARD", "k") })
	for c, want := range map[*testenv.Client]string{mover: ":1\r\n", halfClosed: ":1\r\n:1\r\n"} {
		if got, err := c.ReadAll(); !strings.HasSuffix(string(got), want) || err != nil {
			t.Errorf("a half-closed client got %q and %v, want %q at the end", got, err, want)
		}
	}
	awaitCount(t, admin, "connected_clients", 1)
}

func TestPauseKeepsAFileThatWasPipedIn(t *testing.T) {
	t.Parallel()
	s := testenv.Start(t)
	admin := s.Client(t)
	// Retry, because a stall of this machine between the requests and the half-close looks like a client that has given
	// up.
	testenv.Eventually(t, deadline, "piped commands outlast a pause", func() bool {
		admin.Pipeline([]any{"DEL", "n"}, []any{"CLIENT", "PAUSE", 600_000, "WRITE"})
		c := sendAndEnd(t, s, "INCR n\r\nINCR n\r\n")
		for range 5 { // Give the server some loop iterations to read the requests and the EOF.
			admin.Do("PING")
		}
		waited := testenv.Info(t, admin, "blocked_clients") == "1"
		admin.Do("CLIENT", "UNPAUSE")
		got, _ := c.ReadAll()
		return waited && string(got) == ":1\r\n:2\r\n"
	})
}

func TestPauseDropsWhatValkeyDrops(t *testing.T) {
	t.Parallel()
	s := testenv.Start(t)
	admin := s.Client(t)
	admin.Do("CLIENT", "PAUSE", 600_000, "WRITE")

	timedOut := s.Client(t)
	must(t, timedOut.Send([]byte("INCR n\r\n")))
	testenv.Eventually(t, deadline, "the client has waited for a second", func() bool {
		list := fmt.Sprint(admin.Do("CLIENT", "LIST", "FLAGS", "b"))
		return strings.Contains(list, " idle=") && !strings.Contains(list, " idle=0 ")
	})
	timedOut.Close()
	awaitCount(t, admin, "connected_clients", 1)

	// After a stall, the server may find both the request and the EOF of a timed-out client in one read.
	timedOut = s.Client(t)
	awaitCount(t, admin, "connected_clients", 2)
	s.Signal(syscall.SIGSTOP)
	must(t, timedOut.Send([]byte("INCR n\r\n")))
	must(t, testenv.Pause(t.Context(), 100*time.Millisecond)) // the client's timeout
	timedOut.Close()
	s.Signal(syscall.SIGCONT)
	awaitCount(t, admin, "connected_clients", 1)

	admin.Do("CONFIG", "SET", "maxclients", 3) // Clients that have left must not count toward maxclients.
	if got, err := sendAndEnd(t, s, "INCR n\r\n").ReadAll(); len(got) > 0 || err != nil {
		t.Errorf("a client beyond half of maxclients got %q, %v", got, err)
	}
	admin.Do("CLIENT", "UNPAUSE")
	begins(t, admin.Do("INCR", "n"), "1")
}

func TestNothingIsPoppedForAClientThatHasLeft(t *testing.T) {
	t.Parallel()
	s := testenv.Start(t)
	if got, err := sendAndEnd(t, s, "PING\r\nBLPOP jobs 0\r\nSET k v\r\n").ReadAll(); string(got) != "+PONG\r\n" {
		t.Errorf("the client got %q, %v", got, err)
	}
	replies := s.Client(t).Pipeline([]any{"RPUSH", "jobs", "a"}, []any{"LLEN", "jobs"}, []any{"EXISTS", "k"})
	begins(t, replies, "[1 1 0]")
}
