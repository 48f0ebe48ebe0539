//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
)

// setTimes gives the files that match pattern a time of modification, as a copy of the folder may.
func setTimes(t *testing.T, pattern string, fromNow time.Duration) {
	t.Helper()
	names, _ := filepath.Glob(pattern)
	for _, name := range names {
		must(t, os.Chtimes(name, time.Time{}, time.Now().Add(fromNow)))
	}
}

// withLog starts a server with an AOF and save points, and gives it a replica if it is to note positions.
func withLog(t *testing.T, positions bool, args ...string) (*testenv.Server, *testenv.Client) {
	t.Helper()
	s := testenv.Start(t, append(args, "--appendonly", "yes", "--save", "3600 1", "--repl-diskless-sync-delay", "0")...)
	if positions {
		replica := testenv.Start(t).Client(t)
		testenv.Follow(t, replica, s.Addr)
		testenv.Linked(t, replica)
	}
	return s, s.Client(t)
}

func TestNewerDumpIsSetAside(t *testing.T) {
	t.Parallel()
	for _, positions := range []bool{false, true} {
		for _, copied := range []bool{false, true} {
			s, c := withLog(t, positions)
			c.Pipeline([]any{"SET", "k", "logged"}, []any{"CONFIG", "SET", "appendonly", "no"}, []any{"SET", "k", "dumped"})
			s.Stop(t)
			if copied {
				setTimes(t, s.Dir+"/appendonlydir/*", time.Hour)
			}
			s.Launch(t)
			s.Kill()
			s.Launch(t)
			c = s.Client(t)
			begins(t, c.Do("GET", "k"), "logged")
			begins(t, c.Do("SAVE"), "OK")
			begins(t, testenv.Info(t, c, "set_aside_items"), "1")
			kept(t, revived(t, s, onlyItem(t, s, "newer", "dump.rdb")).Do("GET", "k"), "dumped")
		}
	}
}

func TestContinuedDumpIsNotSetAside(t *testing.T) {
	t.Parallel()
	for _, positions := range []bool{false, true} {
		s, c := withLog(t, positions, "--set-aside", "yes")
		for what, stop := range map[string]func(){
			"a shutdown": func() { s.Stop(t) },
			"a crash":    s.Kill,
			"a rewrite":  func() { rewriteLog(t, c); s.Kill() },
			"a copy":     func() { s.Kill(); setTimes(t, s.Dir+"/dump.rdb", time.Hour) },
			"a rewrite and a copy": func() {
				endSecond(t)
				rewriteLog(t, c)
				s.Kill()
				setTimes(t, s.Dir+"/appendonlydir/*", time.Hour)
				setTimes(t, s.Dir+"/dump.rdb", 2*time.Hour)
			},
			"a dump of another writer": func() {
				s.Kill()
				if output, code := checkAOF(t, "--dump", s.Dir+"/dump.rdb", "--at", "now", s.Dir); code != 0 {
					t.Fatal(output)
				}
			},
		} {
			c.Pipeline([]any{"HINCRBY", "h", "f", 1}, []any{"EXPIRE", "h", 1000}, []any{"SAVE"}, []any{"INCR", "n"})
			stop()
			s.Launch(t)
			c = s.Client(t)
			begins(t, c.Do("SAVE"), "OK")
			if names := keptFiles(s, "", "note.txt"); len(names) > 0 {
				t.Fatalf("with positions %v, after %s: %q", positions, what, names)
			}
		}
	}
}

func TestNewerDumpGoesOnceTheReplicaHasCaughtUp(t *testing.T) {
	t.Parallel()
	primary := testenv.Start(t, atOnce...)
	s, c := withLog(t, false, "--replicaof", "127.0.0.1 1")
	testenv.Follow(t, c, primary.Addr)
	testenv.Linked(t, c)
	awaitReply(t, c, "aof_rewrite_in_progress:0", "INFO", "persistence")
	c.Do("CONFIG", "SET", "appendonly", "no")
	primary.Client(t).Do("SET", "k", "dumped")
	awaitReply(t, c, "dumped", "GET", "k")
	s.Stop(t)
	s.Launch(t)
	onlyItem(t, s, "newer", "dump.rdb")
	c = s.Client(t)
	testenv.Follow(t, c, primary.Addr)
	awaitReply(t, c, "set_aside_items:0", "INFO", "persistence")
	kept(t, c.Do("GET", "k"), "dumped")
}

