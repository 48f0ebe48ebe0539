//go:build e2e

package ha_test

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"valkey/internal/slot"
	"valkey/testenv"
	"valkey/testenv/ha"
)

// clusterFront is a front port with --cluster.
type clusterFront struct {
	*service
	first int
}

// reservePorts returns the first of three free ports in a row.
func reservePorts(t *testing.T) int {
	t.Helper()
	for {
		first := testenv.Port(t)
		_, second := testenv.ReservePort(first + 1)
		_, third := testenv.ReservePort(first + 2)
		if second == nil && third == nil {
			return first
		}
	}
}

func startClusterFront(t *testing.T, f *ha.Fleet, first int, more ...string) *clusterFront {
	t.Helper()
	s := newService(t, f, strconv.Itoa(first), append([]string{"--keep-sessions", "--cluster"}, more...)...)
	s.start()
	return &clusterFront{service: s, first: first}
}

func (s *clusterFront) at(distance int) *ha.Node {
	return &ha.Node{Name: "front", Addr: "127.0.0.1:" + strconv.Itoa(s.first+distance)}
}

// leadsTo waits until the ports lead to these shards, from the first on. It passes over a port for which it gets nil.
func (s *clusterFront) leadsTo(shards ...*ha.Fleet) {
	s.t.Helper()
	for distance, f := range shards {
		if f != nil {
			says(s.t, s.at(distance), replyOf(f.Settle(s.t), "CLUSTER", "MYSHARDID"), "CLUSTER", "MYSHARDID")
		}
	}
}

// loads has the counters of each library.
type loads []*counters

// startLoads gives the libraries only the first port.
func (s *clusterFront) startLoads() loads {
	return loads{startGoRedisCounters(s.t, s.addr), startValkeyGoCounters(s.t, s.addr)}
}

func (all loads) awaitRound(t *testing.T) {
	t.Helper()
	for _, load := range all {
		load.awaitRound(t)
	}
}

func (all loads) verifyReplies(t *testing.T) {
	t.Helper()
	for _, load := range all {
		load.verifyReplies(t)
	}
}

func TestClusterBehindAFrontPortNeverChanges(t *testing.T) {
	t.Parallel()
	c := ha.StartStrictCluster(t, ha.Options{Shipped: true, NoFront: true}, 2)
	s := startClusterFront(t, c.Shards[1], reservePorts(t), "--name", c.Shards[1].Name())
	s.leadsTo(c.Shards[1], c.Shards[0])
	if log := s.Log(); strings.Contains(log, "No sentinel is in reach") {
		t.Errorf("the wait for the first list of ports is logged as an outage:\n%s", log)
	}
	picture := func() string {
		return replyOf(s.at(0), "CLUSTER", "SLOTS") + replyOf(s.at(1), "CLUSTER", "NODES") +
			replyOf(s.at(1), "CLUSTER", "MYID")
	}
	before := picture()
	shown := before + replyOf(s.at(0), "CLUSTER", "SHARDS")
	for _, n := range c.Servers() {
		if strings.Contains(shown, strconv.Itoa(n.Port())) || strings.Contains(shown, replyOf(n, "CLUSTER", "MYID")) {
			t.Errorf("a client of the front port is shown %s:\n%s", n.Name, shown)
		}
		wantReply(t, c.Servers()[0], n.Addr, "CLUSTER", "NODES")
	}
	owner, other := s.at(1), s.at(0)
	wantReply(t, other, fmt.Sprintf("MOVED %d %s", lowSlot.First, owner.Addr), "GET", lowKey)

	loads := s.startLoads()
	worker, subscriber := talk{testenv.Connect(t, owner.Addr), t}, talk{testenv.Connect(t, owner.Addr), t}
	worker.play("BLPOP " + lowKey + " 0")
	subscriber.play("SSUBSCRIBE " + lowKey + " => ssubscribe")
	for i, f := range c.Shards {
		loads.awaitRound(t)
		old := f.Settle(t)
		f.Crash(t, old)
		loads.awaitRound(t)
		noError(t, f.Start(old))
		c.Settle(t)
		wantReply(t, owner, "1", "SPUBLISH", lowKey, i)
		subscriber.play(fmt.Sprintf("=> [smessage %s %d]", lowKey, i))
	}
	old := c.Shards[0].Settle(t)
	says(t, c.Shards[0].Sentinels[0], "OK", "SENTINEL", "FAILOVER", ha.Name, "COORDINATED")
	says(t, old, "role:slave", "INFO", "replication")
	loads.awaitRound(t)
	wantReply(t, owner, "1", "RPUSH", lowKey, "job")
	worker.play("=> job")
	loads.verifyReplies(t)
	if after := picture(); after != before {
		t.Errorf("the failovers have changed\n%s\ninto\n%s", before, after)
	}
}

