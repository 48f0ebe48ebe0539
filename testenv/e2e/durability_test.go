//go:build e2e

package e2e

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
)

const crashSeed = 0xdead // crashSeed seeds the moments at which processes are killed.

// awaitRewrite waits until no rewrite runs or waits to run.
func awaitRewrite(t *testing.T, c *testenv.Client) {
	t.Helper()
	testenv.Eventually(t, deadline, "the rewrite has ended", func() bool {
		return field(t, c, "aof_rewrite_in_progress") == "0" && field(t, c, "aof_rewrite_scheduled") == "0"
	})
	if s := field(t, c, "aof_last_bgrewrite_status"); s != "ok" {
		t.Fatal("the rewrite:", s)
	}
}

// lostMax is how long before the last write an acknowledged write may still be lost when the process is killed. As in
// Valkey, writes to the AOF are postponed for that long while an fsync is under way.
const lostMax = 3 * time.Second

// TestCrashLoop kills the server repeatedly in the middle of rewrites and saves. Afterwards all acknowledged writes
// must be present, and no others. With `everysec`, where writing waits for an fsync under way, the very last writes may
// be missing, but there must be no gap.
func TestCrashLoop(t *testing.T) {
	t.Parallel()
	for _, fsync := range []string{"always", "everysec", "no"} {
		t.Run(fsync, func(t *testing.T) {
			t.Parallel()
			crashLoop(t, fsync)
		})
	}
}

// written is an acknowledged write.
type written struct {
	key int
	// sent and answered bracket the time when the server executed the write, so a stall of the test can only shorten the
	// gaps between writes.
	sent, answered time.Time
}

func crashLoop(t *testing.T, fsync string) {
	t.Helper()
	const rounds = 5
	t.Logf("seed %#x", crashSeed)
	rng := rand.New(rand.NewPCG(crashSeed, uint64(len(fsync))))
	s := testenv.Start(t, "--appendonly", "yes", "--appendfsync", fsync, "--enable-debug-command", "yes",
		"--auto-aof-rewrite-min-size", "100kb", "--auto-aof-rewrite-percentage", "30")
	c := s.Client(t)
	c.Do("DEBUG", "POPULATE", "20000", "filler", "100")
	c.Do("BGREWRITEAOF") // DEBUG POPULATE is not written to the AOF.
	awaitRewrite(t, c)
	var history []written
	for round := range rounds {
		killed := 300 + rng.IntN(700)
		rewrite := killed - 1 - rng.IntN(60)
		for n := range killed {
			key, sent := rng.IntN(crashKeys), time.Now()
			if v := c.Do("INCR", "k"+strconv.Itoa(key)); isError(v, "") {
				t.Fatal(v)
			}
			history = append(history, written{key, sent, time.Now()})
			switch n {
			case rewrite:
				c.Do("BGREWRITEAOF")
			case killed / 2:
				c.Do("BGSAVE", "SCHEDULE")
			}
		}
		s.Kill()
		end := history[len(history)-1].sent
		s.Launch(t)
		c = s.Client(t)
		there := survivors(t, c, history)
		if there < len(history) && (fsync != "everysec" || end.Sub(history[there].answered) > lostMax) {
			testenv.Lost(t, "round %d: %d of %d acknowledged writes are there", round, there, len(history))
			t.FailNow()
		}
		history = history[:there]
		if n := c.Do("EXISTS", "filler:0", "filler:19999"); n != int64(2) {
			testenv.Lost(t, "round %d: EXISTS: %v", round, n)
			t.FailNow()
		}
	}
	awaitSave(t, c)
	awaitRewrite(t, c)
	c.Do("BGREWRITEAOF")
	awaitRewrite(t, c)
	testenv.Eventually(t, deadline, "the folder holds a base, an increment and their manifest", func() bool {
		parts, err := filepath.Glob(filepath.Join(s.Dir, "appendonlydir", "appendonly.aof.*"))
		return err == nil && len(parts) == 3
	})
}

const crashKeys = 50

// survivors returns how many writes of history are present, and checks that they are exactly the first ones.
func survivors(t *testing.T, c *testenv.Client, history []written) int {
	t.Helper()
	var got [crashKeys]int
	there := 0
	for key := range got {
		got[key], _ = strconv.Atoi(fmt.Sprint(c.Do("GET", "k"+strconv.Itoa(key)))) // 0 if it is not there
		there += got[key]
	}
	if there > len(history) {
		testenv.Lost(t, "%d writes are there, of %d", there, len(history))
		t.FailNow()
	}
	var want [crashKeys]int
	for _, w := range history[:there] {
		want[w.key]++
	}
	if got != want {
		testenv.Lost(t, "%d writes are there, but not the first ones of %d: %v", there, len(history), got)
		t.FailNow()
	}
	return there
}

