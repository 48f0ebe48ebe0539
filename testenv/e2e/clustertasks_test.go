//go:build e2e

package e2e

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"valkey/testenv"
)

func cliCommand(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	return exec.CommandContext(t.Context(), testenv.Ours.Tool(t, "valkey-cli"), args...)
}

func cliFails(t *testing.T, cause string, args ...string) {
	t.Helper()
	if out, err := cliCommand(t, args...).CombinedOutput(); err == nil || !strings.Contains(string(out), cause) {
		t.Fatalf("%v ends with %v and without %q:\n%s", args, err, cause, out)
	}
}

// TestClusterRestore runs on nodes with CONFIG disabled. It restores onto another layout of slots while a replica is
// down, and then undoes that from the folder where the restore saved the old data.
func TestClusterRestore(t *testing.T) {
	t.Parallel()
	const keys = 300
	servers, addrs := createCluster(t, "--rename-command", "CONFIG", "")
	c := redis.NewClusterClient(&redis.ClusterOptions{Addrs: addrs[:1], ReadTimeout: deadline})
	t.Cleanup(func() { c.Close() })
	for i := range keys {
		must(t, c.HSet(t.Context(), fmt.Sprint("k", i), "f", i).Err())
	}
	// A field TTL makes this shard's dump need a newer RDB format than the others.
	must(t, c.HExpire(t.Context(), "k0", time.Hour, "f").Err())
	call := []string{"--cluster-only-primaries", "--cluster", "call", addrs[0]}
	for name, args := range map[string][]string{
		"last":   slices.Concat([]string{"-x"}, call, []string{"FUNCTION", "LOAD"}),
		"tagged": slices.Concat([]string{"-X", "code"}, call, []string{"FUNCTION", "LOAD", "code"}),
	} {
		load := cliCommand(t, args...)
		load.Stdin = strings.NewReader("#!lua name=" + name + "\nserver.register_function('" + name + "', function() end)")
		if out, err := load.CombinedOutput(); err != nil || strings.Count(string(out), ": "+name) != 3 {
			t.Fatalf("%v: %v\n%s", args, err, out)
		}
	}
	folder, replaced := t.TempDir(), filepath.Join(t.TempDir(), "replaced")
	runCLI(t, "--cluster", "backup", addrs[0], folder)
	runCLI(t, append(call, "FLUSHALL")...)
	runCLI(t, append(call, "FUNCTION", "FLUSH")...)
	first := servers[0].Client(t)
	runCLI(t, "--cluster", "reshard", addrs[0], "--cluster-from", first.Do("CLUSTER", "MYID").(string), "--cluster-to",
		servers[1].Client(t).Do("CLUSTER", "MYID").(string), "--cluster-slots", "2000", "--cluster-yes",
		"--cluster-use-atomic-slot-migration")
	must(t, c.Set(t.Context(), "later", "write", 0).Err())
	servers[5].Kill()

	cliFails(t, "add --yes", "--cluster", "restore", addrs[0], folder)
	runCLI(t, "--cluster", "restore", addrs[0], folder, "--save-to", replaced, "--cluster-yes")
	stays(t, c.Exists(t.Context(), "later"), 0)
	for i := range keys {
		stays(t, c.HGet(t.Context(), fmt.Sprint("k", i), "f"), fmt.Sprint(i))
	}
	if left := c.HTTL(t.Context(), "k0", "f").Val(); len(left) != 1 || left[0] <= 0 {
		testenv.Lost(t, "the field's TTL is restored as %v", left)
	}
	for _, s := range servers[:5] {
		awaitReply(t, s.Client(t), "tagged", "FUNCTION", "LIST")
	}
	runCLI(t, "--cluster", "restore", addrs[0], replaced, "--in-place", "--yes")
	stays(t, c.Get(t.Context(), "later"), "write")
	stays(t, c.DBSize(t.Context()), 1)

	files, _ := filepath.Glob(filepath.Join(folder, fmt.Sprint("*", first.Do("CLUSTER", "MYID"), ".rdb")))
	outdated, err := os.ReadFile(files[0])
	must(t, err)
	for _, step := range []string{"BEGIN", "STAGE"} {
		begins(t, first.Do("LOADRDB", step, len(outdated)), "OK")
		begins(t, first.Do("LOADRDB", "APPEND", outdated), "1")
		awaitReply(t, first, "state loaded", "LOADRDB", "STATUS")
		begins(t, first.Do("LOADRDB", "COMMIT"), "OK")
		awaitReply(t, first, "does not own", "LOADRDB", "STATUS")
	}
	cliFails(t, "is one shard of a backup", "--cluster", "restore", addrs[0], files[0], "--yes")
	must(t, os.Remove(files[0]))
	cliFails(t, "no such file", "--cluster", "restore", addrs[0], folder, "--yes")
}

