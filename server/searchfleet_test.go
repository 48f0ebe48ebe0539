package server_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"valkey/internal/vfs"
	"valkey/testenv"
)

// searchNode is a server that can be started again on its disk.
type searchNode struct {
	*testenv.Client
	t       *testing.T
	disk    vfs.FS
	dir     string
	port    string
	args    []string
	stop    func()
	primary *searchNode // nil for a primary
}

func startSearchNode(t *testing.T, args ...string) *searchNode {
	t.Helper()
	port, err := testenv.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	n := &searchNode{t: t, disk: vfs.NewMem(), dir: t.TempDir(), port: port, args: slices.Concat(args, []string{
		"--port", port, "--loadmodule", "search", "--loadmodule", "json", "--repl-diskless-sync-delay", "0",
	})}
	n.Client, n.stop = onDisk(t, n.disk, n.dir, n.args...)
	t.Cleanup(func() { n.stop() })
	return n
}

func (n *searchNode) must(command ...any) {
	n.t.Helper()
	if err, failed := n.Do(command...).(testenv.Error); failed {
		n.t.Fatalf("%v: %s", command, err)
	}
}

func (n *searchNode) await(field, value string) {
	n.t.Helper()
	testenv.Eventually(n.t, time.Minute, field+" is "+value, func() bool {
		return testenv.Info(n.t, n.Client, field) == value
	})
}

func (n *searchNode) follow(primary *searchNode) {
	n.t.Helper()
	n.primary = primary
	testenv.Follow(n.t, n.Client, "127.0.0.1:"+primary.port)
	testenv.Linked(n.t, n.Client)
}

func (n *searchNode) restart() {
	n.t.Helper()
	n.await("aof_rewrite_in_progress", "0")
	n.await("rdb_bgsave_in_progress", "0")
	if testenv.Info(n.t, n.Client, "aof_enabled") == "0" {
		n.must("SAVE")
	}
	n.stop()
	n.Client, n.stop = onDisk(n.t, n.disk, n.dir, n.args...)
	if n.primary != nil {
		n.follow(n.primary)
	}
}

// searchFleet is a primary and its replica, with the model's indexes in two databases.
type searchFleet struct{ primary, replica *searchNode }

func (f *searchFleet) define(db int) {
	f.primary.must("SELECT", db)
	for _, command := range modelIndexes() {
		f.primary.must(command...)
	}
}

// events returns, by name, the disruptions that a test applies to the fleet between writes.
func (f *searchFleet) events() map[string]func() {
	return map[string]func(){
		"SWAPDB":       func() { f.primary.must("SWAPDB", 0, 1) },
		"DEBUG RELOAD": func() { f.primary.must("DEBUG", "RELOAD") },
		"FLUSHDB": func() {
			f.primary.must("SELECT", 1)
			f.primary.must("FLUSHDB", "ASYNC")
			f.define(1)
		},
		"new indexes": func() {
			f.primary.must("SELECT", 0)
			for _, command := range modelIndexes() {
				f.primary.must("FT.DROPINDEX", command[1])
			}
			f.define(0)
		},
		"eviction": func() {
			used, _ := strconv.Atoi(testenv.Info(f.primary.t, f.primary.Client, "used_memory"))
			before := testenv.Info(f.primary.t, f.primary.Client, "evicted_keys")
			testenv.Eventually(f.primary.t, time.Minute, "keys are evicted", func() bool {
				used -= 8 << 10
				f.primary.must("CONFIG", "SET", "maxmemory", used, "maxmemory-policy", "allkeys-random")
				return testenv.Info(f.primary.t, f.primary.Client, "evicted_keys") != before
			})
			f.primary.must("CONFIG", "SET", "maxmemory", 0)
		},
		"a restart of the replica": f.restartReplica,
		"a rewrite and a restart": func() {
			f.primary.Do("BGREWRITEAOF")
			f.primary.await("aof_rewrite_scheduled", "0")
			f.primary.restart()
			f.replica.must("REPLICAOF", "NO", "ONE") // This also forces a full sync, without waiting for the next reconnect.
			f.replica.must("SET", "diverged", 1)
			f.replica.follow(f.primary)
		},
		"a failover": func() {
			testenv.SamePlace(f.primary.t, f.primary.Client, f.replica.Client)
			f.primary, f.replica = f.replica, f.primary
			f.primary.primary = nil
			f.primary.must("REPLICAOF", "NO", "ONE")
			f.replica.follow(f.primary)
		},
	}
}

func (f *searchFleet) restartReplica() { f.replica.restart() }

