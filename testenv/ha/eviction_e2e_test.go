//go:build e2e

package ha_test

import (
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"valkey/testenv"
	"valkey/testenv/ha"
)

// cacheBesideJobs keeps the backlog small, since it counts among what cannot be evicted.
const cacheBesideJobs = "repl-backlog-size 64kb\nmaxmemory 16mb\nmaxmemory-policy allkeys-lru\nevictable-databases 1\n"

// fillCache writes 30 MB to database 1.
func fillCache(t *testing.T, n *ha.Node, prefix string) {
	t.Helper()
	c, value := redis.NewClient(&redis.Options{Addr: n.Addr, DB: 1}), strings.Repeat("x", 10_000)
	defer c.Close()
	for i := range 3000 {
		if err := c.Set(t.Context(), prefix+strconv.Itoa(i), value, 0).Err(); err != nil {
			t.Fatal(err)
		}
	}
}

func TestStatusAndCheckWatchEvictableDatabases(t *testing.T) {
	t.Parallel()
	f := ha.Start(t, ha.Options{Lines: cacheBesideJobs})
	op := &operator{Fleet: f, t: t, cli: testenv.Ours.Tool(t, "valkey-cli")}
	primary := op.Settle(t)
	for _, s := range op.Sentinels {
		op.ask(s, "SENTINEL", "DEBUG", "info-period", 100)
	}
	awaitWarning := func(want bool) {
		t.Helper()
		testenv.Eventually(t, testenv.Patience, "status follows the spared keys", func() bool {
			return strings.Contains(op.succeeds("status"), "[little-to-evict]") == want
		})
	}
	op.ask(primary, "SET", "job", "kept")
	fillCache(t, primary, "")
	op.succeeds("check")
	awaitWarning(false)
	op.fails("has no key in those databases", "configure", "evictable-databases", "2", "--yes")

	pushed, job := 0, strings.Repeat("j", 10_000)
	unevictable := regexp.MustCompile(`mem_unevictable:(\d+)`)
	for bytes := 0; bytes < 16<<20/100*93; pushed++ {
		op.ask(primary, "RPUSH", "queue", job)
		bytes, _ = strconv.Atoi(unevictable.FindStringSubmatch(op.ask(primary, "INFO", "memory"))[1])
	}
	awaitWarning(true)
	says(t, primary, "OK", "SET", "still", "written")
	op.fails("it may not evict", "configure", "maxmemory", "8mb", "--yes")
	op.fails("database 0 has keys that are spared now", "configure", "evictable-databases", "all")
	op.fails("names database 16", "configure", "evictable-databases", "1 16", "--yes")
	if op.ask(primary, "LLEN", "queue") != strconv.Itoa(pushed) || op.ask(primary, "GET", "job") != "kept" {
		testenv.Lost(t, "spared keys were evicted")
	}
	op.ask(primary, "DEL", "queue")
	awaitWarning(false)

	replica := op.Servers[0]
	if replica == primary {
		replica = op.Servers[1]
	}
	op.ask(replica, "CONFIG", "SET", "evictable-databases", "0 1")
	op.fails(replica.Addr+" differs in evictable-databases", "check")
	if out := op.succeeds("status"); !strings.Contains(out, `evictable-databases: "0 1", and the primary has "1"`) {
		t.Errorf("status does not show the lists:\n%s", out)
	}
	op.succeeds("configure", "evictable-databases", "1")
	op.succeeds("check")
}

func TestRestoreMakesRoomOnlyForSparedKeys(t *testing.T) {
	t.Parallel()
	f := ha.Start(t, ha.Options{Lines: cacheBesideJobs})
	op := &operator{Fleet: f, t: t, cli: testenv.Ours.Tool(t, "valkey-cli")}
	primary, dump := op.Settle(t), filepath.Join(t.TempDir(), "dump.rdb")
	const jobs = 300
	for i := range jobs {
		op.ask(primary, "SET", i, strings.Repeat("j", 10_000))
	}
	fillCache(t, primary, "old")
	op.succeeds("backup", dump)
	op.ask(primary, "FLUSHDB")
	fillCache(t, primary, "new")

	op.fails("before it evicts keys", "restore", dump, "--database", "1", "--yes", "--no-save")
	op.succeeds("restore", dump, "--database", "0", "--yes", "--no-save")
	says(t, primary, strconv.Itoa(jobs), "DBSIZE")
}

func TestRebalancePlansForSparedKeys(t *testing.T) {
	t.Parallel()
	c := ha.StartStrictCluster(t, ha.Options{Lines: cacheBesideJobs}, 1)
	op := &operator{Fleet: c.Shards[0], t: t, cli: testenv.Ours.Tool(t, "valkey-cli")}
	source := op.Settle(t)
	// Two queues of 4 MB lie in the half that would move, and the target has room for one of them.
	for range 400 {
		op.ask(source, "RPUSH", "a", strings.Repeat("j", 10_000))
		op.ask(source, "RPUSH", "d", strings.Repeat("j", 10_000))
	}
	two := c.StartSpare(t, "two")
	op.succeeds(append([]string{"shard", "add", "two"}, ha.Cluster(two.Servers).Addrs()...)...)
	target := two.Settle(t)
	setOnTarget := func(name, value string) {
		for _, n := range two.Servers {
			op.ask(n, "CONFIG", "SET", name, value)
		}
	}
	setOnTarget("evictable-databases", "2")
	op.fails(`differ in evictable-databases ("1" and "2")`, "check")
	for _, list := range []string{"all", "0 1"} {
		setOnTarget("evictable-databases", list)
		op.fails("could evict keys that", "rebalance", "--yes")
	}
	setOnTarget("evictable-databases", "1")
	setOnTarget("maxmemory", "8mb")

	// More cache is to move than the target can hold, so no choice of slots fits without evictions.
	op.ask(source, "CONFIG", "SET", "maxmemory", 0)
	fillCache(t, source, "")
	if out := op.succeeds("rebalance", "--yes"); !strings.Contains(out, "chosen by their bytes") {
		t.Errorf("the plan overfills the target with spared keys:\n%s", out)
	}
	op.hasEqualShares(c)
	if strings.Contains(op.ask(target, "INFO", "stats"), "evicted_keys:0") {
		t.Error("the target has evicted nothing")
	}
	op.fails("outside evictable-databases: raise maxmemory", "shard", "remove", op.Name(), "--yes")
	if keys := op.ask(source, "DBSIZE") + "+" + op.ask(target, "DBSIZE"); keys != "2+0" && keys != "1+1" {
		testenv.Lost(t, "the shards have %s of 2 spared keys", keys)
	}
}

func TestMovesKeepKeysSpared(t *testing.T) {
	t.Parallel()
	op, old := newMovingFleet(t, testenv.Ours)
	op.ask(old, "SET", "job", "kept")
	op.ask(old, "CONFIG", "SET", "evictable-databases", "1")
	op.fails("could evict keys that", "cut-over", "--yes")
	op.ask(old, "CONFIG", "SET", "evictable-databases", "all")
	op.succeeds("cut-over", "--yes")

	op.succeeds("configure", "evictable-databases", "1")
	op.succeeds("configure", "maxmemory-policy", "allkeys-lru")
	op.succeeds("configure", "maxmemory", "1gb")
	op.fails("could evict keys that", "go-back", "--yes")
	says(t, old, "slave", "ROLE")

	op.succeeds("configure", "maxmemory-policy", "noeviction")
	op.succeeds("configure", "evictable-databases", "all")
	op.succeeds("go-back", "--yes")
	holds(t, old, "kept", "GET", "job")
}
