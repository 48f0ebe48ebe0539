//go:build e2e

package ha_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"valkey/internal/slot"
	"valkey/testenv"
	"valkey/testenv/ha"
)

// lowKey is a key of the first of two shards, and lowSlot its slot. highKey is a key of the second.
const lowKey, highKey = "b", "a"

var lowSlot = slot.Range{First: slot.Of([]byte(lowKey)), Last: slot.Of([]byte(lowKey))}

// replyOf returns a server's reply or error as text.
func replyOf(n *ha.Node, args ...any) string {
	v, err := ha.Ask(n, testenv.Patience, args...)
	if err != nil {
		return err.Error()
	}
	return fmt.Sprint(v)
}

func wantReply(t *testing.T, n *ha.Node, want string, args ...any) {
	t.Helper()
	if got := replyOf(n, args...); !strings.Contains(got, want) {
		t.Errorf("%v on %s: got %q, want %q", args, n.Name, got, want)
	}
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// TestShardThatGoesBackServesNoSlotThatItHasGiven restores all of a shard's folders to their state before a slot moved
// away. The servers run with appendfsync no, so the move has to request its own fsyncs.
func TestShardThatGoesBackServesNoSlotThatItHasGiven(t *testing.T) {
	t.Parallel()
	c := ha.StartStrictCluster(t, ha.Options{Lines: "appendfsync no\n"}, 2)
	source, target := c.Shards[0], c.Shards[1]
	wantReply(t, source.Settle(t), "OK", "SET", lowKey, "old")
	saved := t.TempDir()
	for _, n := range source.Servers {
		// Disks from before the shards have met know nobody to ask, which is a stated limit.
		testenv.Eventually(t, testenv.Patience, n.Name+" having saved the other shard", func() bool {
			nodes, _ := os.ReadFile(filepath.Join(source.Dir, n.Name, "nodes.conf")) // It may not exist yet.
			return strings.Contains(string(nodes), target.Settle(t).Addr+"@")
		})
		noError(t, os.CopyFS(filepath.Join(saved, n.Name), os.DirFS(filepath.Join(source.Dir, n.Name))))
	}
	noError(t, c.Move(t.Context(), source, target, lowSlot))
	wantReply(t, target.Settle(t), "OK", "SET", lowKey, "new")

	dump := filepath.Join(saved, "dump.rdb")
	log := filepath.Join(source.Dir, source.Settle(t).Name, "appendonlydir")
	noError(t, source.Kill(syscall.SIGKILL, source.Servers...))
	check := exec.Command(filepath.Join(source.Options.Servers, "valkey-check-aof"), "--dump", dump, "--salvage", log)
	if out, err := check.CombinedOutput(); err != nil || !strings.Contains(string(out), " 0 keys") {
		t.Errorf("the dump of the source's log should have no keys: %v, %s", err, out)
	}
	if data, err := os.ReadFile(dump); !strings.Contains(string(data), "slot-map") {
		t.Errorf("that dump does not say that it is one shard's: %v", err)
	}
	for _, n := range source.Servers {
		folder := filepath.Join(source.Dir, n.Name)
		noError(t, os.RemoveAll(folder))
		noError(t, os.Rename(filepath.Join(saved, n.Name), folder))
	}
	noError(t, source.Start(source.Servers...))
	testenv.Eventually(t, testenv.Patience, "a redirection by every restored server", func() bool {
		redirects := 0
		for _, n := range source.Servers {
			switch got := replyOf(n, "GET", lowKey); {
			case got == "old":
				testenv.Lost(t, "%s serves a slot that it has given away", n.Name)
			case strings.HasSuffix(got, target.Settle(t).Addr):
				redirects++
			}
		}
		return redirects == len(source.Servers)
	})
	primary := source.Settle(t)
	wantReply(t, primary, "shard_superseded_slots:1", "INFO", "cluster")
	wantReply(t, primary, "0", "DBSIZE")
	if err := c.Move(t.Context(), target, source, lowSlot); err == nil || !strings.Contains(err.Error(), "FLUSHSLOT") {
		t.Errorf("a move onto superseded keys: %v", err)
	}
	wantReply(t, primary, "OK", "CLUSTER", "FLUSHSLOT", lowSlot.First)
	noError(t, c.Move(t.Context(), target, source, lowSlot))
	wantReply(t, primary, "new", "GET", lowKey)
}

func TestShardsAsClientsSeeThem(t *testing.T) {
	t.Parallel()
	c := ha.StartStrictCluster(t, ha.Options{Lines: "shutdown-on-sigterm failover\n"}, 2)
	primary := c.Shards[0].Settle(t)
	var subscribers []*testenv.Client
	for _, n := range c.Servers() {
		testenv.Eventually(t, testenv.Patience, "links with all nodes", func() bool {
			return strings.Count(replyOf(n, "CLUSTER", "LINKS"), "direction") == 2*(len(c.Servers())-1)
		})
		client, err := testenv.Dial(n.Addr)
		noError(t, err)
		t.Cleanup(client.Close)
		client.Do("SUBSCRIBE", "news")
		subscribers = append(subscribers, client)
	}
	for i, from := range append(c.Servers(), primary) {
		replyOf(from, "PUBLISH", "news", i)
		for _, s := range subscribers {
			if got, err := s.Read(); fmt.Sprint(got) != fmt.Sprintf("[message news %d]", i) {
				t.Fatalf("message %d from %s: got %v, %v", i, from.Name, got, err)
			}
		}
	}

	wantReply(t, primary, "SENTINEL FAILOVER", "CLUSTER", "FAILOVER")
	wantReply(t, primary, "rebalance", "CLUSTER", "SETSLOT", 0, "STABLE")
	wantReply(t, primary, "cannot be switched", "CONFIG", "SET", "min-sync-replicas", 0)
	wantReply(t, primary, "needs the append-only file", "CONFIG", "SET", "appendonly", "no")
	wantReply(t, primary, "syntax", "CLUSTER", "SYNCSLOTS", "MAP", "1 s"+strings.Repeat("0", 39))

	client, err := testenv.Dial(primary.Addr)
	noError(t, err)
	t.Cleanup(client.Close)
	noError(t, syscall.Kill(primary.PID, syscall.SIGTERM))
	testenv.Eventually(t, testenv.Patience, "a redirection", func() bool {
		_, err := client.Ask(testenv.Patience, "INCR", lowKey)
		if err != nil && !strings.HasPrefix(err.Error(), "MOVED") {
			t.Fatalf("a planned failover has given a cluster client %v", err)
		}
		return err != nil
	})
	testenv.Eventually(t, testenv.Patience, "its exit", func() bool { return !c.Shards[0].Alive(primary) })
	if log, err := os.ReadFile(c.Shards[0].Log(primary)); !strings.Contains(string(log), "turn to the new primary") {
		t.Errorf("the former primary has not stayed for its clients: %v", err)
	}
	primary, err = c.Shards[0].Leading()
	noError(t, err)

	host, port, _ := strings.Cut(primary.Addr, ":")
	plain := testenv.Start(t, "--min-sync-replicas", "1", "--replicaof", host, port)
	testenv.Eventually(t, testenv.Patience, "the refusal of a replica that is no node", func() bool {
		return strings.Contains(plain.Log(), "is a shard of a strict cluster")
	})

	bus, err := testenv.FreePort()
	noError(t, err)
	empty := testenv.Start(t, "--min-sync-replicas", "1", "--cluster-enabled", "yes", "--cluster-port", bus,
		"--replicaof", host, "0")
	wantReply(t, &ha.Node{Addr: empty.Addr}, "CLUSTERDOWN", "GET", lowKey)

	for _, n := range c.Shards[1].Servers {
		wantReply(t, primary, "OK", "CLUSTER", "FORGET", replyOf(n, "CLUSTER", "MYID"))
	}
	wantReply(t, primary, "SLOTDOWN", "GET", highKey)
}
