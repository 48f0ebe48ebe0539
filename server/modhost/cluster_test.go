//go:build cgo

package modhost_test

import (
	"strings"
	"testing"

	"valkey/testenv"
)

// startCluster runs two primaries, which own the lower and the upper half of the slots, and a replica of the first.
func startCluster(t *testing.T, name string) (testenv.Cluster, []*testenv.Client) {
	t.Helper()
	var nodes testenv.Cluster
	var clients []*testenv.Client
	for i, slots := range [][]any{{0, 8191}, {8192, 16383}, nil} {
		bus, err := testenv.FreePort()
		if err != nil {
			t.Fatal(err)
		}
		s := start(t, name, "--cluster-enabled", "yes", "--cluster-port", bus, "--cluster-node-timeout", "60000",
			"--cluster-ping-interval", "100", "--repl-diskless-sync-delay", "0")
		c := s.Client(t)
		n := &testenv.Node{Server: s, ID: do(c, "CLUSTER MYID"), BusPort: bus}
		n.Order(t, "SET-CONFIG-EPOCH", i+1)
		if slots != nil {
			n.Order(t, "ADDSLOTSRANGE", slots[0], slots[1])
		}
		for _, earlier := range nodes {
			n.Meet(t, earlier)
		}
		nodes, clients = append(nodes, n), append(clients, c)
	}
	awaitReply(t, clients[2], "CLUSTER REPLICATE "+nodes[0].ID, "OK")
	nodes.Settle(t)
	return nodes, clients
}

func TestClusterFunctionsWithoutACluster(t *testing.T) {
	converse(t, start(t, "messenger").Client(t), `
		WHO => nobody size=0 listed=0
		NODE `+strings.Repeat("a", 40)+` => unknown
		TELL hello => 1
		SLOTOF {foo}bar => 12182
		INBOX 0 => {06S}inbox
		INBOX 80 => {avs}inbox
		NAMED => 16384`)
}

func TestNodesAndMessages(t *testing.T) {
	n, c := startCluster(t, "messenger")
	stranger := strings.Repeat("a", 40)
	converse(t, c[0], `
		WHO => `+n[0].ID+` size=3 listed=3
		NODE `+n[0].ID+` => `+n[0].Addr+` flags=3 of=
		NODE `+n[2].ID+` => `+n[2].Addr+` flags=4 of=`+n[0].ID+`
		NODE `+stranger+` => unknown
		TELL hello `+stranger+` => 1
		TELL hello `+n[0].ID+` => 1
		CLUSTER MIGRATESLOTS SLOTSRANGE 1 1 NODE `+n[1].ID+` => ERR The module messenger does not support atomic slot…`)

	first, second := "LRANGE "+do(c[0], "INBOX 0")+" 0 -1", "LRANGE "+do(c[1], "INBOX 9000")+" 0 -1"
	converse(t, c[0], "TELL everybody => 0\nTELL "+strings.Repeat("x", 100_000)+" "+n[1].ID+" => 0")
	awaitReply(t, c[1], second, "["+n[0].ID+":7:9:everybod "+n[0].ID+":7:100000:xxxxxxxx]")
	awaitReply(t, c[0], first, "["+n[1].ID+":255:0: "+n[1].ID+":255:0:]")

	converse(t, c[1], "FLUSHALL => OK\nMODULE UNLOAD messenger => OK")
	converse(t, c[0], "TELL again "+n[1].ID+" => 0")
	testenv.Eventually(t, eventWait, "the message arrives", func() bool {
		return strings.Contains(do(c[1], "CLUSTER INFO"), "cluster_stats_messages_module_received:3")
	})
	converse(t, c[1], "DBSIZE => 0")
}

func TestAModuleKeepsAReplicaFromTakingOver(t *testing.T) {
	n, c := startCluster(t, "messenger")
	converse(t, c[2], `
		SETFLAGS 6 => OK
		CONFIG SET cluster-manual-failover-timeout 500 => OK
		CLUSTER FAILOVER FORCE => OK`)
	testenv.Eventually(t, eventWait, "the failover ends", func() bool {
		return strings.Contains(n[2].Log(), "Manual failover timed out") || testenv.Info(t, c[2], "role") == "master"
	})
	if role := testenv.Info(t, c[2], "role"); role != "slave" {
		t.Errorf("the replica has become a %s", role)
	}
	if !strings.Contains(n[2].Log(), "NO_REDIRECTION module=") {
		t.Errorf("the log does not name the flag that has no effect:\n%s", n[2].LogTail())
	}
}

func TestEventsOfAMigration(t *testing.T) {
	n, c := startCluster(t, "listener")
	for _, each := range c {
		converse(t, each, "LISTEN "+onMigration+onKey+onGeneric+"=> 0")
	}
	move := "CLUSTER MIGRATESLOTS SLOTSRANGE 9000 9001 12182 12182 NODE " + n[0].ID + " => OK"
	const ranges = ":40:2:9000-12182"
	converse(t, c[1], "DEBUG SLOTMIGRATION PREVENT-PAUSE 1 => OK\n"+move)
	awaitJournal(t, c[2], "migration/0"+ranges)
	converse(t, c[1], "CLUSTER CANCELSLOTMIGRATIONS => OK")
	awaitJournal(t, c[1], "migration/1"+ranges+" migration/3"+ranges)
	awaitJournal(t, c[0], "migration/0"+ranges+" migration/2"+ranges)
	awaitJournal(t, c[2], "migration/2"+ranges)

	converse(t, c[1], "SET foo bar => OK\nDEBUG SLOTMIGRATION PREVENT-PAUSE 0 => OK\n"+move)
	awaitJournal(t, c[1], "migration/1"+ranges+" deleted:0:foo:len=3:exists=-?1 del:0:foo:len=0 migration/5"+ranges)
	awaitJournal(t, c[0], "migration/0"+ranges+" migration/4"+ranges)
	awaitJournal(t, c[2], "migration/0"+ranges+" migration/4"+ranges)
}
