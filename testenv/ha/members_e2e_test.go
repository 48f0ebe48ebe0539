//go:build e2e

package ha_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"valkey/testenv"
	"valkey/testenv/ha"
)

// startRecordedCluster starts a cluster with lowKey and highKey, and waits until the sentinels' log has all servers.
func startRecordedCluster(t *testing.T, shards int) (*operator, *ha.StrictCluster) {
	t.Helper()
	c := ha.StartStrictCluster(t, ha.Options{}, shards)
	op := &operator{Fleet: c.Shards[0], t: t, cli: testenv.Ours.Tool(t, "valkey-cli")}
	op.ask(c.Shards[0].Settle(t), "SET", lowKey, "old")
	op.ask(c.Shards[shards-1].Settle(t), "SET", highKey, "old")
	for _, f := range c.Shards {
		for _, n := range f.Servers {
			op.awaitReply(f.Sentinels[0], op.ask(n, "CLUSTER", "MYID")+"@"+n.Addr, "SENTINEL", "HISTORY", f.Name())
		}
	}
	return op, c
}

func (op *operator) awaitReply(n *ha.Node, want string, args ...any) {
	op.t.Helper()
	testenv.Eventually(op.t, testenv.Patience, n.Name+" replying "+want, func() bool {
		return strings.Contains(replyOf(n, args...), want)
	})
}

// loseDisks kills the servers of f, and leaves them only their configuration files and logs.
func (op *operator) loseDisks(f *ha.Fleet) {
	op.t.Helper()
	op.check(f.Kill(syscall.SIGKILL, f.Servers...))
	for _, n := range f.Servers {
		files, err := filepath.Glob(op.file(n, "*"))
		op.check(err)
		for _, name := range files {
			if name != op.file(n, "node.conf") && name != f.Log(n) {
				op.check(os.RemoveAll(name))
			}
		}
	}
}

// TestEmptiedShardNeverStandsAlone restarts the sentinels too, so that only their log knows the shard.
func TestEmptiedShardNeverStandsAlone(t *testing.T) {
	t.Parallel()
	op, c := startRecordedCluster(t, 2)
	emptied := c.Shards[1]
	op.loseDisks(emptied)
	op.check(op.Kill(syscall.SIGKILL, op.Sentinels...))
	op.check(op.Start(op.Sentinels...))
	op.check(emptied.Start(emptied.Servers...))
	testenv.Eventually(t, testenv.Patience, "a redirection by every emptied server", func() bool {
		redirects := 0
		for _, n := range emptied.Servers {
			switch got := replyOf(n, "SET", lowKey, "stranded"); {
			case got == "OK":
				testenv.Lost(t, "%s has taken a key of another shard", n.Name)
			case strings.HasPrefix(got, "MOVED"):
				redirects++
			}
		}
		return redirects == len(emptied.Servers)
	})
	op.fails("no shard owns 8192 slots", "rebalance")
	op.succeeds("rebalance", "--yes")
	c.Settle(t)
	wantReply(t, emptied.Settle(t), "OK", "SET", highKey, "new", "NX")
	wantReply(t, op.Settle(t), "old", "GET", lowKey)
}

func TestEmptiedSoleShardServesAgain(t *testing.T) {
	t.Parallel()
	op, c := startRecordedCluster(t, 1)
	op.awaitReply(op.Sentinels[0], " sole ", "SENTINEL", "HISTORY", ha.Name)
	id := op.ask(op.Servers[0], "CLUSTER", "MYSHARDID")
	op.loseDisks(op.Fleet)
	op.check(op.Start(op.Servers...))
	c.Settle(t)
	wantReply(t, op.Settle(t), id, "CLUSTER", "MYSHARDID")
	wantReply(t, op.Settle(t), "OK", "SET", lowKey, "new", "NX")
}

