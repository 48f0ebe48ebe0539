//go:build e2e

package e2e

import (
	"fmt"
	"strings"
	"testing"

	"valkey/testenv"
)

func awaitMigration(t *testing.T, n *testenv.Node, state string) {
	t.Helper()
	testenv.Eventually(t, 3*deadline, "the latest migration of "+n.Addr+" is "+state, func() bool {
		jobs, _ := n.Do(t, "CLUSTER", "GETSLOTMIGRATIONS").([]any)
		return len(jobs) > 0 && strings.Contains(fmt.Sprint(jobs[0]), " state "+state+" ")
	})
}

func expectReply(t *testing.T, n *testenv.Node, want string, args ...any) {
	t.Helper()
	if got := fmt.Sprint(n.Do(t, args...)); !strings.HasPrefix(got, want) {
		t.Errorf("%.60v on %s: %.100s, want %.100s", args, n.Addr, got, want)
	}
}

// TestAtomicMigration moves slot 0, whose tag is {06S}, with values of modules and a write that comes meanwhile.
func TestAtomicMigration(t *testing.T) {
	c := testenv.StartCluster(t, 2, []testenv.Program{testenv.Ours, testenv.Ours, testenv.Ours, testenv.Ours},
		"--loadmodule", "libjson.so", "--loadmodule", "libvalkey_bloom.so")
	source, target, sourceReplica, targetReplica := c[0], c[1], c[2], c[3]
	document := "[" + strings.Repeat(`{"a":1.5,"b":"text"},`, 20_000) + "null]"
	expectReply(t, source, "OK", "JSON.SET", "{06S}json", "$", document)
	expectReply(t, source, "1", "BF.ADD", "{06S}bloom", "before")
	expectReply(t, source, "OK", "DEBUG", "SLOTMIGRATION", "PREVENT-PAUSE", 1)
	source.Order(t, "MIGRATESLOTS", "SLOTSRANGE", 0, 9, "NODE", target.ID)
	awaitMigration(t, target, "waiting-for-paused")
	expectReply(t, source, "1", "BF.ADD", "{06S}bloom", "meanwhile")
	awaitMigration(t, targetReplica, "occurring-on-primary")
	expectReply(t, target, "0", "DBSIZE")
	expectReply(t, source, "OK", "DEBUG", "SLOTMIGRATION", "PREVENT-PAUSE", 0)
	for _, n := range []*testenv.Node{source, target, targetReplica} {
		awaitMigration(t, n, "success")
	}
	expectReply(t, target, document, "JSON.GET", "{06S}json")
	expectReply(t, target, "[1 1 0]", "BF.MEXISTS", "{06S}bloom", "before", "meanwhile", "never")
	expectReply(t, targetReplica, "2", "DBSIZE")
	expectReply(t, source, "0", "DBSIZE")

	t.Run("a source can write to its slots only", func(t *testing.T) {
		link := target.Client(t)
		link.Do("CLUSTER", "SYNCSLOTS", "ESTABLISH", "SOURCE", source.ID, "NAME", source.ID, "SLOTSRANGE", 10, 10)
		must(t, link.Send(testenv.AppendCommand(nil, "DEL", "{06S}json")))
		awaitMigration(t, target, "failed")
		expectReply(t, target, "2", "DBSIZE")
	})
	t.Run("a promoted replica drops the keys of a lost slot", func(t *testing.T) {
		c.Settle(t)
		testenv.Eventually(t, 3*deadline, "the replica has dropped the slot", func() bool {
			return sourceReplica.Do(t, "DBSIZE") == int64(0)
		})
		expectReply(t, sourceReplica, "OK", "DEBUG", "POPULATE", 100, "{06S}") // as if the deletion had not reached it
		expectReply(t, sourceReplica, "100", "DBSIZE")
		sourceReplica.Order(t, "FAILOVER", "TAKEOVER")
		expectReply(t, sourceReplica, "0", "DBSIZE")
	})
}
