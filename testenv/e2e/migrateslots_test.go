//go:build e2e

package e2e

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
)

func awaitMigration(t *testing.T, n *testenv.Node, state string) {
	t.Helper()
	testenv.Eventually(t, deadline, "the latest migration of "+n.Addr+" is "+state, func() bool {
		jobs, _ := n.Do(t, "CLUSTER", "GETSLOTMIGRATIONS").([]any)
		return len(jobs) > 0 && strings.Contains(fmt.Sprint(jobs[0]), " state "+state+" ")
	})
}

func expectReply(t *testing.T, n *testenv.Node, want string, args ...any) {
	t.Helper()
	if got := fmt.Sprint(n.Do(t, args...)); !strings.HasPrefix(got, want) {
		t.Errorf("%.60v on %s: %.100s, want %.100s", args, n.Addr, got, want)
	}
}

// TestAtomicMigration moves slot 0, whose hash tag is {06S}, with module values and a write that arrives during the
// move.
func TestAtomicMigration(t *testing.T) {
	t.Parallel()
	c := testenv.StartCluster(t, 2, []testenv.Program{testenv.Ours, testenv.Ours, testenv.Ours, testenv.Ours},
		"--loadmodule", "libjson.so", "--loadmodule", "libvalkey_bloom.so")
	source := c[0]
	target := c[1]
	sourceReplica := c[2]
	targetReplica := c[3]
	document := "[" + strings.Repeat(`{"a":1.5,"b":"text"},`, 20_000) + "null]"
	expectReply(t, source, "OK", "JSON.SET", "{06S}json", "$", document)
	expectReply(t, source, "1", "BF.ADD", "{06S}bloom", "before")
	expectReply(t, source, "OK", "DEBUG", "SLOTMIGRATION", "PREVENT-PAUSE", 1)
	source.Order(t, "MIGRATESLOTS", "SLOTSRANGE", 0, 9, "NODE", target.ID)
	awaitMigration(t, target, "waiting-for-paused")
	expectReply(t, source, "1", "BF.ADD", "{06S}bloom", "meanwhile")
	awaitMigration(t, targetReplica, "occurring-on-primary")
	expectReply(t, target, "0", "DBSIZE")
	expectReply(t, source, "OK", "DEBUG", "SLOTMIGRATION", "PREVENT-PAUSE", 0)
	for _, n := range []*testenv.Node{source, target, targetReplica} {
		awaitMigration(t, n, "success")
	}
	kept(t, target.Do(t, "JSON.GET", "{06S}json"), document)
	kept(t, target.Do(t, "BF.MEXISTS", "{06S}bloom", "before", "meanwhile", "never"), "[1 1 0]")
	kept(t, targetReplica.Do(t, "DBSIZE"), "2")
	expectReply(t, source, "0", "DBSIZE")

	t.Run("a source can write to its slots only", func(t *testing.T) {
		link := target.Client(t)
		link.Do("CLUSTER", "SYNCSLOTS", "ESTABLISH", "SOURCE", source.ID, "NAME", source.ID, "SLOTSRANGE", 10, 10)
		must(t, link.Send(testenv.AppendCommand(nil, "DEL", "{06S}json")))
		awaitMigration(t, target, "failed")
		kept(t, target.Do(t, "DBSIZE"), "2")
	})
	t.Run("a promoted replica drops the keys of a lost slot", func(t *testing.T) {
		c.Settle(t)
		testenv.Eventually(t, deadline, "the replica has dropped the slot", func() bool {
			return sourceReplica.Do(t, "DBSIZE") == int64(0)
		})
		// Add keys to the slot, as if its deletion had not reached the replica.
		expectReply(t, sourceReplica, "OK", "DEBUG", "POPULATE", 100, "{06S}")
		expectReply(t, sourceReplica, "100", "DBSIZE")
		sourceReplica.Order(t, "FAILOVER", "TAKEOVER")
		expectReply(t, sourceReplica, "0", "DBSIZE")
	})
}

// startShards starts a source with slot 0, a target, and the given number of replicas, the first of which follows the
// source.
func startShards(t *testing.T, replicas int, args ...string) testenv.Cluster {
	t.Helper()
	return testenv.StartCluster(t, 2, slices.Repeat([]testenv.Program{testenv.Ours}, 2+replicas), args...)
}

