//go:build compat

package interop

import (
	"flag"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"valkey/testenv"
	"valkey/testenv/calls"
)

var (
	differentialSeed  = flag.Uint64("seed", 7, "of the calls that TestSameRepliesAsValkey makes up")
	differentialCalls = flag.Int("calls", 60_000, "how many it makes up per set of limits")
)

// differentialBatch is how many calls are sent at once.
const differentialBatch = 200

// incomparable are commands whose replies depend on the time of the call or on how a server keeps its data.
var incomparable = strings.Fields(`
	object|freq object|idletime object|help object|refcount ttl pttl httl hpttl
	expiretime pexpiretime hexpiretime hpexpiretime pfdebug pfselftest xinfo|help xgroup|help`)

// underLimits runs test with four sets of server arguments, under which values outgrow their compact encodings at once,
// soon, as usual, and never.
func underLimits(t *testing.T, test func(t *testing.T, seed uint64, args []string)) {
	t.Helper()
	for i, l := range []struct{ entries, bytes, node, depth string }{
		{"0", "64", "1", "1"}, {"8", "64", "8", "2"}, {"128", "64", "-2", "0"}, {"100000", "100000", "-5", "0"},
	} {
		args := append([]string{
			"--list-max-listpack-size", l.node, "--list-compress-depth", l.depth, "--set-max-intset-entries", l.entries,
			"--stream-node-max-entries", l.entries, "--appendonly", "yes",
		}, options...)
		for _, of := range []string{"--hash", "--set", "--zset"} {
			args = append(args, of+"-max-listpack-entries", l.entries, of+"-max-listpack-value", l.bytes)
		}
		t.Run(l.entries+" entries", func(t *testing.T) { test(t, *differentialSeed<<2+uint64(i), args) })
	}
}

func nextBatch(made *calls.Generator) [][]any {
	batch := make([][]any, differentialBatch)
	for i := range batch {
		for batch[i] == nil || tiesByChance(batch[i]) {
			batch[i] = made.Next()
		}
	}
	return batch
}

// tiesByChance is true for SORT with ALPHA and BY, or BY a constant without STORE. Valkey leaves equal weights in the
// order of its hash table.
func tiesByChance(call []any) bool {
	if !strings.HasPrefix(call[0].(string), "sort") {
		return false
	}
	constant := has(call, "constant") || has(call, "#")
	return has(call, "by") && (has(call, "alpha") || constant && !has(call, "store"))
}

func has(call []any, word string) bool {
	return slices.ContainsFunc(call, func(w any) bool { return strings.EqualFold(w.(string), word) })
}

// TestSameRepliesAsValkey sends calls generated from the declarations to this server and to Valkey. Each call must get
// the same reply, and both servers must have the same data, also after a save and reload.
func TestSameRepliesAsValkey(t *testing.T) {
	underLimits(t, func(t *testing.T, seed uint64, args []string) {
		t.Helper()
		theirs, ours := testenv.StartValkey(t, args...).Client(t), testenv.Start(t, args...).Client(t)
		made := calls.NewRaw(seed, slices.Concat(incomparable, calls.Random)...)
		for done := 0; done < *differentialCalls; done += differentialBatch {
			batch := nextBatch(made)
			sameReplies(t, ours, theirs, batch)
			sameValues(t, fmt.Sprint("after call ", done), ours, theirs, batch)
		}
		for _, c := range []*testenv.Client{ours, theirs} {
			if v := c.Do("DEBUG", "RELOAD"); v != testenv.Simple("OK") {
				t.Fatalf("DEBUG RELOAD: %v", v)
			}
		}
		sameValues(t, "after a reload", ours, theirs, nil)
	})
}

// TestSameCopiesAsValkey sends generated calls, including nondeterministic ones, to a primary of either program.
// Replicas of both programs, which join midway, must get the same data, and so must either program when started from
// the primary's append-only file.
func TestSameCopiesAsValkey(t *testing.T) {
	programs := []testenv.Program{testenv.Valkey, testenv.Ours}
	underLimits(t, func(t *testing.T, seed uint64, args []string) {
		t.Helper()
		for _, program := range programs {
			dir := t.TempDir()
			primary := program.StartIn(t, dir, args...)
			p, made := primary.Client(t), calls.New(seed, "pfselftest")
			write := func() {
				for range *differentialCalls / 4 / differentialBatch {
					p.Pipeline(nextBatch(made)...)
				}
			}
			write()
			var replicas []*testenv.Client
			for _, other := range programs {
				r := other.Start(t, args...).Client(t)
				testenv.Follow(t, r, primary.Addr)
				testenv.Linked(t, r)
				replicas = append(replicas, r)
			}
			write()
			for i, r := range replicas {
				testenv.SamePlace(t, p, r)
				sameValues(t, fmt.Sprintf("%v and its replica %v", program, programs[i]), p, r, nil)
			}
			primary.Stop(t)
			for _, other := range programs {
				again := other.StartIn(t, dir, args...)
				sameValues(t, fmt.Sprintf("%v from the file of %v", other, program), again.Client(t), replicas[0], nil)
				again.Stop(t)
			}
		}
	})
}

// sameValues compares the digests of two servers. It names a key that differs, with the last calls about it.
func sameValues(t *testing.T, what string, a, b *testenv.Client, last [][]any) {
	t.Helper()
	if testenv.Digest(t, a) != testenv.Digest(t, b) {
		testenv.Lost(t, "%s: the data differs: %s", what, calls.Differing(a, b, last))
		t.FailNow()
	}
	streams, _ := a.Do("KEYS", "stream:*").([]any)
	for _, key := range streams { // Digests do not cover consumer groups.
		if x, y := fmt.Sprint(a.Do("XPENDING", key, "group0")), fmt.Sprint(b.Do("XPENDING", key, "group0")); x != y {
			testenv.Lost(t, "%s: pending in %s are %s and %s", what, key, x, y)
			t.FailNow()
		}
	}
}

// unordered are commands whose replies have an order that each server is free to choose.
var unordered = strings.Fields(`keys smembers sunion sinter sdiff hkeys hvals hgetall`)

// timely matches the figures in stream replies that depend on the clock, or on Valkey's radix tree.
var timely = map[string]*regexp.Regexp{
	"xpending": regexp.MustCompile(`consumer\d \d+ `),
	"xinfo":    regexp.MustCompile(`(idle|inactive|radix-tree-nodes) \d+|\b\d{13}\b`),
}

// plain returns a reply as text, without the parts that may differ between servers.
func plain(call []any, reply any) string {
	name, text := call[0].(string), fmt.Sprintf("%#v", reply)
	switch {
	case name == "dump":
		return fmt.Sprintf("%T", reply)
	case timely[name] != nil:
		return timely[name].ReplaceAllString(fmt.Sprint(reply), "")
	case slices.Contains(unordered, name):
		words := strings.Fields(strings.NewReplacer("{", " ", "}", " ", ",", " ").Replace(text))
		slices.Sort(words)
		return strings.Join(words, " ")
	}
	return text
}
