//go:build e2e

package ha_test

import (
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
)

// growing is a cluster that has begun with one shard, behind a front port.
type growing struct {
	*operator
	*ha.StrictCluster
	front *clusterFront
}

func startGrowing(t *testing.T) *growing {
	t.Helper()
	c := ha.StartStrictCluster(t, ha.Options{}, 1)
	op := &operator{Fleet: c.Shards[0], t: t, cli: testenv.Ours.Tool(t, "valkey-cli")}
	return &growing{operator: op, StrictCluster: c, front: startClusterFront(t, op.Fleet, reservePorts(t))}
}

func (g *growing) addShard(name string) *ha.Fleet {
	f := g.StartSpare(g.t, name)
	g.succeeds(append([]string{"shard", "add", name}, ha.Cluster(f.Servers).Addrs()...)...)
	return f
}

func (s *clusterFront) awaitRemoval(name string) {
	s.t.Helper()
	testenv.Eventually(s.t, testenv.Patience, "the front port knows that "+name+" is removed", func() bool {
		page, _ := fetchPage(s.http, "/metrics")
		return strings.Contains(page, "master_name") && !strings.Contains(page, strconv.Quote(name))
	})
}

// awaitSilentEnd requires that the front port closes a connection without a reply.
func awaitSilentEnd(t *testing.T, conn net.Conn) {
	t.Helper()
	noError(t, conn.SetDeadline(time.Now().Add(testenv.Patience)))
	if rest, err := io.ReadAll(conn); len(rest) > 0 || err != nil {
		t.Errorf("the connection ends with %q: %v", rest, err)
	}
}

