//go:build e2e

package ha_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"valkey/testenv"
	"valkey/testenv/ha"
	"valkey/testenv/lab"
)

// startCovered starts a fleet with kept sessions, and a recovery time that a busy machine can keep.
func startCovered(t *testing.T) (f keptFleet, primary *ha.Node, replicas []*ha.Node) {
	t.Helper()
	f, primary = startProtected(t, "appendonly yes\n")
	f.cover()
	return f, primary, slices.DeleteFunc(slices.Clone(f.Servers), func(n *ha.Node) bool { return n == primary })
}

// cover returns once a successor would take over from an ill primary.
func (f keptFleet) cover() {
	f.t.Helper()
	for _, s := range f.Sentinels {
		says(f.t, s, "OK", "SENTINEL", "SET", f.Name(), "recover-within-milliseconds", 6000)
	}
	for _, s := range f.Servers {
		f.awaitReply(s, "sync_replaceable:1", "INFO", "replication")
	}
}

func (f keptFleet) awaitReply(n *ha.Node, part string, command ...any) {
	f.t.Helper()
	c := testenv.Connect(f.t, n.Addr)
	testenv.Eventually(f.t, testenv.Patience, fmt.Sprint(command, " has ", part), func() bool {
		return strings.Contains(fmt.Sprint(c.Do(command...)), part)
	})
}

func (f keptFleet) failDisk(n *ha.Node) (repair func()) {
	f.t.Helper()
	undo, err := lab.RefuseWrites(n.PID)
	if err != nil {
		f.t.Fatal(err)
	}
	return func() {
		if err := undo(); err != nil {
			f.t.Fatal(err)
		}
	}
}

func TestPrimaryWithAFailedDiskIsOnlyAPause(t *testing.T) {
	t.Parallel()
	f, old, _ := startCovered(t)
	counter, script, transaction, ping := f.connect(), f.connect(), f.connect("MULTI => OK"), f.connect()
	repair := f.failDisk(old)
	counter.play("INCR n => 1")
	f.awaitReply(old, "MISCONF", "PING")
	script.play(`EVAL "return redis.call('incr', 's')" 0`)
	transaction.play("INCR t")
	ping.play("PING")
	counter.play("INCR n => 2")
	script.play("=> 1")
	transaction.play("=> QUEUED", "EXEC => [1]")
	ping.play("=> PONG")
	f.awaitReply(f.Sentinels[0], "cannot write its AOF", "SENTINEL", "HISTORY", ha.Name)
	repair()
	if f.Settle(t) == old {
		t.Error("the ill server has kept its role")
	}
}

func TestFleetWithoutDisksServesReads(t *testing.T) {
	t.Parallel()
	f, primary, replicas := startCovered(t)
	c := f.connect("SET k v => OK")
	repairs := []func(){f.failDisk(replicas[0]), f.failDisk(replicas[1])}
	f.awaitReply(primary, "NOSYNCREPLICAS Too few replicas in the set", "INCR", "n")
	f.awaitReply(f.Sentinels[0], "[sync-diskless]", "SENTINEL", "CKQUORUM", ha.Name)
	c.play("GET k => v")
	for _, repair := range repairs {
		repair()
	}
	f.awaitReply(primary, "OK", "SET", "k", "w")
	if f.Settle(t) != primary {
		t.Error("the role has moved")
	}
}
