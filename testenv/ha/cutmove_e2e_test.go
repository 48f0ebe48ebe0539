//go:build e2e

package ha_test

import (
	"bytes"
	"context"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
)

// primariesAddress is where the connections of both primaries come from, which tells them from those of replicas.
const primariesAddress = "127.0.0.2"

// wordCut lies between the client ports of two primaries. Once either sends word, it discards all that they send each
// other, including that word. Other servers still reach both.
type wordCut struct {
	// dir is the cluster's folder.
	dir   string
	word  string
	isCut atomic.Bool
}

// surround makes nodes reach primary through the cut, and waits until other does. Clients keep the server's own port.
func (w *wordCut) surround(t *testing.T, primary, other *ha.Node) {
	t.Helper()
	address := serveEach(t, func(near net.Conn) {
		far, err := net.Dial("tcp", primary.Addr)
		if err != nil {
			return
		}
		context.AfterFunc(t.Context(), func() { far.Close() })
		isAffected := strings.HasPrefix(near.RemoteAddr().String(), primariesAddress+":")
		go w.forward(near, far, isAffected)
		w.forward(far, near, isAffected)
	})
	_, port, _ := net.SplitHostPort(address)
	wantReply(t, primary, "OK", "CONFIG", "SET", "bind-source-addr", primariesAddress, "cluster-announce-ip", "127.0.0.1",
		"cluster-announce-port", port, "cluster-announce-client-port", primary.Port())
	testenv.Eventually(t, testenv.Patience, other.Name+" knowing the new port", func() bool {
		nodes, _ := os.ReadFile(filepath.Join(w.dir, other.Name, "nodes.conf")) // A failure is one more wait.
		return strings.Contains(string(nodes), address+"@")
	})
}

func (w *wordCut) forward(to, from net.Conn, isAffected bool) {
	buf := make([]byte, 64<<10)
	for n, err := from.Read(buf); err == nil; n, err = from.Read(buf) {
		if bytes.Contains(buf[:n], []byte("\n"+w.word+"\r")) {
			w.isCut.Store(true)
		}
		if !isAffected || !w.isCut.Load() {
			_, _ = to.Write(buf[:n]) // The other direction's read shows a failure.
		}
	}
	if !isAffected || !w.isCut.Load() {
		to.Close()
	}
}

// TestSlotIsServedWhileThePrimariesOfItsMoveAreCut loses each of the words for which writers wait. The cut never ends.
func TestSlotIsServedWhileThePrimariesOfItsMoveAreCut(t *testing.T) {
	t.Parallel()
	for word, isGiven := range map[string]bool{"PAUSED": false, "REQUEST-FAILOVER": false, "FAILOVER-GRANTED": true} {
		t.Run(word, func(t *testing.T) {
			t.Parallel()
			cutMoveAt(t, word, isGiven, ha.StartStrictCluster(t, cutOptions, 2))
		})
	}
}

func TestOlderReplicaDoesNotHinderARelay(t *testing.T) {
	t.Parallel()
	release, err := filepath.Abs(releaseWithoutPairs(t))
	noError(t, err)
	o := cutOptions
	o.Strict, o.Sharded, o.NoFront = true, true, true
	c := &ha.StrictCluster{Shards: []*ha.Fleet{ha.Prepare(t, o)}}
	noError(t, c.Extend(2))
	old := c.Shards[0].Servers[2]
	old.Program = filepath.Join(release, "valkey-server")
	noError(t, c.Launch(t.Context()))
	c.Settle(t)
	cutMoveAt(t, "FAILOVER-GRANTED", true, c)
	wantReply(t, old, "ERR", "CLUSTER", "SYNCSLOTS", "RELAY", "s"+strings.Repeat("0", 39), 0, 9)
	wantReply(t, old, "master_link_status:up", "INFO", "replication")
}

// cutOptions have frequent pings, which spread the new ports.
var cutOptions = ha.Options{Lines: "repl-timeout 3600\ncluster-ping-interval 200\n", User: "fleet", Password: "secret"}

// cutMoveAt moves a slot from the first shard to the second, and loses word. The slot must then be served.
func cutMoveAt(t *testing.T, word string, isGiven bool, c *ha.StrictCluster) {
	t.Helper()
	source, target := c.Shards[0].Settle(t), c.Shards[1].Settle(t)
	wantReply(t, source, "1", "INCR", lowKey)
	cut := wordCut{dir: c.Shards[0].Dir, word: word}
	cut.surround(t, source, target)
	cut.surround(t, target, source)

	noError(t, ha.BeginMove(source, target, lowSlot))
	testenv.Eventually(t, testenv.Patience, "the cut", func() bool {
		if !cut.isCut.Load() {
			_ = ha.BeginMove(source, target, lowSlot) // This is refused unless a stall has ended the last move early.
		}
		return cut.isCut.Load()
	})
	owner, other := source, target
	if isGiven {
		owner, other = target, source
	}
	began := time.Now()
	if v, err := ha.Ask(owner, 10*time.Second, "INCR", lowKey); v != int64(2) {
		t.Fatalf("INCR on %s: %v, %v", owner.Name, v, err)
	}
	t.Logf("the writer has waited for %v", time.Since(began))
	testenv.Eventually(t, testenv.Patience, "a redirection to the only owner", func() bool {
		return strings.HasSuffix(replyOf(other, "GET", lowKey), owner.Addr)
	})
}

func TestReplicaRelaysOnlyWhatItsPrimarySays(t *testing.T) {
	t.Parallel()
	c := ha.StartStrictCluster(t, ha.Options{}, 1)
	f := c.Shards[0]
	primary := f.Settle(t)
	replica := f.Servers[slices.IndexFunc(f.Servers, func(n *ha.Node) bool { return n != primary })]
	asker := "s" + strings.Repeat("0", 39)
	answer := replyOf(primary, "CLUSTER", "SYNCSLOTS", "ASK", asker, 0, 9)
	wantReply(t, primary, replyOf(primary, "CLUSTER", "MYSHARDID"), "CLUSTER", "SYNCSLOTS", "ASK", asker)
	for _, n := range f.Servers {
		wantReply(t, n, answer, "CLUSTER", "SYNCSLOTS", "RELAY", asker, 0, 9)
	}
	wantReply(t, replica, "TRYAGAIN", "CLUSTER", "SYNCSLOTS", "ASK", asker)
	wantReply(t, replica, "syntax", "CLUSTER", "SYNCSLOTS", "RELAY")
	wantReply(t, replica, "syntax", "CLUSTER", "SYNCSLOTS", "RELAY", asker, 0)

	noError(t, syscall.Kill(primary.PID, syscall.SIGSTOP))
	wantReply(t, replica, "cannot ask its primary", "CLUSTER", "SYNCSLOTS", "RELAY", asker)
	noError(t, syscall.Kill(primary.PID, syscall.SIGCONT))
}
