//go:build compat

package interop

import (
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"valkey/testenv"
	"valkey/testenv/calls"
)

// ofRedis8 are the commands that are new in Redis 8 or have new options there, plus commands that create data for them.
var ofRedis8 = strings.Fields(`xadd xtrim xdel xdelex xack xackdel xreadgroup xclaim xrange xgroup|create xgroup|destroy
	set delex digest get bitop setbit`)

// TestSameRepliesAsRedis8 compares the replies of this server and Redis 8 to generated calls of the commands in
// ofRedis8.
func TestSameRepliesAsRedis8(t *testing.T) {
	underLimits(t, func(t *testing.T, seed uint64, args []string) {
		t.Helper()
		theirs, ours := testenv.Redis8.Start(t, args...).Client(t), testenv.Start(t, args...).Client(t)
		made := calls.NewRedis8(seed).Only(ofRedis8...)
		for done := 0; done < *differentialCalls/2; done += differentialBatch {
			batch := slices.DeleteFunc(nextBatch(made), func(call []any) bool {
				return has(call, "claim") || setsEntriesRead(call) // What CLAIM returns depends on the clock.
			})
			got, want := ours.Pipeline(batch...), theirs.Pipeline(batch...)
			for i, call := range batch {
				_, refused := got[i].(testenv.Error)
				_, refusedToo := want[i].(testenv.Error)
				// The scripts in testenv/compat compare the error texts.
				if fmt.Sprint(got[i]) != fmt.Sprint(want[i]) && !(refused && refusedToo) {
					t.Fatalf("call %d: %.60q: %.200v, want %.200v", done+i, call, got[i], want[i])
				}
			}
		}
		sameState(t, "at the end", ours, theirs, "delivery", "deadline")
	})
}

// setsEntriesRead reports whether call has ENTRIESREAD, which may exceed the number of entries ever added. Redis caps
// the value, and Valkey does not.
func setsEntriesRead(call []any) bool { return has(call, "entriesread") }

// writer sends random Redis 8 writes: generated calls, and hand-written ones that the generator cannot derive from the
// command declarations.
type writer struct {
	all, newer *calls.Generator
	rand       *rand.Rand
}

func newWriter(seed uint64) *writer {
	return &writer{
		calls.NewRedis8(seed, "pfselftest", "pfdebug"), calls.NewRedis8(seed).Only(ofRedis8...),
		rand.New(rand.NewPCG(seed, 2)),
	}
}

func (w *writer) write(c *testenv.Client) {
	for range *differentialCalls / 8 / differentialBatch {
		n, far := w.rand.IntN(20), 4102444800000+w.rand.IntN(1000)
		c.Pipeline(slices.DeleteFunc(append(nextBatch(w.all), nextBatch(w.newer)...), setsEntriesRead)...)
		c.Pipeline(
			[]any{"XADD", "produced", "IDMP", n % 3, n, "MAXLEN", "~", 50, "*", "n", n},
			[]any{"XADD", "produced", "IDMPAUTO", n % 3, "*", "n", n},
			[]any{"XCFGSET", "produced", "IDMP-MAXSIZE", 5 + n/19},
			[]any{"HSETEX", "timed", "FIELDS", 1, n, "FIELDS", "PXAT", far},
			[]any{"HPEXPIREAT", "timed", far + 500, "FIELDS", 2, n, n + 1, "GT"},
			[]any{"HGETEX", "timed", "FIELDS", 1, n / 2, "PERSIST"},
			[]any{"HINCRBYFLOAT", "timed", "float", "0.5"},
			[]any{"SET", "compared", n, "IFNE", "x", "IFNE", "y", "XX"},
			[]any{"SET", "compared", n, "IFNE", "x", "NX"},
			[]any{"SET", "compared", "get", "IFNE", n, "KEEPTTL"},
		)
		if payload, ok := c.Do("DUMP", "timed").(string); ok {
			c.Do("RESTORE", "restored", 0, payload, "REPLACE")
		}
	}
}