func TestFrontPortFollowsAFleetToThreeShardsAndBack(t *testing.T) {
	t.Parallel()
	op := newOperator(t, ha.Options{Strict: true, Sharded: true}, nil)
	op.settle()
	s := startClusterFront(t, op.Fleet, reservePorts(t))
	early := talk{testenv.Connect(t, s.addr), t}
	early.play("SET plain 1 => OK")
	op.succeeds("shard", "adopt", ha.Name, "--yes")
	early.play("CLUSTER NODES => " + s.addr + "@0 myself,master")
	loads := s.startLoads()

	c := &ha.StrictCluster{Shards: []*ha.Fleet{op.Fleet}}
	add := func(name string) *ha.Fleet {
		f := c.StartSpare(t, name)
		op.succeeds(append([]string{"shard", "add", "--yes", name}, ha.Cluster(f.Servers).Addrs()...)...)
		return f
	}
	s.reload("") // The loads stay with a former process, which opens no port.
	two := add("two")
	s.leadsTo(op.Fleet, two)
	s.reload("") // The parent has never seen the second port.

	squatter, err := net.Listen("tcp", s.at(2).Addr)
	noError(t, err)
	three := add("three")
	says(t, op.Sentinels[0], "a front port cannot open "+s.at(2).Addr, "SENTINEL", "CKQUORUM", "three")
	s.awaitPage("/accepting", fmt.Sprintf("port %d: the port cannot be opened", s.first+2))
	s.awaitPage("/ready", "200 OK")
	op.fails("the front port at "+s.at(2).Addr+" does not serve three", "rebalance", "--yes", "--timeout", "3")
	noError(t, squatter.Close())
	op.succeeds("rebalance", "--yes")
	loads.awaitRound(t)
	s.leadsTo(op.Fleet, two, three)
	if out := op.succeeds("topology"); !strings.Contains(out, s.at(2).Addr) {
		t.Errorf("topology lacks %s", s.at(2).Addr)
	}

	op.fails(ha.Name+" has the first port of the front port on 127.0.0.1", "shard", "remove", ha.Name)
	op.succeeds("shard", "remove", "two")
	loads.awaitRound(t) // As the task advises, the servers first redirect the clients that have an old map.
	noError(t, op.Kill(syscall.SIGKILL, two.Servers...))
	loads.awaitRound(t)
	early.play("PING => PONG")
	listed := replyOf(op.Sentinels[0], "SENTINEL", "FRONT-PORTS", ha.Name)
	vacant, own := fmt.Sprint("port ", s.first+1), fmt.Sprint("port ", s.first)
	if strings.Contains(listed, vacant) || !strings.Contains(listed, own) {
		t.Errorf("the first shard has the ports %s", listed)
	}
	loads.verifyReplies(t)

	// Another machine has only the name of the removed shard.
	startClusterFront(t, op.Fleet, reservePorts(t), "--name", "two").leadsTo(op.Fleet, nil, three)
}

