//go:build e2e

package ha_test

import (
	"bufio"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/valkey-io/valkey-go"

	"valkey/internal/slot"
	"valkey/testenv"
	"valkey/testenv/ha"
	"valkey/testenv/traffic"
)

// TestFleetGrowsToThreeShardsAndBack follows an operator from a strict fleet under load to a cluster, and back to one
// shard. Every client has its library's defaults.
func TestFleetGrowsToThreeShardsAndBack(t *testing.T) {
	t.Parallel()
	op := newOperator(t, ha.Options{Strict: true, Shipped: true, Lines: "appendonly yes\n"}, onSeparateMachines)
	op.ask(op.Settle(t), "FUNCTION", "LOAD", "#!lua name=kept\nredis.register_function('seven', function() return 7 end)")
	op.convertUnderLoad()

	c := &ha.StrictCluster{Shards: []*ha.Fleet{op.Fleet}}
	servers := c.Servers().Addrs()
	loads := []*counters{startGoRedisCounters(t, servers...), startValkeyGoCounters(t, servers...)}
	step := func(words ...string) {
		t.Helper()
		op.succeeds(words...)
		for _, load := range loads {
			load.awaitRound(t)
		}
	}
	for _, name := range []string{"two", "three"} {
		add := append([]string{"shard", "add", name}, ha.Cluster(c.StartSpare(t, name).Servers).Addrs()...)
		op.fails("every application needs a cluster client", add...)
		step(append(add, "--yes")...)
	}
	op.fails("add --yes", "rebalance")
	step("rebalance", "--yes")
	op.hasEqualShares(c)
	if got := op.ask(c.Shards[2].Settle(t), "FCALL", "seven", 0); got != "7" {
		t.Errorf("the function returns %s on a new shard", got)
	}

	step("shard", "remove", "three")
	op.killOnceUnused(c.Shards[2], loads)
	step("shard", "remove", "two")
	op.killOnceUnused(c.Shards[1], loads)
	c.Shards = c.Shards[:1]
	op.fails("is the last shard", "shard", "remove", ha.Name)
	op.hasEqualShares(c)
	for _, load := range loads {
		load.awaitRound(t)
		load.verify(t, op.Settle(t))
	}
}

// TestKilledRebalanceIsRunAgain kills a rebalance task and the primary of its target shard, and runs the task again.
// The second run has to wait until the first run's lease (its exclusive right to change the fleet) expires.
func TestKilledRebalanceIsRunAgain(t *testing.T) {
	t.Parallel()
	const keys = 2000
	c := ha.StartStrictCluster(t, ha.Options{User: "admin", Password: "secret"}, 1)
	op := &operator{
		Fleet: c.Shards[0], t: t, cli: testenv.Ours.Tool(t, "valkey-cli"), env: []string{"VALKEYCLI_AUTH=secret"},
	}
	client := redis.NewClusterClient(&redis.ClusterOptions{
		Addrs: c.Servers().Addrs(), Username: "admin", Password: "secret",
	})
	defer client.Close()
	_, err := client.Pipelined(t.Context(), func(p redis.Pipeliner) error {
		for i := range keys {
			p.Set(t.Context(), strconv.Itoa(i), i, 0)
		}
		return nil
	})
	op.check(err)
	two := c.StartSpare(t, "two")
	op.succeeds(append([]string{"shard", "add", "two"}, ha.Cluster(two.Servers).Addrs()...)...)

	op.stoppedAt("moved ", syscall.SIGKILL, "rebalance")
	lost := two.Settle(t)
	two.Crash(t, lost)
	op.succeeds("rebalance")
	op.check(two.Start(lost))
	op.hasEqualShares(c)
	for i := range keys {
		if got, err := client.Get(t.Context(), strconv.Itoa(i)).Int(); got != i || err != nil {
			testenv.Lost(t, "the key %d has %d, %v", i, got, err)
		}
	}
	if out := op.succeeds("rebalance"); !strings.Contains(out, "[unchanged]") {
		t.Error("a third run has found work")
	}
}

