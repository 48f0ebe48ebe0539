package clusters_test

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"

	"valkey/testenv"
)

func startPrimaries(t *testing.T, count int, args ...string) testenv.Cluster {
	t.Helper()
	return testenv.StartCluster(t, count, slices.Repeat([]testenv.Program{testenv.Ours}, count), args...)
}

// TestFixComparesDuplicates leaves keys on both ends of an open slot, as a MIGRATE that was cut off does.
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

// TestShrinkingGoesOnWhileAnEmptiedNodeLoads has each emptied primary become a replica that loads for seconds.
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

// TestImportFromIPv6 writes the source's address in the form of IPv6, which needs no such interface if it is mapped.
func TestImportFromIPv6(t *testing.T) {
	t.Parallel()
	node, source := startPrimaries(t, 1)[0], testenv.Start(t)
	_, port, _ := net.SplitHostPort(source.Addr)
	for i, host := range []string{"::ffff:127.0.0.1", "[::ffff:127.0.0.1]"} {
		source.Client(t).Do("SET", i, "x")
		text, err := manage(t, "import "+node.Addr+" --cluster-from "+host+":"+port)
		if err != nil || node.Do(t, "GET", i) != "x" {
			t.Errorf("%s: %v\n%s", host, err, text)
		}
	}
}
