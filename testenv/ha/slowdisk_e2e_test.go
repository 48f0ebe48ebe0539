//go:build e2e

package ha_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
)

// TestSlowPrimaryHandsOver slows the primary's disk under a writer. The primary must keep its role during SENTINEL
// PAUSE, with a warning, and hand it over afterwards.
func TestSlowPrimaryHandsOver(t *testing.T) {
	t.Parallel()
	const (
		lines      = "appendonly yes\nappendfsync always\nenable-debug-command yes\n"
		slowMicros = 400_000
	)
	op := newOperator(t, ha.Options{Strict: true, Lines: lines}, nil)
	slow, sentinel := op.Settle(t), op.Sentinels[0]
	says(t, sentinel, "OK", "SENTINEL", "PAUSE", ha.Name)
	w, err := op.StartWriter(slow)
	op.check(err)
	defer w.Stop()

	op.ask(slow, "DEBUG", "AOF-FLUSH-SLEEP", slowMicros)
	c := testenv.Connect(t, sentinel.Addr)
	testenv.Eventually(t, time.Minute, "the sentinel warns", func() bool {
		return strings.Contains(fmt.Sprint(c.Do("SENTINEL", "MASTER", ha.Name)), "[primary-disk-slow]")
	})
	if named, err := op.Primary(sentinel, time.Minute); named != slow {
		t.Fatalf("during the pause, the primary has moved to %v, %v", named, err)
	}

	says(t, sentinel, "OK", "SENTINEL", "RESUME", ha.Name)
	testenv.Eventually(t, time.Minute, "another server leads", func() bool {
		named, err := op.Primary(sentinel, testenv.Patience)
		return err == nil && named != slow
	})
	moved := time.Now()
	testenv.Eventually(t, time.Minute, "it takes writes", func() bool { return w.Last().At.After(moved) })
}

// TestTasksBesideSlowReplica slows a replica until it is out of the in-sync set. Tasks that stop no server must still
// succeed, and the task that clears a machine for shutdown must refuse.
func TestTasksBesideSlowReplica(t *testing.T) {
	t.Parallel()
	const (
		lines      = "appendonly yes\nappendfsync always\nenable-debug-command yes\n"
		slowMicros = 300_000
	)
	op := newOperator(t, ha.Options{Strict: true, Lines: lines, User: user, Password: password}, nil)
	primary := op.Settle(t)
	slow := op.Servers[slices.IndexFunc(op.Servers, func(n *ha.Node) bool { return n != primary })]
	w, err := op.StartWriter(primary)
	op.check(err)
	defer w.Stop()

	op.ask(slow, "DEBUG", "AOF-FLUSH-SLEEP", slowMicros)
	testenv.Eventually(t, time.Minute, "the slow replica leaves the set", func() bool {
		info, err := ha.Info(primary, "replication")
		return err == nil && !strings.Contains(info["sync_members"], slow.Addr)
	})
	var servers []string
	for _, n := range op.Servers {
		servers = append(servers, n.Addr)
	}
	op.fails("1 of 2 replicas are in strict mode's set", "wait-healthy", "--servers", strings.Join(servers, ","),
		"--timeout", "5")

	op.env = append(op.env, "VALKEYCLI_NEW_AUTH=second")
	op.succeeds("rotate-password")
	op.succeeds("config", "set", "slowlog-max-len", "4321")
	for _, n := range op.Servers {
		renewed := &ha.Node{Addr: n.Addr, User: user, Password: "second"}
		if got := op.ask(renewed, "CONFIG", "GET", "slowlog-max-len"); !strings.Contains(got, "4321") {
			t.Errorf("%s has %s", n.Name, got)
		}
	}
}