// TestShardIsAddedAndRemoved is a quick pass through the shard tasks, including the servers that they must refuse.
func TestShardIsAddedAndRemoved(t *testing.T) {
	t.Parallel()
	op := newOperator(t, ha.Options{Strict: true, Sharded: true}, nil)
	op.ask(op.Settle(t), "MSET", "a", 1, "b", 2)
	op.fails("mset (1 time)", "shard", "adopt", ha.Name)
	op.succeeds("shard", "adopt", ha.Name, "--yes")

	c := &ha.StrictCluster{Shards: []*ha.Fleet{op.Fleet}}
	spare := ha.Cluster(c.StartSpare(t, "two").Servers).Addrs()
	add := func(servers ...string) []string { return append([]string{"shard", "add", "--yes", "two"}, servers...) }
	op.fails("are the same server", add(spare[0], spare[1], spare[1])...)
	op.fails("belongs to "+ha.Name, add(spare[0], spare[1], op.Servers[2].Addr)...)
	op.fails("replicas that are not listed", add(spare[0], spare[1])...)
	op.succeeds(add(spare...)...)
	c.Settle(t)
	op.succeeds("shard", "remove", "two")
	c.Shards = c.Shards[:1]
	op.hasEqualShares(c)
	op.fails("was part of a cluster", add(spare...)...)
}

// onSeparateMachines gives each pair of a server and a sentinel its own IP address, because the task rolling works
// machine by machine.
func onSeparateMachines(_ *ha.Fleet, n *ha.Node, conf string) string {
	host := "127.0.0." + n.Name[len(n.Name)-1:]
	n.Addr = strings.Replace(n.Addr, "127.0.0.1", host, 1)
	conf = strings.Replace(conf, "bind 127.0.0.1", "protected-mode no\nbind "+host, 1)
	if strings.HasPrefix(n.Name, "sentinel") {
		return conf + "sentinel announce-ip " + host + "\n"
	}
	return conf + "replica-announce-ip " + host + "\ncluster-announce-ip " + host + "\n"
}

// convertUnderLoad restarts the fleet with the sharding directives and runs `shard adopt`. Neither a Sentinel client
// nor a client of the front port may notice.
func (op *operator) convertUnderLoad() {
	t := op.t
	application := traffic.NewApplication(t.Context(), traffic.TestPace)
	defer application.Stop()
	for _, route := range []ha.Route{ha.BySentinels, ha.ByFront} {
		client := op.ClientWithoutRetries(route)
		application.Queue("the queue by the "+string(route), client, client, 1, popMax)
	}
	op.fails("cluster-enabled yes is missing", "shard", "adopt", ha.Name, "--dry-run")
	op.rollServers(func(n *ha.Node) {
		lines, err := op.ShardConfig(n)
		op.check(err)
		op.check(op.Kill(syscall.SIGTERM, n))
		op.check(op.Configure(n, lines))
		op.check(op.Start(n))
	})
	op.succeeds("shard", "adopt", ha.Name)
	application.Check(t, "the conversion")
}

// rollServers runs the task rolling, and calls visit for each machine's server when the task reaches that machine.
func (op *operator) rollServers(visit func(*ha.Node)) {
	op.rollMachines(func(host string) {
		visit(op.Servers[slices.IndexFunc(op.Servers, func(n *ha.Node) bool { return strings.HasPrefix(n.Addr, host) })])
	})
}

func (op *operator) rollMachines(visit func(host string)) {
	c := op.command("rolling", "--exec", `echo "visit {host}" && read done`)
	in, err := c.StdinPipe()
	op.check(err)
	out, err := c.StdoutPipe()
	op.check(err)
	c.Stderr = c.Stdout
	op.check(c.Start())
	for lines := bufio.NewScanner(out); lines.Scan(); {
		op.t.Log(lines.Text())
		if host, found := strings.CutPrefix(lines.Text(), "visit "); found {
			visit(host)
			fmt.Fprintln(in)
		}
	}
	op.check(c.Wait())
}

// killOnceUnused kills a removed shard after a round in which it has redirected no client. The manual asks for a
// minute's wait instead, since valkey-go renews its map of slots only some time after a redirection.
func (op *operator) killOnceUnused(removed *ha.Fleet, loads []*counters) {
	t := op.t
	redirections := func() (counts []string) {
		for _, n := range removed.Servers {
			fields, err := ha.Info(n, "errorstats")
			op.check(err)
			counts = append(counts, fields["errorstat_MOVED"])
		}
		return counts
	}
	testenv.Eventually(t, testenv.Patience, "a round without "+removed.Name(), func() bool {
		before := redirections()
		for _, load := range loads {
			load.awaitRound(t)
		}
		return slices.Equal(before, redirections())
	})
	op.check(removed.Kill(syscall.SIGKILL, removed.Servers...))
}

