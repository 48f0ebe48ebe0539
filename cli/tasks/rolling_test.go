package tasks

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"valkey/cli/client"
	"valkey/cli/remote"
	"valkey/cli/sentinels"
)

// fakeCluster plays shards of three servers, and a sentinel. As the task's output, it learns which machine restarts.
type fakeCluster struct {
	t        *testing.T
	sentinel *remote.Node

	mu sync.Mutex
	// shards has the servers of each shard, the primary first.
	shards    [][]*remote.Node
	requests  int
	restarted []string
	// broken loses its link to the primary at the first restart. The sentinel shows that only if isNoticed is set.
	broken    *remote.Node
	isNoticed bool
	// unwritable lists the servers that refuse writes.
	unwritable []*remote.Node
}

func newFakeCluster(t *testing.T, shards, machines int) *fakeCluster {
	t.Helper()
	c := &fakeCluster{t: t, shards: make([][]*remote.Node, shards)}
	c.mu.Lock()
	defer c.mu.Unlock()
	start := func(host string, answer func(*remote.Node, []string) string) (n *remote.Node) {
		return fakeNodeAt(t, host, "server", func(command string) string {
			c.mu.Lock()
			defer c.mu.Unlock()
			c.requests++
			return answer(n, strings.Fields(command))
		})
	}
	for i := range 3 * shards {
		n := start(fmt.Sprint("127.0.0.", 1+i%machines), func(n *remote.Node, words []string) string {
			return c.asServer(c.shards[i/3], n, strings.Join(words, " "))
		})
		c.shards[i/3] = append(c.shards[i/3], n)
	}
	c.sentinel = start("127.0.0.1", c.asSentinel)
	return c
}

func promote(servers []*remote.Node, i int) string {
	servers[0], servers[i] = servers[i], servers[0]
	return "+OK\r\n"
}

func (c *fakeCluster) isBroken(n *remote.Node) bool { return n == c.broken && len(c.restarted) > 0 }

func (c *fakeCluster) asServer(shard []*remote.Node, n *remote.Node, command string) string {
	if strings.HasPrefix(command, "SET ") && slices.Contains(c.unwritable, n) {
		return "-MISCONF the disk is full\r\n"
	}
	var text strings.Builder
	switch command {
	case "INFO":
		fmt.Fprintf(&text, "shard_known_shards:%d\r\nrun_id:%d\r\n", len(c.shards), len(c.restarted))
		if n == shard[0] {
			text.WriteString("role:master\r\n")
		} else if !c.isBroken(n) {
			text.WriteString("master_link_status:up\r\n")
		}
	case "CLUSTER INFO":
		text.WriteString("cluster_state:ok\r\n")
	case "CLUSTER FAILOVER":
		return promote(shard, slices.Index(shard, n))
	case "CLUSTER NODES":
		for i, servers := range c.shards {
			primary := servers[0].Target.Address()
			fmt.Fprintf(&text, "%s %[1]s master - 0 0 1 connected %d-%d\n", primary, i*1000, i*1000+999)
			for _, replica := range servers[1:] {
				fmt.Fprintf(&text, "%s %[1]s slave %s 0 0 1 connected\n", replica.Target.Address(), primary)
			}
		}
	}
	return bulk(text.String())
}

func rowOf(n *remote.Node, fields ...string) string {
	return array(append(fields, "ip", n.Target.Host, "port", strconv.Itoa(n.Target.Port))...)
}

func (c *fakeCluster) record(shard int) string {
	obstacle := ""
	if c.isNoticed && slices.ContainsFunc(c.shards[shard], c.isBroken) {
		obstacle = "a replica is missing"
	}
	return rowOf(c.shards[shard][0], "name", strconv.Itoa(shard), "flags", "master", "failover-obstacle", obstacle)
}

func (c *fakeCluster) asSentinel(_ *remote.Node, words []string) string {
	words = slices.DeleteFunc(words, func(word string) bool { return word == "SENTINEL" || word == "LOCAL" })
	shard, _ := strconv.Atoi(words[min(1, len(words)-1)])
	switch servers := c.shards[shard]; words[0] {
	case "INFO":
		return bulk("valkey_version:9.1.0")
	case "COMMAND":
		return array(array("known"))
	case "QUORUM":
		return array("in-contact", "yes")
	case "MASTERS":
		var records []string
		for i := range c.shards {
			records = append(records, c.record(i))
		}
		return array(records...)
	case "MASTER":
		return c.record(shard)
	case "REPLICAS":
		return array(rowOf(servers[1]), rowOf(servers[2]))
	case "FAILOVER":
		isTarget := func(n *remote.Node) bool { return slices.Contains(words, n.Target.Host) }
		return promote(servers, max(slices.IndexFunc(servers, isTarget), 1))
	}
	return array()
}