func TestShardWithoutAPortIsNeverNamed(t *testing.T) {
	t.Parallel()
	c := ha.StartStrictCluster(t, ha.Options{}, 2)
	first := reservePorts(t)
	squatter, err := net.Listen("tcp", "127.0.0.1:"+strconv.Itoa(first+1))
	noError(t, err)
	s := startClusterFront(t, c.Shards[0], first, "--announce-host", "front.example")
	testenv.Eventually(t, testenv.Patience, "the log names the port", func() bool {
		return strings.Contains(s.Log(), strconv.Itoa(first+1)+": bind: address already in use")
	})
	all := fmt.Sprintf("[[0 %d [front.example %d ", slot.Count-1, first)
	wantReply(t, s.at(0), all, "CLUSTER", "SLOTS")
	replies := []string{replyOf(s.at(0), "GET", lowKey), replyOf(s.at(0), "GET", highKey)}
	if !slices.ContainsFunc(replies, func(r string) bool { return strings.Contains(r, "SLOTDOWN The front port") }) {
		t.Errorf("the keys of the two shards get %q", replies)
	}
	for _, whole := range [][]any{
		{"FLUSHALL"}, {"SCAN", 0}, {"KEYS", "*"}, {"DBSIZE"}, {"FUNCTION", "FLUSH"}, {"SCRIPT", "FLUSH"},
		{"ACL", "DELUSER", "former"}, {"CONFIG", "SET", "hz", 10}, {"SYNC"},
	} {
		wantReply(t, s.at(0), "SLOTDOWN", whole...)
	}
	dump := exec.Command(testenv.Ours.Tool(t, "valkey-cli"), "-p", strconv.Itoa(first), "--rdb", t.TempDir()+"/dump.rdb")
	if out, err := dump.CombinedOutput(); err == nil || !strings.Contains(string(out), "SLOTDOWN") {
		t.Errorf("a dump of what seems to be the whole cluster ends with %v:\n%s", err, out)
	}
	noError(t, squatter.Close())
	says(t, s.at(0), fmt.Sprintf("front.example %d ", first+1), "CLUSTER", "SLOTS")
	wantReply(t, s.at(0), "OK", "FLUSHALL")
}

func TestShardIsShownAsItsOwnReplicaOnlyOnRequest(t *testing.T) {
	t.Parallel()
	c := ha.StartStrictCluster(t, ha.Options{}, 2)
	for want, options := range map[int][]string{1: nil, 2: {"--announce-replica"}} {
		s := startClusterFront(t, c.Shards[0], reservePorts(t), options...)
		says(t, s.at(1), "PONG", "PING")
		slots := replyOf(s.at(1), "CLUSTER", "SLOTS")
		for distance := range c.Shards {
			if got := strings.Count(slots, fmt.Sprintf("[127.0.0.1 %d ", s.first+distance)); got != want {
				t.Errorf("with %q, port %d is shown %d times, want %d: %s", options, s.first+distance, got, want, slots)
			}
		}
	}
}

func TestShardsKeepTheirPortsIfTheSentinelsLoseTheirLog(t *testing.T) {
	t.Parallel()
	c := ha.StartStrictCluster(t, ha.Options{}, 1)
	op := &operator{Fleet: c.Shards[0], t: t, cli: testenv.Ours.Tool(t, "valkey-cli")}
	s := startClusterFront(t, op.Fleet, reservePorts(t))
	for _, name := range []string{"two", "three"} {
		op.succeeds(append([]string{"shard", "add", name}, ha.Cluster(c.StartSpare(t, name).Servers).Addrs()...)...)
	}
	one, three := c.Shards[0], c.Shards[2]
	s.leadsTo(c.Shards...)
	op.succeeds("shard", "remove", "two")
	s.awaitRemoval("two")
	s.reload("")
	s.leadsTo(one, nil, three)
	says(t, s.at(1), "connection refused", "PING")

	noError(t, op.Kill(syscall.SIGKILL, op.Sentinels...))
	for _, n := range op.Sentinels {
		logs, _ := filepath.Glob(filepath.Join(filepath.Dir(op.Log(n)), "*quorum*"))
		if len(logs) == 0 {
			t.Fatalf("%s has no log", n.Name)
		}
		for _, path := range logs {
			noError(t, os.RemoveAll(path))
		}
	}
	first := reservePorts(t) // This front port knows no list, and asks as early as the other.
	options := []string{"--keep-sessions", "--cluster", "--name", "three"}
	fresh := &clusterFront{service: newService(t, op.Fleet, strconv.Itoa(first), options...), first: first}
	fresh.spawn()
	noError(t, op.Start(op.Sentinels...))
	fresh.leadsTo(one)
	says(t, fresh.at(2), replyOf(three.Settle(t), "CLUSTER", "MYSHARDID"), "CLUSTER", "MYSHARDID")
	wantReply(t, fresh.at(1), "connection refused", "PING")
}