func (op *operator) hasEqualShares(c *ha.StrictCluster) {
	op.t.Helper()
	c.Settle(op.t)
	for _, f := range c.Shards {
		runs, err := ha.SlotMap(f.Settle(op.t))
		op.check(err)
		owned := slot.SetOf(runs.Owned()...)
		if surplus := owned.Len() - slot.Count/len(c.Shards); surplus < 0 || surplus > 1 {
			op.t.Errorf("%s owns %v", f.Name(), owned.Ranges())
		}
	}
}

// counterKeys is enough to have several counters in every chunk of slots that moves.
const counterKeys = 100

// counters is a load that increments its keys in rounds. Each reply must equal the number of the round.
type counters struct {
	library string
	stop    func()

	mu     sync.Mutex
	rounds int64
	errors []string
	wrong  []string
}

func startGoRedisCounters(t *testing.T, addresses ...string) *counters {
	client := redis.NewClusterClient(&redis.ClusterOptions{Addrs: addresses})
	t.Cleanup(func() { client.Close() })
	return startCounters(t, "go-redis", func(key string) (int64, error) {
		return client.Incr(context.Background(), key).Result()
	})
}

func startValkeyGoCounters(t *testing.T, addresses ...string) *counters {
	client, err := valkey.NewClient(valkey.ClientOption{InitAddress: addresses})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return startCounters(t, "valkey-go", func(key string) (int64, error) {
		return client.Do(context.Background(), client.B().Incr().Key(key).Build()).AsInt64()
	})
}

func startCounters(t *testing.T, library string, increment func(key string) (int64, error)) *counters {
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	c := &counters{library: library, stop: func() {
		cancel()
		running.Wait()
	}}
	t.Cleanup(c.stop)
	running.Go(func() { // The goroutine ends in stop, after finishing its round.
		for round := int64(1); ctx.Err() == nil; round++ {
			for i := range counterKeys {
				count, err := increment(c.key(i))
				c.note(i, round, count, err)
			}
		}
	})
	return c
}

func (c *counters) key(i int) string { return c.library + ":" + strconv.Itoa(i) }

func (c *counters) note(i int, round, count int64, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case err != nil:
		c.errors = append(c.errors, err.Error())
	case count != round && len(c.errors) == 0: // After an error, a counter may lag behind the round.
		c.wrong = append(c.wrong, fmt.Sprintf("%s is %d in round %d", c.key(i), count, round))
	}
	if i == counterKeys-1 {
		c.rounds = round
	}
}

func (c *counters) finishedRounds() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.rounds
}

// awaitRound waits until every counter has been incremented from now on.
func (c *counters) awaitRound(t *testing.T) {
	t.Helper()
	next := c.finishedRounds() + 2 // The round under way does not count.
	testenv.Eventually(t, testenv.Patience, "a round of "+c.library, func() bool { return c.finishedRounds() >= next })
}

// verifyReplies ends the load, which must have had no error and no wrong count.
func (c *counters) verifyReplies(t *testing.T) {
	t.Helper()
	c.stop()
	if len(c.wrong) > 0 {
		testenv.Lost(t, "%d replies are wrong, and first %s", len(c.wrong), c.wrong[0])
	}
	if len(c.errors) > 0 {
		t.Fatalf("%s has got %d errors, and first %s", c.library, len(c.errors), c.errors[0])
	}
}

// verify is verifyReplies, and then reads the counters from a server that has all slots.
func (c *counters) verify(t *testing.T, primary *ha.Node) {
	t.Helper()
	c.verifyReplies(t)
	for i := range counterKeys {
		if v, err := ha.Ask(primary, testenv.Patience, "GET", c.key(i)); v != strconv.FormatInt(c.rounds, 10) {
			testenv.Lost(t, "after %d rounds %s is %v, %v", c.rounds, c.key(i), v, err)
		}
	}
	t.Logf("%s has made %d increments without an error", c.library, c.rounds*counterKeys)
}