// awaitAOF waits until the append-only file has every acknowledged write. With appendfsync everysec, writes stay in
// the process while an fsync is under way, and a kill would take them.
func awaitAOF(t *testing.T, c *testenv.Client) {
	t.Helper()
	// WAITAOF waits for this client's last write, and so for all before it.
	c.Pipeline([]any{"SET", "awaited", 1}, []any{"DEL", "awaited"})
	if reply := fmt.Sprint(c.Do("WAITAOF", 1, 0, 0)); !strings.HasPrefix(reply, "[1 ") {
		t.Fatal("WAITAOF:", reply)
	}
}

// TestFullDisk fills the disk that holds the append-only file and the dumps. Writes must be refused with MISCONF while
// reads continue. Once there is space again, the server must recover by itself, without a torn command in the file.
func TestFullDisk(t *testing.T) {
	t.Parallel()
	dir := testenv.SmallDisk(t, "4m")
	s := testenv.Ours.StartIn(t, dir, "--appendonly", "yes", "--appendfsync", "everysec", "--save", "3600 1",
		"--enable-debug-command", "yes", "--rdbcompression", "no")
	c := s.Client(t)
	ballast := filepath.Join(dir, "ballast")
	if err := os.WriteFile(ballast, make([]byte, 3<<20), 0o600); err != nil {
		t.Fatal(err)
	}
	last := -1
	var refused any
	testenv.Eventually(t, deadline, "a write is refused", func() bool {
		v := c.Do("SET", "k", fmt.Sprintf("%d %050000d", last+1, 0))
		if v == testenv.Simple("OK") {
			last++
			return false
		}
		refused = v
		return true
	})
	if !isError(refused, "MISCONF Errors writing to the AOF file: No space left on device") {
		t.Fatal(refused)
	}
	if got := field(t, c, "aof_last_write_status"); got != "err" {
		t.Errorf("aof_last_write_status:%s", got)
	}
	if v := c.Do("GET", "k"); !strings.HasPrefix(fmt.Sprint(v), strconv.Itoa(last)+" ") {
		testenv.Lost(t, "GET: %.20v after %d", v, last)
	}
	c.Do("BGSAVE") // The save cannot succeed on a disk this full.
	awaitSave(t, c)
	before := field(t, c, "rdb_last_bgsave_status")
	if err := os.Remove(ballast); err != nil {
		t.Fatal(err)
	}
	testenv.Eventually(t, deadline, "the file is written again", func() bool {
		return field(t, c, "aof_last_write_status") == "ok"
	})
	if v := c.Do("BGSAVE"); isError(v, "ERR") {
		t.Error("BGSAVE:", v)
	}
	awaitSave(t, c)
	if got := field(t, c, "rdb_last_bgsave_status"); got != "ok" {
		t.Errorf("rdb_last_bgsave_status:%s, before %s", got, before)
	}
	if v := c.Do("SET", "after", "healed"); v != testenv.Simple("OK") {
		t.Fatal(v)
	}
	if n := strings.Count(s.Log(), "Cannot append to the AOF"); n != 1 {
		t.Errorf("the log says %d times that the append-only file cannot be written", n)
	}
	if n := strings.Count(s.Log(), "The AOF is writable again"); n != 1 {
		t.Errorf("the log says %d times that it can be written again", n)
	}
	want := testenv.Digest(t, c)
	awaitAOF(t, c)
	s.Kill()
	s.Launch(t)
	if got := testenv.Digest(t, s.Client(t)); got != want {
		testenv.Lost(t, "the data differ after a restart")
	}
}

// TestFullDiskWithAlways fills the disk under appendfsync always, where every reply promises that its write is on disk.
// The server must exit rather than break that promise, and have every acknowledged write when it restarts.
func TestFullDiskWithAlways(t *testing.T) {
	t.Parallel()
	dir := testenv.SmallDisk(t, "4m")
	s := testenv.Ours.StartIn(t, dir, "--appendonly", "yes", "--appendfsync", "always", "--save", "")
	c := s.Client(t)
	ballast := filepath.Join(dir, "ballast")
	if err := os.WriteFile(ballast, make([]byte, 3<<20), 0o600); err != nil {
		t.Fatal(err)
	}
	acknowledged := 0
	for range 1000 {
		if v, err := c.Call("APPEND", "k", strings.Repeat("x", 10_000)); err != nil || isError(v, "") {
			break
		}
		acknowledged++
	}
	if code := s.Wait(t); code != 1 {
		t.Errorf("exit code %d after %d writes", code, acknowledged)
	}
	if err := os.Remove(ballast); err != nil {
		t.Fatal(err)
	}
	s.Launch(t)
	c = s.Client(t)
	if n := c.Do("STRLEN", "k"); n != int64(acknowledged*10_000) {
		testenv.Lost(t, "%v bytes are there, %d writes were acknowledged", n, acknowledged)
	}
	if v := c.Do("SET", "after", "it"); v != testenv.Simple("OK") {
		t.Error(v)
	}
}

