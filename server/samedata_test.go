package server_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"strings"
	"testing"
	"time"

	"valkey/internal/vfs"
	"valkey/testenv"
	"valkey/testenv/calls"
)

const (
	sameDataSeeds = 6
	sameDataCalls = 2000
	sameDataBatch = 50
	sameDataProcs = 12
)

// condition is a setting or an activity that must not affect the data.
type condition struct {
	name string
	// args are extra arguments for the server.
	args []string
	// every is how many batches of writes pass between two runs of the command in the field say.
	every int
	// say is a command to run periodically.
	say []any
}

var conditions = []condition{
	{name: "limits of 0", args: limits("0")},
	{name: "limits of 1", args: limits("1")},
	{name: "limits of 3", args: limits("3")},
	{name: "no append-only file", args: strings.Fields("--appendonly no")},
	{name: "compaction", args: strings.Fields("--activedefrag yes --active-defrag-ignore-bytes 1")},
	{name: "several loops", args: strings.Fields("--io-threads 4")},
	{name: "a limit on memory", args: strings.Fields("--maxmemory 1gb --maxmemory-policy allkeys-lru")},
	{name: "lazy freeing", args: strings.Fields("--lazyfree-lazy-user-del yes --lazyfree-lazy-server-del yes")},
	{name: "saves", every: 3, say: []any{"BGSAVE"}},
	{name: "rewrites", every: 7, say: []any{"BGREWRITEAOF"}},
	{name: "a base of commands", args: strings.Fields("--aof-use-rdb-preamble no"), every: 9, say: []any{"BGREWRITEAOF"}},
	{name: "reloads", every: 25, say: []any{"DEBUG", "RELOAD"}},
}

// limits returns the arguments that limit the compact encodings to n elements. The size of stream nodes is left alone,
// since XTRIM ~ makes it visible.
func limits(n string) []string {
	return []string{
		"--hash-max-listpack-entries", n, "--set-max-listpack-entries", n, "--zset-max-listpack-entries", n,
		"--list-max-listpack-size", n, "--set-max-intset-entries", n,
	}
}

// TestSameData makes the same writes under conditions, drawn by seed, that must not affect the data. The data must end
// up the same on the server, on a replica that joined halfway, and after a restart. The server also restarts halfway.
func TestSameData(t *testing.T) {
	for seed := range uint64(sameDataSeeds) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			made := calls.New(seed, calls.Chancy...)
			writes := make([][]any, sameDataCalls)
			for i := range writes {
				writes[i] = made.Next()
			}
			plain, stop := onDisk(t, vfs.NewMem(), t.TempDir())
			defer stop()
			for at := 0; at < len(writes); at += sameDataBatch {
				plain.Pipeline(writes[at : at+sameDataBatch]...)
			}
			underConditions(t, rand.New(rand.NewPCG(seed, seed)), writes, plain)
		})
	}
}

func underConditions(t *testing.T, rng *rand.Rand, writes [][]any, plain *testenv.Client) {
	t.Helper()
	port, err := testenv.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	args := []string{"--port", port, "--appendonly", "yes", "--repl-diskless-sync-delay", "0"}
	var drawn []condition
	for _, i := range rng.Perm(len(conditions))[:(len(conditions)+1)/2] {
		drawn, args = append(drawn, conditions[i]), append(args, conditions[i].args...)
		t.Log(conditions[i].name)
	}
	disk, dir := vfs.NewMem(), t.TempDir()
	server, stop := onDisk(t, disk, dir, args...)
	replica, stopReplica := onDisk(t, vfs.NewMem(), t.TempDir())
	defer stopReplica()
	joins := rng.IntN(len(writes)/sameDataBatch) * sameDataBatch
	defer func() { stop() }()
	restart := func() {
		testenv.Eventually(t, time.Minute, "the data is saved", func() bool {
			return testenv.Info(t, server, "aof_enabled") == "1" || server.Do("SAVE") == testenv.Simple("OK")
		})
		stop()
		server, stop = onDisk(t, disk, dir, args...)
		testenv.Eventually(t, time.Minute, "the data is loaded", func() bool {
			return server.Do("PING") == testenv.Simple("PONG")
		})
	}
	for at := 0; at < len(writes); at += sameDataBatch {
		if at == joins {
			restart()
			testenv.Follow(t, replica, "127.0.0.1:"+port)
		}
		server.Pipeline(writes[at : at+sameDataBatch]...)
		for _, c := range drawn {
			if c.every > 0 && at/sameDataBatch%c.every == 0 {
				server.Do(c.say...)
			}
		}
	}
	same := func(what string, c *testenv.Client) {
		t.Helper()
		if testenv.Digest(t, c) != testenv.Digest(t, plain) {
			t.Errorf("%s has other data: %s", what, calls.Differing(plain, c, writes))
		}
	}
	same("the server", server)
	testenv.Linked(t, replica)
	testenv.SamePlace(t, server, replica)
	same("its replica", replica)
	restart()
	same("the server after a restart", server)
}

// onDisk starts a server on the file system disk, and connects to it. dir must also exist on the real file system.
func onDisk(t *testing.T, disk vfs.FS, dir string, args ...string) (c *testenv.Client, stop func()) {
	t.Helper()
	here, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range []string{here, dir} {
		if err := disk.MkdirAll(d, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	socket, end, err := launch(t, disk, dir, append([]string{"--enable-debug-command", "yes"}, args...)...)
	if err != nil {
		t.Fatal(err)
	}
	c = testenv.Connect(t, socket)
	c.Do("PING")
	runtime.GOMAXPROCS(sameDataProcs) // Each server has set GOMAXPROCS as if it were alone in the process.
	return c, func() {
		if err := end(); err != nil {
			t.Error(err)
		}
	}
}
