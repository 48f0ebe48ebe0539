//go:build e2e

package ha_test

import (
	"os/exec"
	"strings"
	"testing"

	"valkey/testenv"
	"valkey/testenv/ha"
)

// TestTasksLookBeforeSlotsMove grows a fleet whose script, users and settings are not ready for that, and mends what
// the tasks name.
func TestTasksLookBeforeSlotsMove(t *testing.T) {
	t.Parallel()
	const lines = "loadmodule libsearch.so\nprimaryuser repl\nprimaryauth secret\n" +
		"user repl on >secret +psync +replconf +ping +cluster|syncslots\n"
	const library = "#!lua name=shop\nredis.register_function('stock', function() return 1 end)"
	op := newOperator(t, ha.Options{Strict: true, Sharded: true, Lines: lines}, nil)
	c, one := &ha.StrictCluster{Shards: []*ha.Fleet{op.Fleet}}, op.Settle(t)
	onAll := func(args ...any) {
		for _, n := range c.Servers() {
			op.ask(n, args...)
		}
	}
	sha := op.ask(one, "SCRIPT", "LOAD", "redis.call('INCR', KEYS[1]) return redis.call('INCR', 'b')")
	op.ask(one, "EVALSHA", sha, 1, "a")
	op.ask(one, "FT.CREATE", "ix", "SCHEMA", "n", "NUMERIC")
	op.fails(sha+" (1 time)", "shard", "adopt", ha.Name)
	op.succeeds("shard", "adopt", ha.Name, "--yes")

	op.succeeds("configure", "timeout", "900")
	spare := c.StartSpare(t, "two")
	add := append([]string{"shard", "add", "two"}, ha.Cluster(spare.Servers).Addrs()...)
	op.fails("differ in timeout", add...)
	op.succeeds(append(add, "--yes")...)
	op.fails("ACL SETUSER repl +@search +@write +select ~*", "rebalance", "--yes")
	// The index has to stay missing, and @write would let the shards create it in the background.
	onAll("ACL", "SETUSER", "repl", "+@write", "-ft._shard", "+select", "~*")

	op.ask(one, "EVALSHA", sha, 1, "a")
	op.ask(one, "FUNCTION", "LOAD", library)
	op.ask(spare.Servers[2], "ACL", "SETUSER", "former")
	findings := []string{sha + " (1 time)", "in timeout", "library shop", "user former", "repl +@search", "index ix"}
	named := func(want bool, out string) {
		t.Helper()
		for _, finding := range findings {
			if strings.Contains(out, finding) != want {
				t.Errorf("%q should be named: %t\n%s", finding, want, out)
			}
		}
	}
	named(true, op.succeeds("rebalance", "--dry-run"))

	two := spare.Settle(t)
	onAll("CONFIG", "RESETSTAT")
	onAll("ACL", "SETUSER", "repl", "+@search")
	onAll("ACL", "DELUSER", "former")
	op.ask(two, "FUNCTION", "LOAD", library)
	op.ask(one, "FT.ALTER", "ix", "SCHEMA", "ADD", "m", "NUMERIC") // A change is sent at once.
	op.succeeds("configure", "timeout", "900")
	named(false, op.succeeds("rebalance", "--yes"))

	op.ask(two, "ACL", "SETUSER", "late")
	op.prints("the user late of two is missing", "shard", "remove", "two", "--dry-run")

	op.ask(two, "FLUSHALL")
	out, err := exec.CommandContext(t.Context(), testenv.Ours.Tool(t, "valkey-check-aof"), "--before-flush", "last",
		"--dump", op.file(two, "before.rdb"), op.file(two, "appendonlydir")).CombinedOutput()
	if err != nil || !strings.Contains(string(out), "with 1 keys") {
		t.Errorf("the new shard's AOF gives %v: %s", err, out)
	}
}
