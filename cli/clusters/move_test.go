package clusters_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"valkey/testenv"
)

func startPrimaries(t *testing.T, count int, args ...string) testenv.Cluster {
	t.Helper()
	return testenv.StartCluster(t, count, slices.Repeat([]testenv.Program{testenv.Ours}, count), args...)
}

// TestFixComparesDuplicates leaves copies of keys on both ends of an open slot, as an interrupted MIGRATE does.
func TestFixComparesDuplicates(t *testing.T) {
	t.Parallel()
	c := startPrimaries(t, 2)
	source, target := c[0], c[1]
	onTarget := func(command ...any) any { return target.Client(t).Pipeline([]any{"ASKING"}, command)[1] }
	source.Do(t, "SADD", "{06S}set", "a", "b")
	source.Do(t, "HSET", "{06S}hash", "a", 1, "b", 2)
	source.Do(t, "MSET", "{06S}differs", "new", "{06S}alone", 1)
	target.Order(t, "SETSLOT", 0, "IMPORTING", source.ID)
	source.Order(t, "SETSLOT", 0, "MIGRATING", target.ID)
	onTarget("SADD", "{06S}set", "b", "a")
	onTarget("HSET", "{06S}hash", "b", 2, "a", 1)
	onTarget("SET", "{06S}differs", "old")

	_, err := manage(t, "fix "+source.Addr)
	if err == nil || !strings.Contains(err.Error(), `: "{06S}differs"`+"\n") || onTarget("GET", "{06S}differs") != "old" {
		t.Errorf("different copies: %v", err)
	}
	onTarget("SET", "{06S}differs", "new")
	if text, err := manage(t, "fix "+source.Addr); err != nil || target.Do(t, "DBSIZE") != int64(4) {
		t.Errorf("equal copies: %v\n%s", err, text)
	}
}

// TestShrinkingGoesOnWhileAnEmptiedNodeLoads checks that slot moves continue while each emptied primary becomes a
// replica and spends seconds loading.
func TestShrinkingGoesOnWhileAnEmptiedNodeLoads(t *testing.T) {
	t.Parallel()
	for _, how := range []string{"", " --cluster-use-atomic-slot-migration"} {
		c := startPrimaries(t, 1, "--key-load-delay", "1000", "--loading-process-events-interval-bytes", "1024")
		keeper := c[0]
		keeper.Do(t, "DEBUG", "POPULATE", 2000, "key", 100)
		weights := ""
		for range 2 {
			n := testenv.Ours.StartNode(t, "--key-load-delay", "1000", "--loading-process-events-interval-bytes", "1024")
			n.Meet(t, keeper)
			c, weights = append(c, n), weights+" "+n.ID+"=0"
			c.Settle(t)
			if text, err := manage(t, fmt.Sprintf("reshard %s --cluster-from %s --cluster-to %s --cluster-slots 2",
				keeper.Addr, keeper.ID, n.ID)); err != nil {
				t.Fatalf("%v\n%s", err, text)
			}
		}
		c.Settle(t)
		text, err := manage(t, "rebalance "+keeper.Addr+" --cluster-weight"+weights+how)
		if slots := keeper.Members(t)[keeper.ID].Slots; err != nil || slots != "0-16383" {
			t.Errorf("rebalance%s leaves the slots %s: %v\n%s", how, slots, err, text)
		}
		if text, err := manage(t, "del-node "+keeper.Addr+" "+c[2].ID); err != nil {
			t.Errorf("%v\n%s", err, text)
		}
	}
}

// TestAnAddedNodeIsReady runs each command right after the previous one, without waiting for the cluster to settle.
func TestAnAddedNodeIsReady(t *testing.T) {
	t.Parallel()
	c := startPrimaries(t, 2)
	primary, replica := testenv.Ours.StartNode(t), testenv.Ours.StartNode(t)
	for _, line := range []string{
		"add-node " + primary.Addr + " " + c[0].Addr,
		"rebalance " + c[1].Addr + " --cluster-use-empty-primaries --cluster-use-atomic-slot-migration",
		"add-node " + replica.Addr + " " + c[1].Addr + " --cluster-replica --cluster-primary-id " + primary.ID,
	} {
		if text, err := manage(t, line); err != nil {
			t.Fatalf("%s: %v\n%s", line, err, text)
		}
	}
	if state := fmt.Sprint(replica.Do(t, "ROLE")); !strings.Contains(state, "connected") {
		t.Errorf("the new replica is %s", state)
	}
	for _, n := range append(c, primary) {
		if members := n.Members(t); members[primary.ID].Slots == "" || members[replica.ID].Primary != primary.ID {
			t.Errorf("%s sees %v", n.Addr, members)
		}
	}
}

// TestAReplicaIsGivenUpOnOnce moves slots from two sources to a primary whose replica does not report its sync state.
// The tool must warn about that replica only once, not once for each source.
func TestAReplicaIsGivenUpOnOnce(t *testing.T) {
	t.Parallel()
	c := testenv.StartCluster(t, 3, slices.Repeat([]testenv.Program{testenv.Ours}, 4))
	target, replica := c[0], c[3]
	text, err := manageWhile(t, "reshard "+target.Addr+" --cluster-from all --cluster-slots 4 --cluster-to "+target.ID,
		"Resharding plan", func() { replica.Do(t, "ACL", "SETUSER", "default", "-info") })
	moves, warnings := strings.Count(text, "Moving 2 slots"), strings.Count(text, "has not got its primary's data")
	if err != nil || moves != 2 || warnings != 1 {
		t.Errorf("%v\n%s", err, text)
	}
}