// TestSearchEqualsBruteForce: whatever has happened to a primary and its replica, each answers every query as brute
// force over its keyspace does.
func TestSearchEqualsBruteForce(t *testing.T) {
	for seed, args := range [][]string{
		{"--appendonly", "yes", "--repl-diskless-load", "swapdb"},
		{"--appendonly", "yes", "--aof-use-rdb-preamble", "no", "--io-threads", "2"},
		{"--appendonly", "no", "--repl-diskless-load", "flush-before-load"},
	} {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			m := model{rand.New(rand.NewPCG(uint64(seed), 31))}
			f := &searchFleet{startSearchNode(t, args...), startSearchNode(t, args...)}
			f.define(0)
			f.replica.follow(f.primary)
			f.define(1)
			events, matches := f.events(), 0
			names := slices.Sorted(maps.Keys(events))
			m.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
			for _, name := range names {
				f.write(m, 250)
				events[name]()
				f.primary.must("DEBUG", "SET-ACTIVE-EXPIRE", m.IntN(2))
				f.write(m, 50)
				matches += f.check(t, m, "after "+name)
			}
			if matches < 10_000 {
				t.Errorf("the queries had only %d matches", matches)
			}
		})
	}
}

func (f *searchFleet) write(m model, each int) {
	var commands [][]any
	for db := range 2 {
		commands = append(commands, []any{"SELECT", db})
		for range each {
			commands = append(commands, m.write())
		}
	}
	f.primary.Pipeline(commands...)
}

func (f *searchFleet) check(t *testing.T, m model, when string) (matches int) {
	t.Helper()
	settled := time.Now().Add((modelTTLMs + 2) * time.Millisecond)
	testenv.Eventually(t, time.Minute, "short deadlines pass", func() bool { return time.Now().After(settled) })
	testenv.SamePlace(t, f.primary.Client, f.replica.Client)
	for _, n := range []*searchNode{f.replica, f.primary} {
		for db := range 2 {
			n.must("SELECT", db)
			for _, command := range modelIndexes() {
				what := fmt.Sprintf("%s, database %d, replica: %v", when, db, n == f.replica)
				matches += m.check(t, what, n.Client, command[1].(string))
			}
		}
	}
	return matches
}

// TestSearchDefinitionsLast checks that added fields, aliases and the key deletions of a dropped index survive
// restarts, a failover and an AOF rewrite.
func TestSearchDefinitionsLast(t *testing.T) {
	const keys = 1000 // enough to take several time slices
	for _, args := range [][]string{
		{"--appendonly", "yes", "--aof-use-rdb-preamble", "no"}, {"--appendonly", "no"},
	} {
		f := &searchFleet{startSearchNode(t, args...), startSearchNode(t, args...)}
		f.replica.follow(f.primary)
		fillHashes(f.primary.Client, keys)
		for _, command := range []string{
			"HSET kept n 7", "FT.CREATE idx PREFIX 1 k SKIPINITIALSCAN SCHEMA t TAG", "FT.ALIASADD deleted idx",
			"FT.ALIASDEL deleted", "FT.CREATE purged PREFIX 1 d: SCHEMA n NUMERIC", "FT.ALIASADD orphan purged",
			"FT.ALIASADD moved purged", "FT.SEARCH purged *", "FT.ALIASUPDATE moved idx", "FT.ALTER moved SCHEMA ADD n NUMERIC",
			"FT.DROPINDEX orphan DD",
		} {
			f.primary.must(words(command)...)
		}
		fillHashes(f.primary.Client, keys)
		f.primary.Pipeline(words("FT.CREATE unfilled PREFIX 1 d: SCHEMA n NUMERIC"), words("FT.DROP unfilled"))
		events := f.events()
		events["nothing"] = func() {}
		for _, name := range []string{"nothing", "a restart of the replica", "a failover", "a rewrite and a restart"} {
			events[name]()
			f.primary.must("DEL", "diverged")
			testenv.SamePlace(t, f.primary.Client, f.replica.Client)
			for _, n := range []*searchNode{f.primary, f.replica} {
				got := fmt.Sprint(n.Pipeline(words("DBSIZE"), words("FT._LIST"), words("FT.SEARCH moved @n:[7,7] NOCONTENT")))
				if got != "[1 [idx] [1 kept]]" {
					t.Fatalf("%v, after %s: %s", args, name, got)
				}
				wantReply(t, n.Do("FT.INFO", "deleted"), "not found")
				wantReply(t, n.Do("FT.INFO", "orphan"), "not found")
			}
		}
	}
}
