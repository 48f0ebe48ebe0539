//go:build e2e

package ha_test

import (
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"valkey/internal/slot"
	"valkey/testenv"
	"valkey/testenv/ha"
)

func TestRestoreOfOneShard(t *testing.T) {
	t.Parallel()
	c := ha.StartStrictCluster(t, ha.Options{}, 2)
	first, second := c.Shards[0], c.Shards[1]
	op := &operator{Fleet: first, t: t, cli: testenv.Ours.Tool(t, "valkey-cli")}
	op.settle()
	// The keys b, c and a are in the slots 3300, 7365 and 15495.
	owners := map[string]*ha.Node{"b": first.Settle(t), "c": first.Settle(t), "a": second.Settle(t)}
	setAll := func(value string) {
		for key, n := range owners {
			op.ask(n, "SET", key, value)
		}
	}
	restores := func(restored string, words ...string) {
		t.Helper()
		setAll("later")
		op.succeeds(append(words, "--yes")...)
		for key, n := range owners {
			want := "later"
			if strings.Contains(restored, key) {
				want = "saved"
			}
			if got := op.ask(n, "GET", key); got != want {
				testenv.Lost(t, "after %v, the key %s is %s", words, key, got)
			}
		}
	}
	name, folder := second.Name(), t.TempDir()
	load := func(library, result string) {
		op.ask(owners["a"], "FUNCTION", "LOAD", "REPLACE",
			"#!lua name="+library+"\nserver.register_function('"+library+"', function() return "+result+" end)")
	}
	for _, library := range []string{"same", "edited", "retired"} {
		load(library, "1")
	}
	setAll("saved")
	op.succeeds("backup", "all.rdb")
	op.succeeds("backup", "own.rdb", "--shard", name)
	op.check(exec.CommandContext(t.Context(), op.cli, "--cluster", "backup", owners["a"].Addr, folder).Run())

	load("edited", "2")
	load("recent", "1")
	op.ask(owners["a"], "FUNCTION", "DELETE", "retired")
	for _, file := range []string{"all.rdb", "own.rdb", folder} {
		op.prints("restore adds the function library retired, changes the function library edited, deletes the function "+
			"library recent:", "restore", file, "--shard", name, "--dry-run")
	}

	restores("abc", "--primary-name", name, "restore", "all.rdb")
	setAll("later")
	op.ask(owners["a"], "FLUSHALL")
	for _, words := range [][]string{{"all.rdb"}, {folder}, {"all.rdb", "--keys", "*"}, {folder, "--database", "0"}} {
		op.fails("--shard "+name, append([]string{"--primary-name", name, "restore", "--yes"}, words...)...)
	}
	op.fails("none of the slots", "restore", "own.rdb", "--shard", first.Name(), "--yes")
	op.fails("no primary is called", "restore", "all.rdb", "--shard", "absent", "--yes")
	restores("a", "--primary-name", name, "restore", "own.rdb")
	restores("a", "--primary-name", name, "restore", "all.rdb", "--keys", "a")
	restores("a", "restore", "all.rdb", "--shard", name, "--keys", "*", "--delete-extra")

	op.check(c.Move(t.Context(), first, second, slot.Range{First: 7000, Last: 7999}))
	c.Settle(t)
	owners["c"] = owners["a"]
	restores("ac", "restore", folder, "--shard", name)
	op.fails("would be emptied", "restore", "own.rdb", "--shard", name, "--yes")
	restores("a", "restore", "own.rdb", "--shard", name, "--keys", "*", "--delete-extra")

	// Beside another primary, a script needs the name to choose the cluster.
	host, port, _ := strings.Cut(testenv.Start(t).Addr, ":")
	op.ask(op.Sentinels[0], "SENTINEL", "MONITOR", "other", host, port, 2)
	op.prints("ALL 2 shards", "--primary-name", name, "restore", "all.rdb", "--dry-run")

	op.check(first.Kill(syscall.SIGKILL, first.Servers...))
	delete(owners, "b")
	op.fails("--shard NAME", "--primary-name", name, "restore", "all.rdb", "--yes")
	restores("ac", "restore", "all.rdb", "--shard", name)
	op.succeeds("backup", "alone.rdb", "--shard", name)
	if v := op.valueIn(filepath.Join(op.Dir, "alone.rdb"), "c"); v != "saved" {
		testenv.Lost(t, "the shard's backup has %s", v)
	}
}
