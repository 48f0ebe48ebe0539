//go:build e2e

package ha_test

import (
	"os/exec"
	"path/filepath"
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
	if lost, _ := w.Lost(primary); lost == 0 {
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