func TestCopiedNodeGetsItsOwnID(t *testing.T) {
	t.Parallel()
	op, c := startRecordedCluster(t, 1)
	original, clone := op.Servers[1], op.Servers[2]
	id := op.ask(original, "CLUSTER", "MYID")
	op.check(op.Kill(syscall.SIGKILL, clone))
	op.check(os.WriteFile(op.file(clone, "nodes.conf"), []byte(op.read(op.file(original, "nodes.conf"))), 0o600))
	op.check(op.Start(clone))
	testenv.Eventually(t, testenv.Patience, "a new ID that the original knows", func() bool {
		renewed := replyOf(clone, "CLUSTER", "MYID")
		return renewed != id && strings.Contains(replyOf(original, "CLUSTER", "NODES"), renewed+" "+clone.Addr)
	})
	wantReply(t, original, id, "CLUSTER", "MYID")
	c.Settle(t)
}

// TestShardsExchangeAddresses lets each server return with the disk of its counterpart in the other shard.
func TestShardsExchangeAddresses(t *testing.T) {
	t.Parallel()
	op, c := startRecordedCluster(t, 2)
	first, second := c.Shards[0], c.Shards[1]
	for _, f := range c.Shards {
		op.check(f.Kill(syscall.SIGKILL, f.Servers...))
	}
	for i, a := range first.Servers {
		for _, name := range []string{"appendonlydir", "nodes.conf"} {
			here, there := op.file(a, name), op.file(second.Servers[i], name)
			op.check(errors.Join(os.Rename(here, here+"~"), os.Rename(there, here), os.Rename(here+"~", there)))
		}
	}
	first.Servers, second.Servers = second.Servers, first.Servers
	for _, f := range c.Shards {
		op.check(f.Start(f.Servers...))
	}
	c.Settle(t)
	wantReply(t, first.Settle(t), "old", "GET", lowKey)
	wantReply(t, second.Settle(t), "old", "GET", highKey)

	stray := first.Servers[slices.IndexFunc(first.Servers, func(n *ha.Node) bool { return n != first.Settle(t) })]
	other := second.Settle(t)
	op.check(op.Kill(syscall.SIGKILL, op.Sentinels...))
	op.ask(stray, "REPLICAOF", "127.0.0.1", other.Port())
	testenv.Eventually(t, testenv.Patience, "the refusal of the other shard's data", func() bool {
		return strings.Contains(op.read(first.Log(stray)), "its primary belongs to the shard")
	})
	// The stray may have been a primary moments ago, and then serves only clients that ask for a replica.
	reader := testenv.Connect(t, stray.Addr)
	reader.Do("READONLY")
	if keys, want := reader.Do("KEYS", "*"), "["+lowKey+"]"; fmt.Sprint(keys) != want {
		testenv.Mismatch(t, "the keys of "+stray.Name, keys, want)
	}
}

func TestShardIsForgottenAndThenDies(t *testing.T) {
	t.Parallel()
	op, c := startRecordedCluster(t, 2)
	second := c.Shards[1]
	for _, s := range op.Sentinels {
		op.ask(s, "SENTINEL", "REMOVE", second.Name())
	}
	op.fails("no shard of these sentinels owns", "check")
	op.fails("still has a link", "shard", "remove", second.Name(), "--dead", "--yes")
	op.succeeds("shard", "add", second.Name(), second.Servers[2].Addr, second.Servers[1].Addr, second.Servers[0].Addr)
	c.Settle(t)
	wantReply(t, second.Settle(t), "old", "GET", highKey)
	op.succeeds("backup", "all.rdb")
	op.ask(op.Settle(t), "MSET", lowKey, "new", "{"+lowKey+"}2", "new")
	op.fails("is not dead", "shard", "remove", second.Name(), "--dead", "--yes")

	op.check(second.Kill(syscall.SIGKILL, second.Servers...))
	op.fails("--dead gives up the keys of 8192 slots", "shard", "remove", second.Name(), "--yes")
	op.fails("add --yes", "shard", "remove", second.Name(), "--dead")
	op.prints("--slots 8192-16383", "shard", "remove", second.Name(), "--dead", "--yes")
	c.Shards = c.Shards[:1]
	c.Settle(t)
	wantReply(t, op.Settle(t), "OK", "SET", highKey, "new", "NX")
	op.succeeds("restore", "all.rdb", "--slots", "8192-16383", "--delete-extra", "--yes")
	wantReply(t, op.Settle(t), "old", "GET", highKey)
	wantReply(t, op.Settle(t), "[new new]", "MGET", lowKey, "{"+lowKey+"}2")
	for _, n := range op.Servers {
		wantReply(t, n, "cluster_known_nodes:3", "CLUSTER", "INFO")
	}
}