// TestFromRedis8 moves random data from Redis to this server in every way.
func TestFromRedis8(t *testing.T) {
	underLimits(t, func(t *testing.T, seed uint64, args []string) {
		t.Helper()
		args = append(args, "--aof-use-rdb-preamble", []string{"yes", "no"}[seed%2])
		// Redis does not replicate all state of consumer groups, so compare with a Redis replica that loaded the same
		// snapshot.
		primary := testenv.Redis8.Start(t, append(args, "--repl-diskless-sync-delay", "60",
			"--repl-diskless-sync-max-replicas", "2")...)
		p, w := primary.Client(t), newWriter(seed)
		w.write(p)
		ours, theirs := testenv.Start(t, args...), testenv.Redis8.Start(t, append(args, "--repl-rdb-channel", "no")...)
		r, yardstick := ours.Client(t), theirs.Client(t)
		testenv.Follow(t, r, primary.Addr)
		testenv.Follow(t, yardstick, primary.Addr)
		w.write(p)
		p.Do("BGREWRITEAOF")
		testenv.Linked(t, r)
		w.write(p)
		testenv.SamePlace(t, p, r)
		testenv.SamePlace(t, p, yardstick)
		if failed := testenv.Info(t, r, "replica_first_failed_command"); failed != "" {
			t.Fatalf("the replica could not run %s", failed)
		}
		sameState(t, "by replication", r, yardstick)

		awaitRewrite(t, r)
		awaitRewrite(t, p)
		p.Do("SAVE")
		byFile := testenv.Ours.Prepare(t, t.TempDir(), options...)
		copyFile(t, filepath.Join(primary.Dir, "dump.rdb"), filepath.Join(byFile.Dir, "dump.rdb"))
		byFile.Launch(t)
		sameState(t, "by its data file", byFile.Client(t), p)
		byLog := startFromLog(t, testenv.Ours, primary, args)
		sameState(t, "by its AOF", byLog, startFromLog(t, testenv.Redis8, primary, args))
		sameState(t, "our AOF in Valkey", startFromLog(t, testenv.Valkey, ours, args), r, "max-deleted-entry-id")

		target := testenv.Start(t, options...)
		follower := testenv.Valkey.Start(t, options...).Client(t)
		testenv.Follow(t, follower, target.Addr)
		testenv.Linked(t, follower)
		host, port, _ := net.SplitHostPort(target.Addr)
		keys, _ := p.Do("KEYS", "*").([]any)
		migrate := append([]any{"MIGRATE", host, port, "", 0, 10_000, "COPY", "KEYS"}, keys...)
		if v := p.Do(migrate...); v != testenv.Simple("OK") {
			t.Fatalf("MIGRATE: %v", v)
		}
		testenv.SamePlace(t, target.Client(t), follower)
		sameState(t, "by MIGRATE", target.Client(t), p, "deadline")
		sameState(t, "by MIGRATE, on a Valkey replica", follower, target.Client(t))
	})
}

// TestValkeyFollowsWritesOfRedis8 checks that the commands adopted from Redis 8 reach a Valkey replica as commands that
// it knows.
func TestValkeyFollowsWritesOfRedis8(t *testing.T) {
	underLimits(t, func(t *testing.T, seed uint64, args []string) {
		t.Helper()
		primary, r := testenv.Start(t, args...), testenv.StartValkey(t, args...).Client(t)
		p := primary.Client(t)
		w := newWriter(seed)
		ours := testenv.Start(t, args...).Client(t)
		for _, replica := range []*testenv.Client{r, ours} {
			testenv.Follow(t, replica, primary.Addr)
			testenv.Linked(t, replica)
		}
		for range 4 {
			w.write(p)
			testenv.SamePlace(t, p, r)
			sameState(t, "on the replica", r, p, "delivery", "max-deleted-entry-id")
		}
		if n := testenv.Info(t, r, "unexpected_error_replies"); n != "0" {
			t.Errorf("Valkey could not run %s commands", n)
		}
		testenv.SamePlace(t, p, ours)
		if failed := testenv.Info(t, ours, "replica_first_failed_command"); failed != "" {
			t.Errorf("our replica could not run %s", failed)
		}
	})
}

