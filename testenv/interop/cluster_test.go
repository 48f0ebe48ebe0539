//go:build compat

package interop

import (
	"fmt"
	"slices"
	"testing"

	"valkey/testenv"
)

const (
	ours  = testenv.Ours
	stock = testenv.Valkey
)

// shardKeys has a key of each of three equal shards.
var shardKeys = []string{"b", "c", "a"}

// write sets a key on its owner, and waits until a replica has it.
func write(t *testing.T, c testenv.Cluster, key, value string) {
	t.Helper()
	client := c.Owner(t, key).Client(t)
	if v := client.Do("SET", key, value); v != testenv.Simple("OK") {
		t.Fatalf("SET %s: %v", key, v)
	}
	if v := client.Do("WAIT", 1, deadline.Milliseconds()); v != int64(1) {
		t.Fatalf("WAIT after SET %s: %v", key, v)
	}
}

func awaitValue(t *testing.T, n *testenv.Node, key, value string) {
	t.Helper()
	testenv.Eventually(t, 3*deadline, fmt.Sprintf("%s serves %s", n.Addr, key), func() bool {
		return n.Do(t, "GET", key) == value
	})
}

// TestMixedClusterFailsOver has each program replace the other and itself: after a crash, and then back by hand. With
// both layouts, each program is once the majority of the voters.
func TestMixedClusterFailsOver(t *testing.T) {
	for _, programs := range [][]testenv.Program{
		{ours, stock, ours, stock, ours, ours},
		{stock, ours, stock, ours, stock, stock},
	} {
		t.Run(fmt.Sprint(programs), func(t *testing.T) {
			t.Parallel()
			c := testenv.StartCluster(t, 3, programs, "--cluster-node-timeout", "2000")
			for i, key := range shardKeys {
				primary, replica := c[i], c[i+3]
				write(t, c, key, "before the crash")
				primary.Kill()
				awaitValue(t, replica, key, "before the crash")
				primary.Restart(t, programs[i])
				c.Settle(t)

				write(t, c, key, "before the handover")
				primary.Order(t, "FAILOVER")
				awaitValue(t, primary, key, "before the handover")
				c.Settle(t)
				if m := c[0].Members(t)[replica.ID]; m.Primary != primary.ID || !slices.Contains(m.Flags, "slave") {
					t.Fatalf("after the handover the former primary is %v", m)
				}
			}
		})
	}
}