// TestFullDiskDuringSave checks that a save that fails for lack of space stops writes, until the next save succeeds.
func TestFullDiskDuringSave(t *testing.T) {
	t.Parallel()
	dir := testenv.SmallDisk(t, "2m")
	s := testenv.Ours.StartIn(t, dir, "--save", "3600 1", "--rdbcompression", "no", "--enable-debug-command", "yes")
	c := s.Client(t)
	c.Do("SET", "small", "data")
	c.Do("BGSAVE")
	awaitSave(t, c)
	c.Do("SET", "large", strings.Repeat("x", 3<<20))
	c.Do("BGSAVE")
	awaitSave(t, c)
	if v := c.Do("SET", "a", "b"); !isError(v, "MISCONF Valkey is configured to save RDB snapshots") {
		t.Errorf("SET: %v", v)
	}
	if left := tempFiles(t, dir); len(left) > 0 {
		t.Errorf("left behind: %v", left)
	}
	c.Do("CONFIG", "SET", "stop-writes-on-bgsave-error", "no")
	c.Do("DEL", "large")
	c.Do("CONFIG", "SET", "stop-writes-on-bgsave-error", "yes")
	c.Do("BGSAVE")
	awaitSave(t, c)
	if v := c.Do("SET", "a", "b"); v != testenv.Simple("OK") {
		t.Errorf("SET: %v", v)
	}
}

// TestBackupOfAppendOnlyFolder follows the documented procedure: turn automatic rewriting off, wait until no rewrite is
// under way, copy the folder under load, and turn rewriting on again. A server started from the copy must have every
// write that was acknowledged before the copy.
func TestBackupOfAppendOnlyFolder(t *testing.T) {
	t.Parallel()
	s := testenv.Start(t, "--appendonly", "yes", "--auto-aof-rewrite-min-size", "20kb")
	c := s.Client(t)
	for i := range 2000 {
		c.Do("SET", "k"+strconv.Itoa(i%100), fmt.Sprintf("%d %0100d", i, i))
	}
	percentage := c.Do("CONFIG", "GET", "auto-aof-rewrite-percentage").([]any)[1]
	c.Do("CONFIG", "SET", "auto-aof-rewrite-percentage", "0")
	awaitRewrite(t, c)
	awaitAOF(t, c)
	rewrites := field(t, c, "aof_base_size")
	stop, ended := make(chan struct{}), make(chan struct{})
	load := s.Client(t)
	go func() { // The goroutine ends when stop is signaled.
		defer close(ended)
		for i := 0; ; i++ {
			select {
			case <-stop:
				return
			default:
				_, _ = load.Call("SET", "load"+strconv.Itoa(i%100), strings.Repeat("y", 100))
			}
		}
	}()
	backup := testenv.Ours.Prepare(t, t.TempDir(), "--appendonly", "yes")
	err := os.CopyFS(filepath.Join(backup.Dir, "appendonlydir"), os.DirFS(filepath.Join(s.Dir, "appendonlydir")))
	close(stop)
	<-ended
	if err != nil {
		t.Fatal(err)
	}
	if got := field(t, c, "aof_base_size"); got != rewrites {
		t.Error("there was a rewrite, though it was switched off")
	}
	c.Do("CONFIG", "SET", "auto-aof-rewrite-percentage", percentage)
	testenv.Eventually(t, deadline, "rewrites happen again", func() bool {
		c.Do("SET", "grow", strings.Repeat("z", 1000))
		return field(t, c, "aof_base_size") != rewrites
	})
	backup.Launch(t)
	restored := backup.Client(t)
	for i := range 100 {
		k := "k" + strconv.Itoa(i)
		if want, got := c.Do("GET", k), restored.Do("GET", k); got != want {
			testenv.Lost(t, "%s: %.20v, not %.20v", k, got, want)
		}
	}
}

// TestRestoreFromCopiedDataFile copies dump.rdb under load, and starts a server from the copy. It also turns appendonly
// on afterwards by CONFIG SET; the new append-only file must then hold everything.
func TestRestoreFromCopiedDataFile(t *testing.T) {
	t.Parallel()
	s := testenv.Start(t, "--enable-debug-command", "yes")
	c := s.Client(t)
	w := testenv.NewWorkload(crashSeed)
	w.Calm = true
	w.Write(t, c, 3000)
	c.Do("BGSAVE")
	awaitSave(t, c)
	b, err := os.ReadFile(filepath.Join(s.Dir, "dump.rdb"))
	if err != nil {
		t.Fatal(err)
	}
	restored := testenv.Ours.Prepare(t, t.TempDir(), "--enable-debug-command", "yes")
	if err := os.WriteFile(filepath.Join(restored.Dir, "dump.rdb"), b, 0o600); err != nil {
		t.Fatal(err)
	}
	restored.Launch(t)
	r := restored.Client(t)
	testenv.SameData(t, "restored", c, r)
	if v := r.Do("CONFIG", "SET", "appendonly", "yes"); v != testenv.Simple("OK") {
		t.Fatal(v)
	}
	awaitRewrite(t, r)
	r.Do("SET", "after", "the restore")
	awaitAOF(t, r)
	restored.Kill()
	again := testenv.Ours.StartIn(t, restored.Dir, "--enable-debug-command", "yes", "--appendonly", "yes")
	c.Do("SET", "after", "the restore")
	testenv.SameData(t, "restored twice", c, again.Client(t))
}