// startFromLog starts a program with a copy of a running server's append-only folder.
func startFromLog(t *testing.T, program testenv.Program, from *testenv.Server, args []string) *testenv.Client {
	t.Helper()
	from.Client(t).Do("DEBUG", "SLEEP", 0) // One more round trip ensures that earlier writes are in the file.
	to := program.Prepare(t, t.TempDir(), args...)
	const folder = "appendonlydir"
	if err := os.CopyFS(filepath.Join(to.Dir, folder), os.DirFS(filepath.Join(from.Dir, folder))); err != nil {
		t.Fatal(err)
	}
	to.Launch(t)
	return to.Client(t)
}

// sameState compares all keys of database 0, with their expiry times and consumer groups, except for the aspects in
// ignored.
func sameState(t *testing.T, what string, ours, theirs *testenv.Client, ignored ...string) {
	t.Helper()
	keys, _ := theirs.Do("KEYS", "*").([]any)
	more, _ := ours.Do("KEYS", "*").([]any)
	if len(keys) == 0 {
		t.Fatalf("%s: there are no keys to compare", what)
	}
	for _, key := range append(keys, more...) {
		got, want := stateOf(ours, key), stateOf(theirs, key)
		for aspect := range want {
			if got[aspect] != want[aspect] && !slices.Contains(ignored, aspect) {
				testenv.Lost(t, "%s: %s of %v:\n%.1000s\nwant\n%.1000s", what, aspect, key, got[aspect], want[aspect])
				t.FailNow()
			}
		}
	}
}

// stateOf describes a key, aspect by aspect.
func stateOf(c *testenv.Client, key any) map[string]string {
	state := map[string]string{"deadline": fmt.Sprint(c.Do("PEXPIRETIME", key))}
	note := func(aspect string, v ...any) { state[aspect] += fmt.Sprintf("%q ", v) }
	sorted := func(command string) []any {
		list, _ := c.Do(command, key).([]any)
		slices.SortFunc(list, func(a, b any) int { return strings.Compare(a.(string), b.(string)) })
		return list
	}
	switch c.Do("TYPE", key) {
	case testenv.Simple("string"):
		note("value", c.Do("GET", key))
	case testenv.Simple("list"):
		note("value", c.Do("LRANGE", key, 0, -1))
	case testenv.Simple("set"):
		note("value", sorted("SMEMBERS"))
	case testenv.Simple("zset"):
		list, _ := c.Do("ZRANGE", key, 0, -1, "WITHSCORES").([]any)
		for pair := range slices.Chunk(list, 2) {
			note("value", pair[0], fmt.Sprint(testenv.Float(pair[1])+0))
		}
	case testenv.Simple("hash"):
		fields := sorted("HKEYS")
		note("value", fields, c.Do(append([]any{"HMGET", key}, fields...)...))
		note("field deadlines", fmt.Sprint(c.Do(append([]any{"HPEXPIRETIME", key, "FIELDS", len(fields)}, fields...)...)))
	case testenv.Simple("stream"):
		info := named(c.Do("XINFO", "STREAM", key, "FULL", "COUNT", 0))
		for _, name := range []string{"entries", "last-generated-id", "max-deleted-entry-id", "entries-added"} {
			state[name] = fmt.Sprint(info[name])
		}
		for _, group := range info["groups"].([]any) {
			g := named(group)
			note("groups", g["name"], g["last-delivered-id"])
			note("progress", fmt.Sprint(g["entries-read"]))
			for _, pending := range g["pending"].([]any) {
				note("pending", pending.([]any)[:2]...)
				note("delivery", fmt.Sprint(pending.([]any)[2:]))
			}
		}
	default:
		note("value", "missing")
	}
	return state
}

// named converts a reply of alternating names and values to a map.
func named(reply any) map[string]any {
	m := map[string]any{}
	for pair := range slices.Chunk(reply.([]any), 2) {
		m[pair[0].(string)] = pair[1]
	}
	return m
}