// moveSlotZero moves slot 0 from source to target. It calls meanwhile once the target has the snapshot, and returns
// when the slot has moved.
func moveSlotZero(t *testing.T, source, target *testenv.Node, meanwhile func()) {
	t.Helper()
	expectReply(t, source, "OK", "DEBUG", "SLOTMIGRATION", "PREVENT-PAUSE", 1)
	source.Order(t, "MIGRATESLOTS", "SLOTSRANGE", 0, 0, "NODE", target.ID)
	awaitMigration(t, target, "waiting-for-paused")
	meanwhile()
	expectReply(t, source, "OK", "DEBUG", "SLOTMIGRATION", "PREVENT-PAUSE", 0)
	awaitMigration(t, source, "success")
}

func TestAtomicMigrationOverTLS(t *testing.T) {
	t.Parallel()
	trusted, err := testenv.NewAuthority(t.TempDir())
	must(t, err)
	other, err := testenv.NewAuthority(t.TempDir())
	must(t, err)
	_, err = trusted.Issue("node", testenv.Identity{})
	must(t, err)
	c := startShards(t, 0, "--tls-replication", "yes", "--tls-cert-file", trusted.CertFile("node"),
		"--tls-key-file", trusted.KeyFile("node"), "--tls-ca-cert-file", other.CAFile())
	source, target := c[0], c[1]
	port, err := testenv.FreePort()
	must(t, err)
	expectReply(t, target, "OK", "CONFIG", "SET", "tls-port", port, "tls-ca-cert-file", trusted.CAFile())
	testenv.Eventually(t, deadline, "the source knows the target's TLS port", func() bool {
		return strings.Contains(fmt.Sprint(source.Do(t, "CLUSTER", "SHARDS")), "tls-port "+port)
	})
	expectReply(t, source, "OK", "SET", "{06S}key", "before")

	source.Order(t, "MIGRATESLOTS", "SLOTSRANGE", 0, 0, "NODE", target.ID)
	awaitMigration(t, source, "failed")
	if job := fmt.Sprint(source.Do(t, "CLUSTER", "GETSLOTMIGRATIONS")); !strings.Contains(job, "unknown authority") {
		t.Errorf("a target that the source does not trust: %s", job)
	}

	expectReply(t, source, "OK", "CONFIG", "SET", "tls-ca-cert-file", trusted.CAFile())
	moveSlotZero(t, source, target, func() {
		expectReply(t, target, "id=", "CLIENT", "LIST", "LADDR", "127.0.0.1:"+port)
		expectReply(t, source, "16", "APPEND", "{06S}key", " and after")
	})
	kept(t, target.Do(t, "GET", "{06S}key"), "before and after")
}

// TestAtomicMigrationKeepsDatabases ends the snapshot in a different database from the one in which the following
// writes begin.
func TestAtomicMigrationKeepsDatabases(t *testing.T) {
	t.Parallel()
	c := startShards(t, 0, "--cluster-databases", "4")
	source, target := c[0], c[1]
	expectValues := func(key, want string) {
		t.Helper()
		get := []any{"GET", key}
		if got := fmt.Sprint(target.Client(t).Pipeline(get, []any{"SELECT", 3}, get)); got != want {
			testenv.Lost(t, "databases 0 and 3 have %s, want %s", got, want)
		}
	}
	source.Client(t).Pipeline([]any{"SET", "{06S}", "zero"}, []any{"SELECT", 3}, []any{"SET", "{06S}", "three"})
	moveSlotZero(t, source, target, func() {
		source.Client(t).Pipeline([]any{"APPEND", "{06S}", "+0"}, []any{"SELECT", 3}, []any{"APPEND", "{06S}", "+3"})
	})
	expectValues("{06S}", "[zero+0 OK three+3]")

	// Valkey 9.1.2 sends no SELECT 0 between its snapshot and its writes. The slot of b is 3300.
	link := target.Client(t)
	link.Do("CLUSTER", "SYNCSLOTS", "ESTABLISH", "SOURCE", source.ID, "NAME", source.ID, "SLOTSRANGE", 3300, 3300)
	word := func(w string) []any { return []any{"CLUSTER", "SYNCSLOTS", w} }
	for _, command := range [][]any{
		word("ACK"), {"SELECT", 3}, {"SET", "b", "snapshot"}, word("SNAPSHOT-EOF"), {"SET", "b", "write"},
		word("PAUSED"), word("FAILOVER-GRANTED"),
	} {
		must(t, link.Send(testenv.AppendCommand(nil, command...)))
	}
	testenv.Eventually(t, deadline, "the target owns the slot", func() bool {
		return strings.Contains(target.Members(t)[target.ID].Slots, "3300")
	})
	expectValues("b", "[write OK snapshot]")
}

