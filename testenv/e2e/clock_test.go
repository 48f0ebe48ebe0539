//go:build e2e

package e2e

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
)

const year = 365 * 24 * time.Hour

// stepClock steps a server's wall clock, and makes sure that the server sees it.
func stepClock(t *testing.T, s *testenv.Server, c *testenv.Client, shift time.Duration) {
	t.Helper()
	s.StepClock(t, shift)
	us, _ := strconv.ParseInt(field(t, c, "server_time_usec"), 10, 64)
	if wrong := time.Until(time.UnixMicro(us)) - shift; wrong.Abs() > year/2 {
		t.Fatalf("the clock is %v from where it was set", wrong)
	}
}

// beginWait sends a blocking command, and returns its client.
func beginWait(t *testing.T, s *testenv.Server, args ...any) *testenv.Client {
	t.Helper()
	c := s.Client(t)
	if err := c.Send(testenv.AppendCommand(nil, args...)); err != nil {
		t.Fatal(err)
	}
	return c
}

func awaitField(t *testing.T, c *testenv.Client, name, want string) {
	t.Helper()
	testenv.Eventually(t, deadline, name+" is "+want, func() bool { return testenv.Info(t, c, name) == want })
}

// TestClockStepsBack checks that every kind of background work still runs on time after the wall clock steps back.
func TestClockStepsBack(t *testing.T) {
	t.Parallel()
	s := testenv.Start(t, "--save", "1 1", "--appendonly", "yes", "--auto-aof-rewrite-min-size", "4096",
		"--repl-diskless-sync", "yes", "--repl-diskless-sync-delay", "1",
		"--rdb-key-save-delay", "1") // Make the snapshot costly, because the server does not delay a cheap full sync.
	replica := testenv.Start(t)
	c, r, idle := s.Client(t), replica.Client(t), s.Client(t)
	idle.Do("PING")
	blocked := beginWait(t, s, "BLPOP", "list", 0.5)
	stepClock(t, s, c, -year)
	stepClock(t, replica, r, -year)
	testenv.Follow(t, r, s.Addr)
	c.Do("SET", "brief", strings.Repeat("x", 8192), "PX", 1)
	if reply, err := blocked.Read(); reply != testenv.Null("*-1") || err != nil {
		t.Fatalf("BLPOP: %v, %v", reply, err)
	}
	awaitField(t, c, "expired_keys", "1")
	awaitField(t, c, "aof_rewrites", "1")
	awaitField(t, c, "rdb_changes_since_last_save", "0")
	testenv.Linked(t, r)
	if saved, _ := c.Do("LASTSAVE").(int64); time.Since(time.Unix(saved, 0)) < year/2 {
		t.Errorf("LASTSAVE is %d, which is not by the wall clock", saved)
	}
	r.Do("REPLICAOF", "NO", "ONE")
	c.Do("CONFIG", "SET", "repl-backlog-ttl", 1)
	awaitField(t, c, "repl_backlog_active", "0")
	c.Do("CONFIG", "SET", "timeout", 1)
	if rest, err := idle.ReadAll(); len(rest) > 0 || err != nil {
		t.Errorf("the idle client: %q, %v", rest, err)
	}
}

// TestClockStepsForward checks that a step forward of the wall clock triggers nothing but the expiry of a key.
func TestClockStepsForward(t *testing.T) {
	t.Parallel()
	const hour = 3600
	args := []string{
		"--save", "3600 1", "--timeout", "3600", "--repl-timeout", "3600", "--repl-diskless-sync-delay", "0",
		"--repl-ping-replica-period", "1", "--enable-debug-command", "yes",
	}
	s, replica := testenv.Start(t, args...), testenv.Start(t, args...)
	c, r, idle := s.Client(t), replica.Client(t), s.Client(t)
	testenv.Follow(t, r, s.Addr)
	testenv.InSync(t, "at first", c, r)
	idle.Do("SET", "brief", 1, "EX", hour)
	beginWait(t, s, "BLPOP", "list", hour)
	beginWait(t, s, "XREAD", "BLOCK", hour*1000, "STREAMS", "stream", "$")
	beginWait(t, s, "WAIT", 2, hour*1000)
	awaitField(t, c, "blocked_clients", "3")
	saves := field(t, c, "rdb_saves")
	stepClock(t, s, c, year)
	stepClock(t, replica, r, year)
	awaitField(t, c, "expired_keys", "1")
	offset := field(t, c, "master_repl_offset")
	testenv.Eventually(t, deadline, "the primary's next look at its replicas, which pings them", func() bool {
		return field(t, c, "master_repl_offset") != offset
	})
	for name, want := range map[string]string{
		"blocked_clients": "3", "rdb_saves": saves, "uptime_in_days": "0", "connected_slaves": "1", "sync_full": "1",
		"sync_partial_ok": "0",
	} {
		if got := field(t, c, name); got != want {
			t.Errorf("%s is %s, want %s", name, got, want)
		}
	}
	if reply := idle.Do("PING"); fmt.Sprint(reply) != "PONG" {
		t.Errorf("the idle client: %v", reply)
	}
}
