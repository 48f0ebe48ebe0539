//go:build e2e

package e2e

import (
	"slices"
	"strings"
	"testing"

	"valkey/testenv"
)

// firstShardKey lies in the slots of the first of three primaries.
const firstShardKey = "b"

// startReplicatedShard runs three primaries and a replica of the first, which has firstShardKey.
func startReplicatedShard(t *testing.T, args ...string) (c testenv.Cluster, primary, replica *testenv.Node) {
	t.Helper()
	c = testenv.StartCluster(t, 3, slices.Repeat([]testenv.Program{testenv.Ours}, 4), args...)
	setAndReplicate(t, c[0], "first")
	return c, c[0], c[3]
}

func setAndReplicate(t *testing.T, primary *testenv.Node, value string) {
	t.Helper()
	client := primary.Client(t)
	if set, waited := client.Do("SET", firstShardKey, value), client.Do("WAIT", 1, 0); waited != int64(1) {
		t.Fatalf("SET: %v, WAIT: %v", set, waited)
	}
}

func awaitServed(t *testing.T, n *testenv.Node, value string) {
	t.Helper()
	testenv.Holds(t, n.Addr+" serves the key", value, func() any { return n.Do(t, "GET", firstShardKey) })
}

// crashAndSee kills a primary, and reports whether its replica takes over or says that it waits for the node timeout.
func crashAndSee(t *testing.T, primary, replica *testenv.Node) (tookOver bool) {
	t.Helper()
	const waits = "waits for the node timeout"
	before := strings.Count(replica.Log(), waits)
	primary.Kill()
	testenv.Eventually(t, deadline, "the replica decides", func() bool {
		tookOver = replica.Members(t)[replica.ID].Primary == "-"
		return tookOver || strings.Count(replica.Log(), waits) > before
	})
	return tookOver
}

// TestAReplicaInSyncReplacesACrashedPrimary checks that the replica takes over without waiting for the node timeout. A
// replica that was starved of CPU does have to wait, so the test then retries.
func TestAReplicaInSyncReplacesACrashedPrimary(t *testing.T) {
	t.Parallel()
	c, primary, replica := startReplicatedShard(t, "--appendonly", "yes")
	for tries := 1; !crashAndSee(t, primary, replica); tries++ {
		if tries == 5 {
			t.Fatal("the replica never takes over early")
		}
		primary.Restart(t, testenv.Ours)
		c.Settle(t)
	}
	awaitServed(t, replica, "first")
}

func TestAReplicaThatLacksWritesWaitsForItsPrimary(t *testing.T) {
	t.Parallel()
	_, primary, replica := startReplicatedShard(t, "--appendonly", "yes", "--appendfsync", "always")
	replica.Do(t, "CONFIG", "SET", "primaryauth", "wrong", "primaryuser", "nobody")
	primary.Do(t, "CLIENT", "KILL", "TYPE", "replica")
	primary.Do(t, "SET", firstShardKey, "second")
	if crashAndSee(t, primary, replica) {
		t.Fatal("the replica has taken over")
	}
	primary.Restart(t, testenv.Ours)
	awaitServed(t, primary, "second")
}

func TestAReplicaTakesOverFromARestartedPrimary(t *testing.T) {
	t.Parallel()
	for name, saves := range map[string]bool{"empty": false, "old": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c, primary, replica := startReplicatedShard(t, "--save", "")
			if saves {
				primary.Do(t, "SAVE")
			}
			setAndReplicate(t, primary, "second")
			primary.Stop(t)
			primary.Restart(t, testenv.Ours)
			awaitServed(t, replica, "second")
			c.Settle(t)
		})
	}
}

// TestTheBusAnswersDuringLongCommands pings the bus of a busy server from an unknown node.
func TestTheBusAnswersDuringLongCommands(t *testing.T) {
	t.Parallel()
	for refusal, command := range map[string][]any{
		"BUSY":    {"EVAL", "while true do end", 0},
		"LOADING": {"DEBUG", "RELOAD"},
	} {
		t.Run(refusal, func(t *testing.T) {
			t.Parallel()
			n := testenv.Ours.StartNode(t, "--busy-reply-threshold", "10", "--key-load-delay", "100000")
			n.Do(t, "DEBUG", "POPULATE", 10_000)
			busy, other := n.Client(t), n.Client(t)
			go busy.Call(command...) //nolint:errcheck // ends with the server
			refuses := func() bool { return isError(other.Do("PING"), refusal) }
			testenv.Eventually(t, deadline, "the server is busy", refuses)
			if !pingBus(t, dialBus(t, n)) || !refuses() {
				t.Error("the bus has not answered during the command")
			}
			n.Kill()
		})
	}
}
