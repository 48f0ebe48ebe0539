//go:build e2e

package ha_test

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
)

// TestUndoFlushAll undoes a FLUSHALL with two commands, although every server has rewritten its AOF since.
func TestUndoFlushAll(t *testing.T) {
	t.Parallel()
	bin := filepath.Dir(testenv.Ours.Tool(t, "valkey-sentinel"))
	f := strictFleet{ha.Start(t, ha.Options{
		Strict: true,
		Lines:  "appendonly yes\naof-timestamp-enabled yes\naof-keep-replaced-seconds 3600\n",
	}), t}
	primary, replica := f.whole()
	w, err := f.StartWriter(primary)
	f.must(err)
	f.must(w.Await(t.Context()))
	w.Stop()
	rewritten := func(s *ha.Node) {
		testenv.Eventually(t, time.Minute, "the rewrite ends", func() bool {
			info, _ := ha.Info(s, "persistence")
			return info["aof_rewrite_in_progress"]+info["aof_rewrite_scheduled"] == "00"
		})
	}
	f.ask(primary, "FLUSHALL")
	for _, s := range f.Servers {
		f.ask(s, "BGREWRITEAOF")
		rewritten(s)
	}
	if lost, _ := w.Lost(primary.Get); lost == 0 {
		t.Fatal("FLUSHALL has lost nothing")
	}

	run := func(program string, args ...string) string {
		out, err := exec.Command(filepath.Join(bin, program), args...).CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", program, err, out)
		}
		return string(out)
	}
	dump := filepath.Join(t.TempDir(), "before.rdb")
	run("valkey-check-aof", "--dump", dump, "--before-flush", "last", filepath.Join(f.Dir, replica.Name, "appendonlydir"))
	run("valkey-cli", "--sentinel", strings.Join(f.SentinelAddrs(), ","), "restore", dump, "--yes")

	primary, _ = f.whole()
	keeps(t, primary, w, "the restore")
	for _, s := range f.Servers {
		rewritten(s)
		list := run("valkey-check-aof", "--list", filepath.Join(f.Dir, s.Name))
		if strings.Count(list, "FLUSHALL at") != 1 {
			t.Errorf("after the restore, the way back on %s is:\n%s", s.Name, list)
		}
	}
}

// TestUndoDeployment follows "Restore some keys" under other writes, first with a time that is too early.
func TestUndoDeployment(t *testing.T) {
	t.Parallel()
	op := newOperator(t, ha.Options{Strict: true, Lines: "appendonly yes\naof-timestamp-enabled yes\n"}, nil)
	primary, w := op.Settle(t), op.write()
	endSecond := func() time.Time {
		now := time.Now()
		testenv.Eventually(t, time.Minute, "the second ends", func() bool { return time.Now().Unix() > now.Unix()+1 })
		return now
	}
	op.ask(primary, "MSET", "session:a", "early", "session:ended", "early", "other", "early")
	early := endSecond()
	op.ask(primary, "MSET", "session:a", "good", "session:b", "good")
	op.ask(primary, "DEL", "session:ended")
	right := endSecond()
	op.ask(primary, "MSET", "session:a", "bad", "session:b", "bad", "other", "later")

	_, since, _ := strings.Cut(op.succeeds("status"), "can go back as far as ")
	since, _, _ = strings.Cut(since, " (")
	if oldest, err := time.Parse("2006-01-02 15:04:05 -07:00", since); err != nil || oldest.After(early) {
		t.Errorf("status goes back to %q, and the first write was at %v: %v", since, early, err)
	}

	undo := func(to time.Time, want string, options ...string) {
		dump := filepath.Join(op.Dir, fmt.Sprint(to.Unix(), ".rdb"))
		op.check(exec.Command(testenv.Ours.Tool(t, "valkey-check-aof"), "--dump", dump, "--at", to.Format(time.RFC3339),
			"--keys", "session:*", op.file(primary, "appendonlydir")).Run())
		op.succeeds(append([]string{"restore", dump, "--keys", "session:*", "--yes"}, options...)...)
		if got := op.ask(primary, "MGET", "session:a", "session:b", "session:ended", "other"); got != want {
			testenv.Lost(t, "the keys are %s, not %s", got, want)
		}
	}
	undo(early, "[early bad early later]", "--save-to", "replaced.rdb")
	undo(right, "[good good $-1 later]", "--delete-extra")
	op.fails("holds only some keys", "restore", "replaced.rdb", "--yes")
	op.lostNothing(w)
}

func TestRestoreKeysWhileAReplicaIsDown(t *testing.T) {
	t.Parallel()
	op := newOperator(t, ha.Options{Strict: true}, nil)
	primary := op.Settle(t)
	op.ask(primary, "MSET", "session:a", "good", "other", "early")
	op.succeeds("backup", "good.rdb")
	op.ask(primary, "MSET", "session:a", "bad", "other", "later")
	op.Crash(t, op.Servers[slices.IndexFunc(op.Servers, func(n *ha.Node) bool { return n != primary })])
	op.succeeds("restore", "good.rdb", "--keys", "session:*", "--yes")
	if got := op.ask(primary, "MGET", "session:a", "other"); got != "[good later]" {
		testenv.Lost(t, "the keys are %s", got)
	}
}

func TestRestoreSaysWhichHistoryWouldGo(t *testing.T) {
	t.Parallel()
	const lines = "appendonly yes\naof-timestamp-enabled yes\naof-keep-replaced-seconds 3600\nrdbcompression no\n" +
		"auto-aof-rewrite-min-size 1mb\n"
	op := newOperator(t, ha.Options{Strict: true, Lines: lines}, nil)
	primary := op.Settle(t)
	op.ask(primary, "SETRANGE", "k", "2000000", "good")
	op.succeeds("backup", "good.rdb")
	op.ask(primary, "SET", "k", "bad")
	for warnings, budget := range []string{"0", "100"} {
		op.ask(primary, "CONFIG", "SET", "kept-max-bytes", budget)
		for _, some := range [][]string{nil, {"--keys", "k"}} {
			plan := op.succeeds(append([]string{"restore", "good.rdb", "--dry-run"}, some...)...)
			if strings.Count(plan, "may lose its history up to") != warnings {
				t.Errorf("with a budget of %s:\n%s", budget, plan)
			}
		}
	}
	op.succeeds("restore", "good.rdb", "--keys", "k", "--yes")
	testenv.Eventually(t, time.Minute, "status warns", func() bool {
		return strings.Contains(op.succeeds("status"), "warning: the history is shorter")
	})
}