// TestAnImportEvictsOnReplicasToo imports a slot into a full target, which must evict its own keys to make space.
func TestAnImportEvictsOnReplicasToo(t *testing.T) {
	t.Parallel()
	const own, imported, valueBytes = 200, 40, 20_000
	c := startShards(t, 2, "--maxmemory-policy", "allkeys-random", "--repl-backlog-size", "16kb")
	source := c[0]
	target := c[1]
	replica := c[3]
	expectReply(t, source, "OK", "DEBUG", "POPULATE", imported, "{06S}", valueBytes)
	client := target.Client(t)
	for i := range own {
		client.Do("SET", fmt.Sprint("{a}", i), strings.Repeat("v", valueBytes))
	}
	client.Do("WAIT", 1, deadline.Milliseconds())
	used, err := strconv.Atoi(testenv.Info(t, client, "used_memory"))
	must(t, err)
	client.Do("CONFIG", "SET", "maxmemory", used+imported*valueBytes/4)
	moveSlotZero(t, source, target, func() {})
	client.Do("CONFIG", "SET", "maxmemory", 0)
	kept(t, target.Do(t, "CLUSTER", "COUNTKEYSINSLOT", 0), fmt.Sprint(imported))
	if testenv.Info(t, client, "evicted_keys") == "0" {
		t.Fatal("nothing was evicted")
	}
	testenv.Holds(t, "the replica has the target's keys and no others", fmt.Sprint(target.Do(t, "DEBUG", "DIGEST")),
		func() any { return replica.Do(t, "DEBUG", "DIGEST") })
}

// TestAnImportThatDoesNotFitEvictsNothing moves more data than the target could hold even without its evictable keys.
func TestAnImportThatDoesNotFitEvictsNothing(t *testing.T) {
	t.Parallel()
	const own, valueBytes = 100, 20_000
	c := startShards(t, 0)
	source, target := c[0], c[1]
	client := target.Client(t)
	for i := range own {
		client.Do("SET", fmt.Sprint("{a}", i), strings.Repeat("v", valueBytes))
		client.Do("SET", fmt.Sprint("{a}volatile", i), strings.Repeat("v", valueBytes), "EX", 1000)
	}
	used, err := strconv.Atoi(testenv.Info(t, client, "used_memory"))
	must(t, err)
	for _, move := range []struct {
		policy string
		keys   int
	}{{"volatile-lru", 2 * own}, {"allkeys-lru", 4 * own}} {
		expectReply(t, source, "OK", "DEBUG", "POPULATE", move.keys, "{06S}", valueBytes)
		client.Do("CONFIG", "SET", "maxmemory", used+own*valueBytes/2, "maxmemory-policy", move.policy)
		source.Order(t, "MIGRATESLOTS", "SLOTSRANGE", 0, 0, "NODE", target.ID)
		awaitMigration(t, source, "failed")
		awaitMigration(t, target, "failed")
		kept(t, target.Do(t, "DBSIZE"), fmt.Sprint(2*own))
	}
}

// TestABigValueMovesInPieces requires a collection to arrive as many small commands, since each command blocks the
// target.
func TestABigValueMovesInPieces(t *testing.T) {
	t.Parallel()
	const elements, pieceMax = 3000, 100
	c := startShards(t, 0)
	source, target := c[0], c[1]
	adders := map[string]func(i int) []any{
		"hmset": func(i int) []any { return []any{"HSET", "{06S}hash", i, i} },
		"rpush": func(i int) []any { return []any{"RPUSH", "{06S}list", i} },
		"sadd":  func(i int) []any { return []any{"SADD", "{06S}set", i} },
		"zadd":  func(i int) []any { return []any{"ZADD", "{06S}zset", i, i} },
	}
	writer, digest := source.Client(t), []any{"DEBUG", "DIGEST"}
	for _, add := range adders {
		for first := 0; first < elements; first += pieceMax {
			command := add(first)
			for i := first + 1; i < first+pieceMax; i++ {
				command = append(command, add(i)[2:]...)
			}
			writer.Do(command...)
		}
	}
	writer.Do("SET", "{06S}string", strings.Repeat("0123456789", 100_000), "EX", 1000)
	var want any
	moveSlotZero(t, source, target, func() {
		for _, add := range adders {
			writer.Do(add(elements)...)
		}
		want = writer.Do(digest...)
	})
	kept(t, target.Do(t, digest...), fmt.Sprint(want))
	stats := fmt.Sprint(target.Do(t, "INFO", "commandstats"))
	for name := range adders {
		_, rest, _ := strings.Cut(stats, "cmdstat_"+name+":calls=")
		calls, _, _ := strings.Cut(rest, ",")
		if n, _ := strconv.Atoi(calls); n < elements/pieceMax {
			t.Errorf("%d elements have come in %d calls of %s", elements, n, name)
		}
	}
}