func dialPort(t *testing.T, port *ha.Node) net.Conn {
	t.Helper()
	conn, err := net.Dial("tcp", port.Addr)
	noError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

func TestPortOfARemovedShardShowsNoOtherShard(t *testing.T) {
	t.Parallel()
	g := startGrowing(t)
	s, two := g.front, g.addShard("two")
	s.leadsTo(g.Fleet, two)
	wantReply(t, s.at(0), "OK", "SET", lowKey, 1)
	client, idle := talk{testenv.Connect(t, s.at(1).Addr), t}, dialPort(t, s.at(1))
	client.play("PUBLISH channel before => 0")

	// A request that is under way during the removal gets its reply.
	primary := two.Settle(t)
	noError(t, syscall.Kill(primary.PID, syscall.SIGSTOP))
	client.play("ECHO once")
	for _, n := range g.Sentinels {
		says(t, n, "OK", "SENTINEL", "REMOVE", "two")
	}
	s.awaitRemoval("two")
	noError(t, syscall.Kill(primary.PID, syscall.SIGCONT))
	client.play("=> once")

	client.play("DBSIZE => 0")
	says(t, s.at(1), fmt.Sprintf("MOVED %d %s", lowSlot.First, s.addr), "PUBLISH", lowKey, "for the other shards")
	wantReply(t, s.at(1), fmt.Sprintf("MOVED %d %s", lowSlot.First, s.addr), "GET", lowKey)
	s.awaitPage(fmt.Sprint("/ready/", s.first+1), "200 OK")

	noError(t, g.Kill(syscall.SIGKILL, two.Servers...))
	awaitSilentEnd(t, idle)
	s.awaitPage(fmt.Sprint("/ready/", s.first+1), "the shard of this port has been removed")
	s.awaitPage("/accepting", "200 OK")
	noError(t, two.Start(two.Servers...)) // The port must not reconnect to that address.
	says(t, s.at(1), "connection refused", "PING")
}

// The owner that a removed shard knows of may have been removed too. Here its port is taken, which looks the same.
func TestRemovedShardRedirectsToAnotherIfTheOwnerHasNoPort(t *testing.T) {
	t.Parallel()
	g := startGrowing(t)
	s := g.front
	squatter, err := net.Listen("tcp", s.at(2).Addr)
	noError(t, err)
	defer squatter.Close()
	two := g.addShard("two")
	s.leadsTo(g.Fleet, two)
	source, target := g.Fleet.Settle(t), g.addShard("three").Settle(t)
	noError(t, ha.BeginMove(source, target, lowSlot))
	noError(t, ha.AwaitMove(t.Context(), source, target, lowSlot))
	says(t, s.at(1), "SLOTDOWN The front port", "GET", lowKey)

	for _, n := range g.Sentinels {
		says(t, n, "OK", "SENTINEL", "REMOVE", "two")
	}
	says(t, s.at(1), fmt.Sprintf("MOVED %d %s", lowSlot.First, s.addr), "GET", lowKey)
}

// replaceUnseen removes the shard of the second port, and starts empty servers at its addresses. It leaves the front
// port stopped, so that no probe sees the restart.
func (g *growing) replaceUnseen() *ha.Fleet {
	t := g.t
	t.Helper()
	s, two := g.front, g.addShard("two")
	s.awaitPage(fmt.Sprint("/ready/", s.first+1), "200 OK")
	g.succeeds("shard", "remove", "two")
	s.awaitRemoval("two")
	primary := two.Servers[0]
	wantReply(t, primary, "OK", "KEEPSESSION", 1, "LINK", 0, replyOf(primary, "CLUSTER", "MYSHARDID"))

	noError(t, syscall.Kill(s.PID(), syscall.SIGSTOP))
	noError(t, g.Kill(syscall.SIGKILL, two.Servers...))
	for _, n := range two.Servers {
		files, _ := filepath.Glob(filepath.Join(filepath.Dir(two.Log(n)), "*"))
		for _, path := range files {
			if name := filepath.Base(path); name != "node.conf" && path != two.Log(n) {
				noError(t, os.RemoveAll(path))
			}
		}
	}
	noError(t, two.StartServers(t.Context()))
	return two
}

func TestPortOfARemovedShardSendsNothingToAStranger(t *testing.T) {
	t.Parallel()
	g := startGrowing(t)
	s := g.front
	g.replaceUnseen()
	client := dialPort(t, s.at(1))
	noError(t, syscall.Kill(s.PID(), syscall.SIGCONT))
	awaitSilentEnd(t, client)
	s.awaitPage(fmt.Sprint("/ready/", s.first+1), "the shard of this port has been removed")
}

func TestPortOfARemovedShardLeavesAnAddressThatANewShardHas(t *testing.T) {
	t.Parallel()
	g := startGrowing(t)
	s, two := g.front, g.replaceUnseen()
	g.succeeds(append([]string{"shard", "add", "three"}, ha.Cluster(two.Servers).Addrs()...)...)
	noError(t, syscall.Kill(s.PID(), syscall.SIGCONT))
	says(t, s.at(2), replyOf(two.Servers[0], "CLUSTER", "MYSHARDID"), "CLUSTER", "MYSHARDID")
	s.awaitPage(fmt.Sprint("/ready/", s.first+1), "the shard of this port has been removed")
}

func TestReloadWithoutClusterServesAFirstPortThatHadRefused(t *testing.T) {
	t.Parallel()
	g := startGrowing(t)
	s, two := g.front, g.addShard("two")
	s.leadsTo(g.Fleet, two)
	noError(t, g.Kill(syscall.SIGKILL, g.Fleet.Servers...))
	g.succeeds("shard", "remove", ha.Name, "--dead", "--yes")
	says(t, s.at(0), "connection refused", "PING")
	s.options = slices.DeleteFunc(s.options, func(option string) bool { return option == "--cluster" })
	s.reload("", "--name", "two")
	s.leadsTo(two)
}

func TestDryRunsOfARemovalAssignNoPorts(t *testing.T) {
	t.Parallel()
	c := ha.StartStrictCluster(t, ha.Options{}, 2)
	op := &operator{Fleet: c.Shards[0], t: t, cli: testenv.Ours.Tool(t, "valkey-cli")}
	// Repeated FRONT-SHARDS calls make the sentinels assign ports. With the command denied, ACL LOG records each call.
	for _, n := range op.Sentinels {
		wantReply(t, n, "OK", "ACL", "SETUSER", "default", "-sentinel|front-shards")
	}
	op.succeeds("shard", "remove", ha.Name, "--dry-run")
	for _, n := range op.Sentinels {
		if denied := replyOf(n, "ACL", "LOG"); strings.Contains(denied, "front-shards") {
			t.Errorf("the task has asked %s for the ports of a cluster that has none: %s", n.Name, denied)
		}
	}
}

func TestNextNewShardTakesAVacantFirstPort(t *testing.T) {
	t.Parallel()
	g := startGrowing(t)
	s, two := g.front, g.addShard("two")
	s.leadsTo(g.Fleet, two)
	g.prints("has the first port", "shard", "remove", ha.Name, "--skip", "127.0.0.1")
	s.awaitRemoval(ha.Name)
	s.awaitPage("/accepting", "the shard of the first port has been removed")
	s.awaitPage("/ready", "200 OK")
	says(t, g.Sentinels[0], "[front-first-port]", "SENTINEL", "CKQUORUM", "two")
	noError(t, g.Kill(syscall.SIGKILL, g.Fleet.Servers...))
	says(t, s.at(0), "connection refused", "PING")
	s.reload("")
	says(t, s.at(0), "connection refused", "PING")
	s.leadsTo(nil, two)

	squatter, err := net.Listen("tcp", s.at(0).Addr)
	noError(t, err)
	three := g.addShard("three")
	says(t, g.Sentinels[0], "[front-port-taken]", "SENTINEL", "CKQUORUM", "three")
	s.reload("")
	if slots := replyOf(s.at(1), "CLUSTER", "NODES"); !strings.Contains(slots, "myself") ||
		strings.Contains(slots, s.at(0).Addr) {
		t.Errorf("clients are sent to a port that is taken: %s", slots)
	}
	noError(t, squatter.Close())
	s.leadsTo(three, two)
	s.awaitPage("/accepting", "200 OK")
	loads := s.startLoads()
	loads.awaitRound(t)
	loads.verifyReplies(t)
}