func TestParentOfAnOlderReleaseKeepsTheShardsPorts(t *testing.T) {
	t.Parallel()
	release, err := filepath.Abs(releaseWithoutPairs(t))
	noError(t, err)
	c := ha.StartStrictCluster(t, ha.Options{}, 2)
	first := reservePorts(t)
	s := &clusterFront{service: newService(t, c.Shards[0], strconv.Itoa(first), "--keep-sessions"), first: first}
	s.install(filepath.Join(release, "valkey-sentinel"))
	s.start()
	s.install(testenv.Ours.Tool(t, "valkey-sentinel"))
	s.reload("", "--cluster")
	says(t, s.at(1), "PONG", "PING")
	loads := s.startLoads()
	for range 3 {
		s.reload("", "--cluster")
		wantReply(t, s.at(1), "PONG", "PING")
		loads.awaitRound(t)
	}
	loads.verifyReplies(t)
}

func TestOlderServersAreReportedForBypassingTheFrontPort(t *testing.T) {
	t.Parallel()
	release, err := filepath.Abs(releaseWithoutPairs(t))
	noError(t, err)
	c := ha.StartStrictCluster(t, ha.Options{Servers: release}, 2)
	s := startClusterFront(t, c.Shards[0], reservePorts(t))
	says(t, c.Shards[0].Sentinels[0], "[front-bypassed]", "SENTINEL", "CKQUORUM", ha.Name)
	says(t, c.Shards[0].Sentinels[0], c.Shards[1].Settle(t).Addr, "SENTINEL", "CKQUORUM", ha.Name)
	op := &operator{Fleet: c.Shards[0], t: t, cli: testenv.Ours.Tool(t, "valkey-cli")}
	op.fails("too old for --cluster", "shard", "remove", c.Shards[1].Name(), "--timeout", "3")
	loads := s.startLoads()
	loads.awaitRound(t)
	loads.verifyReplies(t)
}

// go-redis may close its connections to a node that it knows only from MOVED, and then repeats their commands.
func TestLibrariesAreShownAShardFromItsAdditionToItsRemoval(t *testing.T) {
	t.Parallel()
	g := startGrowing(t)
	s := g.front
	s.leadsTo(g.Fleet, g.addShard("two"))
	first, empty := replyOf(s.at(0), "CLUSTER", "MYID"), replyOf(s.at(1), "CLUSTER", "MYID")
	ports := []*ha.Node{s.at(0), s.at(1)}
	for _, port := range ports {
		says(t, port, first, "CLUSTER", "SHARDS")
		says(t, port, empty, "CLUSTER", "SHARDS")
	}
	g.succeeds("shard", "remove", "two")
	for _, port := range ports {
		testenv.Eventually(t, testenv.Patience, port.Addr+" shows only the shard that stays", func() bool {
			shards := replyOf(port, "CLUSTER", "SHARDS")
			return strings.Contains(shards, first) && !strings.Contains(shards, empty)
		})
	}
}