func TestBackupInThePlaceOfTheDumpOutlivesAShutdown(t *testing.T) {
	t.Parallel()
	s := testenv.Start(t, "--set-aside", "yes", "--save", "3600 1")
	c, dump := s.Client(t), filepath.Join(s.Dir, "dump.rdb")
	c.Pipeline([]any{"SET", "k", "backed up"}, []any{"SAVE"})
	must(t, os.Link(dump, dump+".backup"))
	c.Do("FLUSHALL")
	must(t, os.Rename(dump+".backup", dump))
	s.Stop(t)
	s.Launch(t)
	kept(t, revived(t, s, onlyItem(t, s, "foreign", "dump.rdb")).Do("GET", "k"), "backed up")
}

func TestUnloadedLogOutlivesARewrite(t *testing.T) {
	t.Parallel()
	for _, appendonly := range []string{"yes", "no"} {
		first := testenv.Start(t, "--appendonly", "yes")
		first.Client(t).Do("SET", "k", "acknowledged")
		first.Kill()
		if appendonly == "yes" {
			must(t, os.Remove(first.Dir+"/appendonlydir/appendonly.aof.manifest"))
		}
		s := testenv.Ours.StartIn(t, first.Dir, "--set-aside", "yes", "--appendonly", appendonly)
		c := s.Client(t)
		c.Do("SET", "k", "later")
		rewriteLog(t, c)
		kept(t, revived(t, s, onlyItem(t, s, "unloaded", "*.manifest")).Do("GET", "k"), "acknowledged")
	}
}

func TestRestoreKeepsTheLogOnEveryServer(t *testing.T) {
	t.Parallel()
	primary, p := withLog(t, false)
	replica, r := withLog(t, false)
	testenv.Follow(t, r, primary.Addr)
	testenv.Linked(t, r)
	awaitReply(t, r, "aof_rewrite_in_progress:0", "INFO", "persistence")
	p.Pipeline([]any{"SET", "k", "flushed"}, []any{"FLUSHALL"}, []any{"SET", "k", "replaced"}, []any{"WAIT", 1, 0})
	restoreNothing(t, p)
	p.Do("SET", "k", "later")
	awaitReply(t, r, "later", "GET", "k")
	for s, c := range map[*testenv.Server]*testenv.Client{primary: p, replica: r} {
		awaitReply(t, c, "aof_rewrite_in_progress:0", "INFO", "persistence")
		rewriteLog(t, c)
		before, _ := goBack(t, s, "--before-flush", "last")
		kept(t, before.Do("GET", "k"), "flushed")

		logs, _ := filepath.Glob(s.Dir + "/appendonlydir/replaced/*")
		item := "replaced-" + filepath.Base(logs[0])
		if list := setAsideTask(t, s, "list"); len(logs) != 1 || !strings.Contains(list, item) {
			t.Errorf("of %q the list has:\n%s", logs, list)
		}
		kept(t, revived(t, s, item).Do("GET", "k"), "replaced")
		setAsideTask(t, s, "delete", item, "--yes")
		begins(t, c.Do("SETASIDE", "REPLACED"), "[]")
	}
}

func TestOldestTimeFollowsTheBudget(t *testing.T) {
	t.Parallel()
	s := testenv.Start(t, withPast...)
	c := s.Client(t)
	for range 2 {
		c.Do("INCR", "n")
		endSecond(t)
		rewriteLog(t, c)
	}
	s.Kill()
	s.Launch(t)
	c = s.Client(t)
	for _, budget := range []int{0, 1} {
		c.Do("CONFIG", "SET", "kept-max-bytes", budget)
		testenv.Eventually(t, deadline, "INFO names the oldest second that can be dumped", func() bool {
			oldest, _ := strconv.Atoi(testenv.Info(t, c, "aof_oldest_time"))
			_, at := checkAOF(t, "--dump", t.TempDir()+"/dump.rdb", "--at", strconv.Itoa(oldest), s.Dir)
			_, before := checkAOF(t, "--dump", t.TempDir()+"/dump.rdb", "--at", strconv.Itoa(oldest-1), s.Dir)
			logs, _ := filepath.Glob(s.Dir + "/appendonlydir/replaced/*")
			return at == 0 && before == 1 && len(logs) == 2-2*budget
		})
	}
}

