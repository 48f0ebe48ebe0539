//go:build compat

package interop

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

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
	testenv.Holds(t, fmt.Sprintf("%s serves %s", n.Addr, key), value, func() any { return n.Do(t, "GET", key) })
}

func setNodeTimeout(t *testing.T, c testenv.Cluster, d time.Duration) {
	t.Helper()
	for _, n := range c {
		if v := n.Do(t, "CONFIG", "SET", "cluster-node-timeout", d.Milliseconds()); v != testenv.Simple("OK") {
			t.Fatalf("CONFIG SET on %s: %v", n.Addr, v)
		}
	}
}

// TestMixedClusterFailsOver makes each program take over from the other and from itself: after a crash, and then back
// by a manual failover. The two layouts give each program the majority of the voters once.
func TestMixedClusterFailsOver(t *testing.T) {
	for _, programs := range [][]testenv.Program{
		{ours, stock, ours, stock, ours, ours},
		{stock, ours, stock, ours, stock, stock},
	} {
		t.Run(fmt.Sprint(programs), func(t *testing.T) {
			t.Parallel()
			c := testenv.StartCluster(t, 3, programs)
			for i, key := range shardKeys {
				primary, replica := c[i], c[i+3]
				write(t, c, key, "before the crash")
				setNodeTimeout(t, c, 3*time.Second)
				primary.Kill()
				awaitValue(t, replica, key, "before the crash")
				primary.Restart(t, programs[i])
				c.Settle(t)
				setNodeTimeout(t, c, deadline)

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

// TestClusterChangesServerNodeByNode restarts every node as the other program, from its own files, and back. No role
// changes, since each is back within the timeout.
func TestClusterChangesServerNodeByNode(t *testing.T) {
	t.Parallel()
	c := testenv.StartCluster(t, 3, slices.Repeat([]testenv.Program{stock}, 6), "--save", "3600 1")
	for _, key := range shardKeys {
		write(t, c, key, "kept")
	}
	for _, program := range []testenv.Program{ours, stock} {
		for _, n := range slices.Backward(c) {
			n.Stop(t)
			n.Restart(t, program)
			c.Settle(t)
		}
		for i, key := range shardKeys {
			awaitValue(t, c[i], key, "kept")
		}
	}
	for _, n := range c {
		if log := n.Log(); strings.Contains(log, "Received unknown") || strings.Contains(log, "Received invalid") {
			t.Errorf("Valkey at %s has not understood a packet", n.Addr)
		}
	}
}

// TestMixedBusWithTLS also sends Pub/Sub messages between the programs, and sets a priority that Valkey 9.1 must not
// see.
func TestMixedBusWithTLS(t *testing.T) {
	t.Parallel()
	a, err := testenv.NewAuthority(t.TempDir())
	if err == nil {
		_, err = a.Issue("node", testenv.Identity{})
	}
	if err != nil {
		t.Fatal(err)
	}
	c := testenv.StartCluster(t, 2, []testenv.Program{ours, stock, stock, ours}, "--tls-cluster", "yes",
		"--tls-cert-file", a.CertFile("node"), "--tls-key-file", a.KeyFile("node"), "--tls-ca-cert-file", a.CAFile())
	c[3].Do(t, "CONFIG", "SET", "cluster-replica-priority", 5)
	for i, channel := range []string{"b", "a"} {
		primary := c[i]
		listener := c[i+2].Client(t)
		other := c[1-i]
		if v := other.Do(t, "GET", channel); !strings.HasSuffix(fmt.Sprint(v), " "+primary.Addr) {
			t.Errorf("GET %s on the other primary: %v", channel, v)
		}
		for _, kind := range []string{"", "S"} {
			listener.Do(kind+"SUBSCRIBE", channel)
			primary.Do(t, kind+"PUBLISH", channel, "hello")
			if v, err := listener.Read(); !strings.HasSuffix(fmt.Sprint(v), "message "+channel+" hello]") {
				t.Errorf("%sPUBLISH on %s: %v, %v", kind, primary.Addr, v, err)
			}
		}
	}
	if strings.Contains(c[1].Log(), "Received unknown") {
		t.Error("Valkey has not understood a packet")
	}
}

// TestTwoClustersMeet sends CLUSTER MEET between two separate clusters, in both directions. If they merged, each would
// delete the other's keys.
func TestTwoClustersMeet(t *testing.T) {
	for _, programs := range [][2]testenv.Program{{ours, ours}, {ours, stock}, {stock, ours}} {
		t.Run(fmt.Sprint(programs), func(t *testing.T) {
			t.Parallel()
			var clusters [2]testenv.Cluster
			for i, p := range programs {
				clusters[i] = testenv.StartCluster(t, 2, []testenv.Program{p, p})
				for j, key := range []string{"b", "a"} {
					clusters[i][j].Do(t, "SET", key, i)
				}
			}
			clusters[0][0].Meet(t, clusters[1][1])
			testenv.Eventually(t, deadline, "a node of ours names the cause", func() bool {
				return strings.Contains(clusters[0][0].Log()+clusters[1][1].Log(), "belongs to another cluster")
			})
			pings := func() (n int) {
				_, count, _ := strings.Cut(fmt.Sprint(clusters[1][0].Do(t, "CLUSTER", "INFO")), "messages_pong_received:")
				_, _ = fmt.Sscan(count, &n)
				return n
			}
			before := pings()
			testenv.Eventually(t, deadline, "gossip has had time to spread", func() bool { return pings() > before+10 })
			for i, c := range clusters {
				for j, key := range []string{"b", "a"} {
					if v := c[j].Do(t, "GET", key); v != fmt.Sprint(i) {
						testenv.Lost(t, "GET %s in cluster %d: %v", key, i, v)
					}
				}
			}
		})
	}
}

func TestACloneDoesNotTakeItsOriginalsPlace(t *testing.T) {
	for _, program := range []testenv.Program{ours, stock} {
		t.Run(program.String(), func(t *testing.T) {
			t.Parallel()
			c := testenv.StartCluster(t, 2, []testenv.Program{program, ours})
			c[0].Order(t, "SAVECONFIG")
			file := filepath.Join(t.TempDir(), "nodes.conf")
			copyFile(t, filepath.Join(c[0].Dir, "nodes.conf"), file)
			program.StartNode(t, "--cluster-config-file", file, "--cluster-node-timeout", "2000")
			testenv.Eventually(t, deadline, "the other node names the cause", func() bool {
				return strings.Contains(c[1].Log(), "was started from a copy")
			})
			if v := c[1].Do(t, "GET", "b"); !strings.HasSuffix(fmt.Sprint(v), " "+c[0].Addr) {
				t.Errorf("GET: %v", v)
			}
		})
	}
}

// TestClusterTools uses each program's valkey-cli to build, fix and shrink a mixed cluster.
func TestClusterTools(t *testing.T) {
	for _, tool := range []testenv.Program{ours, stock} {
		t.Run(tool.String(), func(t *testing.T) {
			t.Parallel()
			cli := func(succeeds bool, args ...string) {
				t.Helper()
				cmd := exec.CommandContext(t.Context(), tool.Tool(t, "valkey-cli"), append([]string{"--cluster"}, args...)...)
				if out, err := cmd.CombinedOutput(); (err == nil) != succeeds {
					t.Fatalf("valkey-cli --cluster %v: %v\n%s", args, err, out)
				}
			}
			var c testenv.Cluster
			for _, p := range []testenv.Program{ours, stock, ours, stock, ours, stock} {
				c = append(c, p.StartNode(t))
			}
			cli(true, slices.Concat([]string{"create"}, c.Addrs(), []string{"--cluster-replicas", "1", "--cluster-yes"})...)
			c.Settle(t)
			cli(true, "check", c[0].Addr)

			for i, key := range shardKeys[:2] { // Leave a slot open (half migrated) between the programs, in each direction.
				write(t, c, key, "moved")
				source := c[i]
				target := c[1-i]
				slot := c[i].Do(t, "CLUSTER", "KEYSLOT", key)
				target.Order(t, "SETSLOT", slot, "IMPORTING", source.ID)
				source.Order(t, "SETSLOT", slot, "MIGRATING", target.ID)
				cli(false, "check", c[0].Addr)
				cli(true, "fix", c[0].Addr, "--cluster-yes")
				awaitValue(t, target, key, "moved")
				c.Settle(t)
			}

			for i, p := range []testenv.Program{ours, stock} {
				added, primary := p.StartNode(t), c[1-i]
				cli(true, "add-node", added.Addr, c[i].Addr, "--cluster-replica", "--cluster-primary-id", primary.ID)
				append(slices.Clone(c), added).Settle(t)
				if m := c[2].Members(t)[added.ID]; m.Primary != primary.ID {
					t.Fatalf("the added node is %v", m)
				}
				cli(true, "del-node", c[i].Addr, added.ID)
				for _, n := range c {
					if _, known := n.Members(t)[added.ID]; known {
						t.Errorf("%s still knows the deleted node", n.Addr)
					}
				}
			}
			cli(true, "check", c[1].Addr)
		})
	}
}