func TestClusterRestoreTakesAFleetsDump(t *testing.T) {
	t.Parallel()
	c, single := startShards(t, 0, "--cluster-databases", "2"), testenv.Start(t)
	old, dump := single.Client(t), filepath.Join(single.Dir, "dump.rdb")
	old.Do("FUNCTION", "LOAD", "#!lua name=lib\nserver.register_function('one', function() return 1 end)")
	for db := range 3 {
		old.Do("SELECT", db)
		old.Do("MSET", "a", db, "b", db) // The keys a and b belong to different shards.
	}
	begins(t, old.Do("SAVE"), "OK")
	expectReply(t, c[0], "OK", "SET", "b", "present")
	cliFails(t, "needs 3 databases", "--cluster", "restore", c[0].Addr, dump, "--yes")
	kept(t, c[0].Do(t, "GET", "b"), "present")

	old.Do("FLUSHDB")
	begins(t, old.Do("SAVE"), "OK")
	runCLI(t, "--cluster", "restore", c[0].Addr, dump, "--yes")
	for i, key := range []string{"b", "a"} {
		replies := c[i].Client(t).Pipeline([]any{"GET", key}, []any{"SELECT", 1}, []any{"GET", key}, []any{"DBSIZE"},
			[]any{"FCALL", "one", 0})
		kept(t, replies, "[0 OK 1 1 1]")
	}
}

// TestClusterBackupWhileAPrimaryIsDown backs up a shard from its replica, and keeps that backup when the replica dies.
// The backup is then restored onto a cluster in which a replica's link is down.
func TestClusterBackupWhileAPrimaryIsDown(t *testing.T) {
	t.Parallel()
	const keys = 100
	servers, addrs := createCluster(t, "--cluster-replica-no-failover", "yes")
	c := redis.NewClusterClient(&redis.ClusterOptions{Addrs: addrs[:1], ReadTimeout: deadline})
	t.Cleanup(func() { c.Close() })
	for i := range keys {
		must(t, c.Set(t.Context(), fmt.Sprint("k", i), i, 0).Err())
	}
	last := servers[2].Client(t)
	last.Do("SET", "k1", 1) // The last shard has this key, and WAIT covers all that precedes the write.
	begins(t, last.Do("WAIT", 1, 0), "1")
	servers[2].Kill()
	folder := t.TempDir()
	runCLI(t, "--cluster", "backup", addrs[0], folder)
	for _, s := range servers[3:] {
		s.Kill()
	}
	cliFails(t, "choose another folder", "--cluster", "backup", addrs[0], folder)
	cliFails(t, "lacks 5461 slots", "--cluster", "backup", addrs[0], t.TempDir())
	cliFails(t, "were left out", "--cluster", "call", addrs[0], "PING")

	servers, addrs = createCluster(t)
	servers[3].Client(t).Do("CONFIG", "SET", "primaryuser", "nobody", "primaryauth", "wrong")
	servers[3].Client(t).Do("CLIENT", "KILL", "TYPE", "primary")
	runCLI(t, "--cluster", "restore", addrs[0], folder, "--yes")
	restored := redis.NewClusterClient(&redis.ClusterOptions{Addrs: addrs[:1], ReadTimeout: deadline})
	t.Cleanup(func() { restored.Close() })
	stays(t, restored.DBSize(t.Context()), keys)
}

// TestClusterRolling runs the task on a replica and a primary. The --exec command prints each node's address for the
// test, and waits for a line on its standard input.
func TestClusterRolling(t *testing.T) {
	t.Parallel()
	servers, addrs := createCluster(t)
	primary := servers[0].Client(t)
	cliFails(t, "no replica outside 127.0.0.1", "--cluster", "rolling", addrs[0], "--exec", "true {host}")
	skipped := strings.Join(addrs[1:5], ",")
	args := []string{"--cluster", "rolling", addrs[0], "--exec", "echo at {host}:{port}; read line", "--skip", skipped}
	task := cliCommand(t, args...)
	in, err := task.StdinPipe()
	must(t, err)
	out, err := task.StdoutPipe()
	must(t, err)
	task.Stderr = task.Stdout
	must(t, task.Start())
	var visited []string
	for lines := bufio.NewScanner(out); lines.Scan(); {
		t.Log(lines.Text())
		if addr, ok := strings.CutPrefix(lines.Text(), "at "); ok {
			visited = append(visited, addr)
			begins(t, testenv.Info(t, testenv.Connect(t, addr), "role"), "slave")
			cliFails(t, "another task is running", args...)
			fmt.Fprintln(in)
		}
	}
	must(t, task.Wait())
	if !slices.Equal(visited, []string{addrs[5], addrs[0]}) {
		t.Errorf("the order was %v", visited)
	}
	begins(t, testenv.Info(t, primary, "role"), "master")
}