// TestServersThatAreAddedServeNoKey also removes their shard once it is dead, which costs no keys.
func TestServersThatAreAddedServeNoKey(t *testing.T) {
	t.Parallel()
	op, c := startRecordedCluster(t, 1)
	spare := c.StartSpare(t, "two")
	add := append([]string{"shard", "add", "--yes", "two"}, ha.Cluster(spare.Servers).Addrs()...)
	op.ask(op.Settle(t), "FUNCTION", "LOAD", "#!lua name=shop\nredis.register_function('f', function() end)")
	op.stoppedAt("[2/", syscall.SIGKILL, add...)
	for _, s := range op.Sentinels { // The killed task may have told some already.
		replyOf(s, "SENTINEL", "MONITOR", "two", "127.0.0.1", spare.Servers[0].Port(), 2)
	}
	testenv.Eventually(t, testenv.Patience, "a redirection", func() bool {
		got := replyOf(spare.Servers[0], "SET", lowKey, "stranded")
		if got == "OK" {
			testenv.Lost(t, "a server that is being added has taken a key")
		}
		return strings.HasPrefix(got, "MOVED")
	})
	op.succeeds(add...)
	wantReply(t, spare.Settle(t), "shop", "FUNCTION", "LIST")

	op.check(spare.Kill(syscall.SIGKILL, spare.Servers...))
	op.succeeds("shard", "remove", "two")
	wantReply(t, op.Sentinels[0], "No such master", "SENTINEL", "MASTER", "two")
	wantReply(t, op.Servers[0], "cluster_known_nodes:3", "CLUSTER", "INFO")
}

func TestCheckFollowsSlotsAsClient(t *testing.T) {
	t.Parallel()
	op, c := startRecordedCluster(t, 2)
	testenv.Eventually(t, testenv.Patience, "a check that passes", func() bool {
		out, err := op.command("check").CombinedOutput()
		return err == nil && strings.Contains(string(out), "reach every slot from each of the 6 servers")
	})
	misleading := c.Shards[1].Servers[2]
	op.ask(misleading, "CONFIG", "SET", "cluster-announce-client-ipv4", "127.255.0.1")
	op.prints("Not tried for cluster clients: the address that server "+misleading.Addr+" announces", "check")
	op.ask(misleading, "CONFIG", "SET", "cluster-announce-client-ipv4", "")
	op.ask(misleading, "CONFIG", "SET", "cluster-announce-client-port", op.Servers[0].Port())
	op.fails("are sent to server "+op.Servers[0].Addr+", which is not server "+misleading.Addr, "check")
}

// TestMovedReplicaIsMetByItsPrimary gives a node other ports while no sentinel could introduce it.
func TestMovedReplicaIsMetByItsPrimary(t *testing.T) {
	t.Parallel()
	op, c := startRecordedCluster(t, 2)
	other := c.Shards[1].Settle(t)
	moved, gone := op.Servers[1], op.Servers[2]
	id := op.ask(gone, "CLUSTER", "MYID")
	op.ask(gone, "CLUSTER", "SAVECONFIG")
	op.check(op.Kill(syscall.SIGKILL, op.Sentinels...))
	op.check(op.Kill(syscall.SIGKILL, moved, gone))
	op.check(os.Rename(op.file(gone, "nodes.conf"), op.file(moved, "nodes.conf")))
	op.check(op.Configure(moved, fmt.Sprint("cluster-port ", testenv.Port(t))))
	op.check(op.Start(moved))
	op.awaitReply(other, id+" "+moved.Addr, "CLUSTER", "NODES")
	op.awaitReply(moved, other.Addr, "GET", highKey)
}