func TestShardAddRefusesServersThatWouldBypassTheFrontPort(t *testing.T) {
	t.Parallel()
	release, err := filepath.Abs(releaseWithoutPairs(t))
	noError(t, err)
	g := startGrowing(t)
	g.front.leadsTo(g.Fleet)
	two := g.StartSpare(t, "two")
	old := two.Servers[2]
	noError(t, two.Kill(syscall.SIGTERM, old))
	old.Program = filepath.Join(release, "valkey-server")
	noError(t, two.Start(old))
	says(t, old, "master_link_status:up", "INFO", "replication")
	for _, n := range g.Sentinels {
		says(t, n, strconv.Itoa(g.front.first), "SENTINEL", "FRONT-PORTS", ha.Name)
	}
	add := append([]string{"shard", "add", "two"}, ha.Cluster(two.Servers).Addrs()...)
	g.fails(old.Addr+" is too old for --cluster", add...)
	noError(t, two.Kill(syscall.SIGTERM, old))
	old.Program = ""
	noError(t, two.Start(old))
	says(t, old, "master_link_status:up", "INFO", "replication")
	g.succeeds(add...)
}

func TestFrontPortWithoutClusterIsReported(t *testing.T) {
	t.Parallel()
	g := startGrowing(t)
	plain := newService(t, g.Fleet, strconv.Itoa(reservePorts(t)), "--keep-sessions")
	plain.start()
	g.addShard("two")
	says(t, g.Sentinels[0], plain.addr+" lacks --cluster", "SENTINEL", "CKQUORUM", ha.Name)
	g.prints("the front ports on 127.0.0.1 lack --cluster", "rebalance", "--dry-run")

	plain.reload("", "--cluster")
	testenv.Eventually(t, testenv.Patience, "the end of the warning", func() bool {
		return !strings.Contains(replyOf(g.Sentinels[0], "SENTINEL", "CKQUORUM", ha.Name), "[front-one-shard]")
	})
}

func TestBlockedWorkerWaitsForThePortOfItsSlotsNewShard(t *testing.T) {
	t.Parallel()
	g := startGrowing(t)
	s, source := g.front, g.Fleet.Settle(t)
	worker := talk{testenv.Connect(t, s.addr), t}
	worker.play("BLPOP " + lowKey + " 0")
	says(t, source, "blocked_clients:1", "INFO", "clients")

	noError(t, syscall.Kill(s.PID(), syscall.SIGSTOP)) // Stopped, it cannot send the source the new port.
	target := g.addShard("two").Settle(t)
	noError(t, ha.BeginMove(source, target, lowSlot))
	noError(t, ha.AwaitMove(t.Context(), source, target, lowSlot))
	noError(t, syscall.Kill(s.PID(), syscall.SIGCONT))
	worker.play(fmt.Sprintf("=> MOVED %d %s", lowSlot.First, s.at(1).Addr))
}

func TestRebalanceWaitsForAFrontPortThatHasJustFallenSilent(t *testing.T) {
	t.Parallel()
	g := startGrowing(t)
	for _, n := range g.Sentinels {
		says(t, n, "front-ports", "SENTINEL", "HISTORY", ha.Name)
		says(t, n, "cluster yes", "SENTINEL", "FRONT-PORTS", ha.Name)
	}
	noError(t, syscall.Kill(g.front.PID(), syscall.SIGSTOP))
	defer syscall.Kill(g.front.PID(), syscall.SIGCONT) //nolint:errcheck // The test ends the process anyway.
	g.addShard("two")
	says(t, g.Sentinels[0], "has just stopped reporting", "SENTINEL", "FRONT-PORTS", ha.Name)
	g.fails("does not serve two", "rebalance", "--dry-run", "--timeout", "1")
}

func TestRebalanceHearsEverySentinelThatMayKnowAFrontPort(t *testing.T) {
	t.Parallel()
	g := startGrowing(t)
	says(t, g.Sentinels[0], "shard-ports-agreed yes", "SENTINEL", "MASTER", ha.Name)
	g.addShard("two")
	first, second := g.Sentinels[0].Addr, g.Sentinels[1].Addr
	const unheard = "the task does not reach the sentinel "
	for _, listed := range []string{first + "," + second, first + "," + second + "," + second} {
		g.fails(unheard+g.Sentinels[2].Addr, "--sentinel", listed, "rebalance", "--dry-run", "--timeout", "1")
	}
	g.prints("Not tried for sentinel "+g.Sentinels[2].Addr, "--sentinel", first+","+second, "check")
	g.succeeds("--sentinel", first, "rebalance", "--dry-run", "--skip", "127.0.0.1")

	noError(t, g.Fleet.Kill(syscall.SIGKILL, g.Sentinels[2]))
	g.succeeds("rebalance", "--yes")
}