// TestKeysStayUntilTheTargetsReplicaHasThem cuts the link of the target's replica during each kind of move.
func TestKeysStayUntilTheTargetsReplicaHasThem(t *testing.T) {
	t.Parallel()
	c := startShards(t, 2)
	source, target, replica := c[0], c[1], c[3]
	expectReply(t, source, "OK", "SET", "{06S}key", "old")
	target.Order(t, "SETSLOT", 0, "IMPORTING", source.ID)
	source.Order(t, "SETSLOT", 0, "MIGRATING", target.ID)
	testenv.Eventually(t, deadline, "the source knows that all replicas have data", func() bool {
		return !strings.Contains(fmt.Sprint(source.Do(t, "CLUSTER", "SHARDS")), "loading")
	})
	expectReply(t, replica, "OK", "CONFIG", "SET", "primaryuser", "nobody", "primaryauth", "wrong")
	expectReply(t, target, "1", "CLIENT", "KILL", "TYPE", "replica")

	host, port, _ := net.SplitHostPort(target.Addr)
	expectReply(t, source, "ERR Only 0 of the target's 1 replicas", "MIGRATE", host, port, "{06S}key", 0, 300)
	// Inside a script MIGRATE stalls the source, so it gives up long before its timeout.
	expectReply(t, source, "ERR Only 0 of the target's 1 replicas",
		"EVAL", "return redis.call('MIGRATE', unpack(ARGV))", 0, host, port, "{06S}key", 0, time.Hour.Milliseconds())
	kept(t, source.Do(t, "GET", "{06S}key"), "old")
	expectReply(t, target, "0", "DBSIZE")
	target.Order(t, "SETSLOT", 0, "STABLE")
	source.Order(t, "SETSLOT", 0, "STABLE")

	source.Order(t, "MIGRATESLOTS", "SLOTSRANGE", 0, 0, "NODE", target.ID)
	awaitMigration(t, target, "waiting-for-paused")
	expectReply(t, source, "OK", "SET", "{06S}key", "new")
	expectReply(t, replica, "OK", "CONFIG", "SET", "primaryuser", "", "primaryauth", "")
	awaitMigration(t, source, "success")
	testenv.Eventually(t, deadline, "the replica shows the key", func() bool {
		return replica.Do(t, "DBSIZE") == int64(1)
	})
	kept(t, target.Do(t, "GET", "{06S}key"), "new")
}

// TestMigrateGoesOnOnceTheTargetsReplicaHasFailed migrates a key just after the target's replica has died. MIGRATE
// waits for that replica, and must succeed once the cluster notices its death.
func TestMigrateGoesOnOnceTheTargetsReplicaHasFailed(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for the node timeout")
	}
	t.Parallel()
	c := startShards(t, 2, "--cluster-node-timeout", "2000")
	source, target, replica := c[0], c[1], c[3]
	expectReply(t, source, "OK", "SET", "{06S}key", "old")
	target.Order(t, "SETSLOT", 0, "IMPORTING", source.ID)
	source.Order(t, "SETSLOT", 0, "MIGRATING", target.ID)
	testenv.Eventually(t, deadline, "the source knows that all replicas have data", func() bool {
		return !strings.Contains(fmt.Sprint(source.Do(t, "CLUSTER", "SHARDS")), "loading")
	})
	replica.Kill()

	host, port, _ := net.SplitHostPort(target.Addr)
	expectReply(t, source, "OK", "MIGRATE", host, port, "{06S}key", 0, time.Hour.Milliseconds())
	expectReply(t, target, "1", "DBSIZE")
}