// TestKeptFilesGiveWayToServing fills a disk with replaced logs and an item, and then lets the AOF need their room.
func TestKeptFilesGiveWayToServing(t *testing.T) {
	t.Parallel()
	for _, wasStrict := range []bool{false, true} {
		args := append([]string{"--set-aside", "yes", "--rdbcompression", "no"}, withPast...)
		s := testenv.Ours.StartIn(t, testenv.SmallDisk(t, "20m"), args...)
		c := s.Client(t)
		if wasStrict {
			c.Pipeline([]any{"CONFIG", "SET", "min-sync-replicas", 1}, []any{"CONFIG", "SET", "min-sync-replicas", 0})
		}
		write := func(mib int) (refused bool) {
			for range mib {
				refused = fmt.Sprint(c.Do("SET", "k", strings.Repeat("v", 1<<20))) != "OK" || refused
			}
			return refused
		}
		write(5)
		testenv.Follow(t, c, testenv.Start(t, atOnce...).Addr)
		testenv.Linked(t, c)
		awaitReply(t, c, "aof_rewrite_in_progress:0", "INFO", "persistence")
		c.Do("REPLICAOF", "NO", "ONE")
		write(4)
		rewriteLog(t, c)
		if write(13) {
			t.Error("replaced logs have stopped the writes")
		}
		onlyItem(t, s, "unrelated", "note.txt")
		if wasStrict { // The manual advises this on a full disk. It gives up no earlier item.
			c.Pipeline([]any{"CONFIG", "SET", "set-aside", "no"}, []any{"SETASIDE", "LIST"})
		}
		refused := write(5)
		if wasStrict {
			onlyItem(t, s, "unrelated", "note.txt")
			s.Kill()
		} else if failures := testenv.Info(t, c, "set_aside_failures"); refused || failures != "1" {
			t.Errorf("writes are refused: %v; %s items were given up", refused, failures)
		}
	}
}

func TestFlushIsLoggedWithItsClient(t *testing.T) {
	t.Parallel()
	name := filepath.Join(t.TempDir(), "log")
	s := testenv.Start(t, "--logfile", name, "--appendonly", "yes")
	s.Client(t).Pipeline([]any{"ACL", "SETUSER", "deploy", "on", "nopass", "+@all"}, []any{"AUTH", "deploy", "x"},
		[]any{"SELECT", 3}, []any{"FLUSHDB"}, []any{"EVAL", "server.call('FLUSHALL')", 0})
	s.Stop(t)
	s.Launch(t)
	log, err := os.ReadFile(name)
	must(t, err)
	for _, what := range []string{"FLUSHDB of database 3", "FLUSHALL"} {
		_, rest, _ := strings.Cut(string(log), what)
		line, rest, _ := strings.Cut(rest, "\n")
		if !strings.Contains(line, " user=deploy ") || !strings.Contains(line, " addr=127.") || strings.Contains(rest, what) {
			t.Errorf("want one line for %s:\n%s", what, log)
		}
	}
}

func TestTimeThatAServerHasMissed(t *testing.T) {
	t.Parallel()
	primary := testenv.Start(t, atOnce...)
	replica, former, alone := testenv.Start(t, withPast...), testenv.Start(t, withPast...), testenv.Start(t, withPast...)
	p, r, a := primary.Client(t), replica.Client(t), alone.Client(t)
	testenv.Follow(t, r, primary.Addr)
	testenv.Linked(t, r)
	p.Pipeline([]any{"SET", "k", "early"}, []any{"WAIT", 1, 0})
	testenv.Follow(t, r, "127.0.0.1:1")
	a.Do("CONFIG", "SET", "appendonly", "no")
	p.Do("SET", "k", "missed")
	endSecond(t)
	missed := endSecond(t).Format(time.RFC3339)
	endSecond(t)
	for _, s := range []*testenv.Server{replica, former} {
		c := s.Client(t)
		testenv.Follow(t, c, primary.Addr)
		testenv.Linked(t, c)
		p.Do("SET", "k", s.Addr)
		awaitReply(t, c, s.Addr, "GET", "k")
		awaitReply(t, c, "aof_rewrite_in_progress:0", "INFO", "persistence")
		s.Stop(t)
		if _, output := goBack(t, s, "--at", missed); !strings.Contains(output, "may lack later writes") {
			t.Errorf("no warning:\n%s", output)
		}
	}
	a.Do("CONFIG", "SET", "appendonly", "yes")
	awaitReply(t, a, "aof_rewrite_in_progress:0", "INFO", "persistence")
	if output, code := checkAOF(t, "--dump", t.TempDir()+"/dump.rdb", "--at", missed, alone.Dir); code == 0 {
		t.Errorf("a time without an AOF gives a dump:\n%s", output)
	}
}

func TestDumpOnAFullDiskDeletesNothing(t *testing.T) {
	t.Parallel()
	s := testenv.Ours.StartIn(t, testenv.SmallDisk(t, "2m"), withPast...)
	c := s.Client(t)
	c.Do("SET", "k", "v")
	rewriteLog(t, c)
	s.Stop(t)
	if os.WriteFile(s.Dir+"/filler", make([]byte, 2<<20), 0o600) == nil {
		t.Fatal("the disk is not full")
	}
	before := filesOf(t, s.Dir)
	output, code := checkAOF(t, "--dump", s.Dir+"/now.rdb", "--at", "now", s.Dir)
	if code == 0 || filesOf(t, s.Dir) != before {
		testenv.Lost(t, "the dump has made room for itself: %s", output)
	}
}