func TestRebalanceWithoutFrontPortsNeedsOnlyOneSentinel(t *testing.T) {
	t.Parallel()
	c := ha.StartStrictCluster(t, ha.Options{}, 1)
	op := &operator{Fleet: c.Shards[0], t: t, cli: testenv.Ours.Tool(t, "valkey-cli")}
	g := &growing{operator: op, StrictCluster: c}
	g.addShard("two")
	g.prints("have equal shares", "--sentinel", g.Sentinels[0].Addr, "rebalance", "--yes")
}

func TestReloadKeepsServingAForgottenShard(t *testing.T) {
	t.Parallel()
	c := ha.StartStrictCluster(t, ha.Options{}, 2)
	s, forgotten := startClusterFront(t, c.Shards[0], reservePorts(t)), c.Shards[1]
	s.leadsTo(c.Shards...)
	id := replyOf(s.at(1), "CLUSTER", "MYID")
	for _, n := range forgotten.Sentinels {
		says(t, n, "OK", "SENTINEL", "REMOVE", forgotten.Name())
	}
	s.reload("has not learned the primary")
	wantReply(t, s.at(1), id, "CLUSTER", "MYID")
}

func TestFrontPortStartsBesideAForgottenShard(t *testing.T) {
	t.Parallel()
	c := ha.StartStrictCluster(t, ha.Options{}, 2)
	running := startClusterFront(t, c.Shards[0], reservePorts(t))
	says(t, running.at(1), "PONG", "PING")
	forgotten, other := c.Shards[0], c.Shards[1]
	wanted := []string{replyOf(running.at(0), "CLUSTER", "MYID"), replyOf(running.at(1), "CLUSTER", "MYID")}
	for _, n := range forgotten.Sentinels {
		says(t, n, "OK", "SENTINEL", "REMOVE", forgotten.Name())
	}

	first := reservePorts(t)
	options := []string{"--keep-sessions", "--cluster", "--name", other.Name(), "--wait-milliseconds", "500"}
	s := &clusterFront{service: newService(t, other, strconv.Itoa(first), options...), first: first}
	s.spawn()
	says(t, s.at(1), wanted[1], "CLUSTER", "MYID")
	wantReply(t, s.at(0), "no sentinel in reach watches the shard "+forgotten.Name(), "PING")
	wantReply(t, running.at(0), wanted[0], "CLUSTER", "MYID")
}

// The table of slots names only the front port that is asked, so a client that got it would never try another.
func TestCutOffPrimaryShowsAFrontPortsClientsNoSlotsAfterTheirWait(t *testing.T) {
	t.Parallel()
	f := ha.StartStrictCluster(t, ha.Options{Shipped: true, NoFront: true}, 1).Shards[0]
	hasty := startClusterFront(t, f, reservePorts(t), "--wait-milliseconds", "2000")
	patient := startClusterFront(t, f, reservePorts(t), "--wait-milliseconds", "600000")
	hasty.leadsTo(f)
	patient.leadsTo(f)
	primary := f.Settle(t)
	others := slices.DeleteFunc(slices.Concat(f.Sentinels, f.Servers), func(n *ha.Node) bool { return n == primary })
	noError(t, f.Kill(syscall.SIGKILL, others...))

	says(t, primary, "may have been replaced", "CLUSTER", "SLOTS")
	says(t, hasty.at(0), "may have been replaced", "CLUSTER", "SLOTS")
	wantReply(t, hasty.at(0), "may have been replaced", "CLUSTER", "SHARDS")
	wantReply(t, patient.at(0), strconv.Itoa(patient.first), "CLUSTER", "SLOTS")
}
