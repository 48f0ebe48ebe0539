//go:build e2e

package ha_test

import (
	"strings"
	"syscall"
	"testing"

	"valkey/internal/slot"
	"valkey/testenv"
	"valkey/testenv/ha"
)

func startSearchCluster(t *testing.T, shards int) *ha.StrictCluster {
	t.Helper()
	return ha.StartStrictCluster(t, ha.Options{Shipped: true, NoFront: true, Lines: "loadmodule libsearch.so\n"}, shards)
}

// holdWrites makes a primary answer the other shards' questions, but not take their changes, until release is called.
func holdWrites(t *testing.T, primary *ha.Node) (release func()) {
	t.Helper()
	wantReply(t, primary, "OK", "CLIENT", "PAUSE", testenv.Patience.Milliseconds(), "WRITE")
	return func() { wantReply(t, primary, "OK", "CLIENT", "UNPAUSE") }
}

func awaitReply(t *testing.T, n *ha.Node, part string, command ...any) {
	t.Helper()
	testenv.Eventually(t, testenv.Patience, "a reply has "+part, func() bool {
		return strings.Contains(strings.ToLower(replyOf(n, command...)), part)
	})
}

// Each change has been made and replicated, and waits for the other shard, when its primary is replaced.
func TestIndexChangeRunsOnceThroughAFailover(t *testing.T) {
	t.Parallel()
	c := startSearchCluster(t, 2)
	s := startClusterFront(t, c.Shards[0], reservePorts(t))
	s.leadsTo(c.Shards[0], c.Shards[1])
	own, other := c.Shards[0], c.Shards[1].Settle(t)
	client := talk{testenv.Connect(t, s.at(0).Addr), t}
	for _, change := range []struct {
		command, reply, again string
		crashes               bool
	}{
		{"FT.CREATE idx SCHEMA n NUMERIC", "OK", "already exists", true},
		{"FT.DICTADD words one two", "2", "0", false},
		{"FT.DROPINDEX idx", "OK", "not found", true},
	} {
		old, release := own.Settle(t), holdWrites(t, other)
		client.play(change.command)
		testenv.Eventually(t, testenv.Patience, "the change has reached the other shard", func() bool {
			return !strings.Contains(replyOf(other, "INFO", "clients"), "\nblocked_clients:0")
		})
		if change.crashes {
			own.Crash(t, old)
		} else {
			keptFleet{Fleet: own, t: t}.failOver()
		}
		release()
		client.play("=> " + change.reply)
		if change.crashes {
			noError(t, own.Start(old))
		}
		c.Settle(t)
		keptFleet{Fleet: own, t: t}.failOver() // The same words must not be taken for the command that has been answered.
		client.play(change.command + " => " + change.again)
	}
}

// The disk fails at the command's first write, so its later steps meet a primary that takes no more.
func TestIndexChangePassesAFailedDisk(t *testing.T) {
	t.Parallel()
	for ill, name := range []string{"of its own shard", "of another shard"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := startSearchCluster(t, 2)
			s := startClusterFront(t, c.Shards[0], reservePorts(t))
			s.leadsTo(c.Shards[0], c.Shards[1])
			client := talk{testenv.Connect(t, s.at(0).Addr), t}
			client.play("FT.CREATE idx SCHEMA n NUMERIC => OK", "HSET "+lowKey+" n 1 => 1")
			wantReply(t, c.Shards[1].Settle(t), "1", "HSET", highKey, "n", 1)
			f := keptFleet{Fleet: c.Shards[ill], t: t}
			f.cover()
			f.failDisk(f.Settle(t))
			client.play("FT.DROPINDEX idx DD => OK")
			for i := range c.Shards {
				talk{testenv.Connect(t, s.at(i).Addr), t}.play("FT._LIST => []", "DBSIZE => 0")
			}
		})
	}
}

func TestUncommittedIndexStaysOnItsShard(t *testing.T) {
	t.Parallel()
	c := startSearchCluster(t, 2)
	primary, other := c.Shards[0].Settle(t), c.Shards[1].Settle(t)
	signalReplicas := func(signal syscall.Signal) {
		for _, n := range c.Shards[0].Servers {
			if n != primary {
				noError(t, syscall.Kill(n.PID, signal))
			}
		}
	}
	signalReplicas(syscall.SIGSTOP)
	client := talk{testenv.Connect(t, primary.Addr), t}
	client.play("FT.CREATE idx SCHEMA n NUMERIC")
	// The command asks first, and then the background repair, which only a primary with a definition runs.
	awaitReply(t, other, "cmdstat_ft._shard|versions:calls=2,", "INFO", "commandstats")
	wantReply(t, other, "[]", "FT._LIST")
	signalReplicas(syscall.SIGCONT)
	client.play("=> OK")
	wantReply(t, other, "[idx]", "FT._LIST")
}

func TestPurgeFindsKeysThatMoveToAPurgedShard(t *testing.T) {
	t.Parallel()
	c := startSearchCluster(t, 3)
	source, destination, slow := c.Shards[0].Settle(t), c.Shards[1].Settle(t), c.Shards[2].Settle(t)
	wantReply(t, source, "OK", "FT.CREATE", "idx", "SCHEMA", "n", "NUMERIC")
	wantReply(t, source, "1", "HSET", lowKey, "n", 1)
	wantReply(t, destination, "dropped or replaced", "FT._SHARD", "PURGE", "idx", "checksum@1", "")

	release := holdWrites(t, slow)
	client := talk{testenv.Connect(t, source.Addr), t}
	client.play("FT.DROPINDEX idx DD")
	awaitReply(t, destination, "cmdstat_ft._shard|purge:calls=2,", "INFO", "commandstats")
	n := slot.Of([]byte(lowKey))
	noError(t, c.Move(t.Context(), c.Shards[0], c.Shards[1], slot.Range{First: n, Last: n}))
	wantReply(t, destination, "1", "EXISTS", lowKey)
	release()
	client.play("=> OK")
	wantReply(t, destination, "0", "EXISTS", lowKey)
}