func (c *fakeCluster) Write(line []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if host, found := strings.CutPrefix(strings.TrimSpace(string(line)), "restart "); found {
		for i, servers := range c.shards {
			at := slices.IndexFunc(servers, func(n *remote.Node) bool { return n.Target.Host == host })
			if at == 0 || (at > 0 || host == c.sentinel.Target.Host) && slices.ContainsFunc(servers, c.isBroken) {
				c.t.Errorf("shard %d cannot spare %s", i, host)
			}
		}
		c.restarted = append(c.restarted, host)
	}
	return len(line), nil
}

func (c *fakeCluster) roll(onBus bool, opts settings) error {
	shell, planTask := Shell{Out: c, Target: client.Local()}, fromSeed(planRolling)
	if !onBus {
		group, err := sentinels.New(c.sentinel.Target.Address(), "", "", client.Local())
		must(c.t, err)
		shell.Group, planTask = group, planRolling
	}
	opts.command = "echo restart {host}"
	r := newRunner(shell, opts)
	defer r.close()
	p, err := planTask(c.t.Context(), r, []string{c.shards[0][0].Target.Address()})
	defer r.lease.release(nil)
	must(c.t, err)
	return r.execute(c.t.Context(), p)
}

func TestRollingGrowsLinearly(t *testing.T) {
	for _, c := range []struct{ onBus, shared bool }{{false, false}, {false, true}, {true, false}, {true, true}} {
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			t.Parallel()
			perShard := func(shards int) int {
				machines := 3 * shards
				if c.shared {
					machines = 3
				}
				cluster := newFakeCluster(t, shards, machines)
				home := cluster.shards[1][0]
				must(t, cluster.roll(c.onBus, settings{timeout: timeoutDefault}))
				cluster.mu.Lock()
				defer cluster.mu.Unlock()
				if len(cluster.restarted) != machines || cluster.shards[1][0] != home {
					t.Errorf("after restarts of %v, a primary is %s", cluster.restarted, cluster.shards[1][0])
				}
				t.Logf("%d shards take %d requests", shards, cluster.requests)
				return cluster.requests / shards
			}
			if few, many := perShard(2), perShard(8); many > few+few/2 {
				t.Errorf("a shard takes %d requests among 2, and %d among 8", few, many)
			}
		})
	}
}

func TestRollingStopsForAShardThatBreaksMeanwhile(t *testing.T) {
	for name, c := range map[string]struct {
		onBus, isNoticed bool
		skip             string
		restarts         int
	}{
		"at once, if the sentinel has noticed": {false, true, "", 1},
		"before a machine of that shard":       {false, false, "", 4},
		"before a machine with a sentinel":     {false, false, "127.0.0.8,127.0.0.9", 4},
		"on the bus":                           {true, false, "", 4},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cluster := newFakeCluster(t, 3, 9)
			cluster.mu.Lock()
			cluster.broken, cluster.isNoticed = cluster.shards[2][2], c.isNoticed
			cluster.mu.Unlock()
			err := cluster.roll(c.onBus, settings{timeout: 2 * time.Second, skip: c.skip})
			if !errors.Is(err, errUnlinked) || len(cluster.restarted) != c.restarts {
				t.Errorf("after restarts of %v: %v", cluster.restarted, err)
			}
		})
	}
}

func TestRollingHandsBackFromAPrimaryThatTakesNoWrites(t *testing.T) {
	for _, onBus := range []bool{false, true} {
		cluster := newFakeCluster(t, 2, 3)
		cluster.mu.Lock()
		home := cluster.shards[1][0]
		cluster.unwritable = slices.Clone(cluster.shards[1][1:])
		cluster.mu.Unlock()
		err := cluster.roll(onBus, settings{timeout: timeoutDefault})
		cluster.mu.Lock()
		if !errors.Is(err, errStalled) || cluster.shards[1][0] != home || len(cluster.restarted) != 2 {
			t.Errorf("after restarts of %v, the primary is %s: %v", cluster.restarted, cluster.shards[1][0], err)
		}
		cluster.mu.Unlock()
	}
}
