//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
)

// withHistory starts a server in dir that keeps its history, and has a base of 1 MiB.
func withHistory(t *testing.T, dir string) (*testenv.Server, *testenv.Client) {
	t.Helper()
	args := append([]string{"--rdbcompression", "no", "--enable-debug-command", "yes"}, withPast...)
	s := testenv.Ours.StartIn(t, dir, args...)
	c := s.Client(t)
	c.Do("SETRANGE", "ballast", 1<<20, "x")
	rewriteLog(t, c)
	return s, c
}

func keptBases(s *testenv.Server) int {
	names, _ := filepath.Glob(s.Dir + "/appendonlydir/replaced/*/*.base.rdb")
	return len(names)
}

func TestBasesGoBeforeHistory(t *testing.T) {
	t.Parallel()
	for _, isDiskFull := range []bool{false, true} {
		s, c := withHistory(t, testenv.SmallDisk(t, "10m"))
		c.Pipeline([]any{"SELECT", 1}, []any{"SET", "k", "first"})
		first := endSecond(t).Format(time.RFC3339)
		for range 4 {
			c.Do("APPEND", "k", "+")
			rewriteLog(t, c)
		}
		c.Do("FLUSHDB")
		if isDiskFull {
			for range 16 {
				begins(t, c.Do("SET", "filler", strings.Repeat("v", 1<<19)), "OK")
			}
		} else {
			rewriteLog(t, c)
			c.Do("CONFIG", "SET", "kept-max-bytes", "1mb")
		}
		testenv.Eventually(t, deadline, "one base is left", func() bool { return keptBases(s) == 1 })
		for want, point := range map[string][]string{"first": {"--at", first}, "first++++": {"--before-flush", "last"}} {
			then, _ := goBack(t, s, point...)
			then.Do("SELECT", 1)
			if got := fmt.Sprint(then.Do("GET", "k")); got != want {
				testenv.Lost(t, "%v gives %q, not %q", point, got, want)
			}
		}
	}
}

func TestBaseStaysAfterABreak(t *testing.T) {
	t.Parallel()
	const unlogged = "server.set_repl(server.REPL_NONE) server.call('SET', 'key:0', 'value:0')"
	set := []any{"SET", "key:0", "value:0"}
	for name, commands := range map[string][][]any{
		"populate": {{"DEBUG", "POPULATE", 1}},
		"script":   {{"EVAL", unlogged, 0}},
		"reload":   {set, {"SAVE"}, {"DEL", "key:0"}, {"DEBUG", "RELOAD", "NOSAVE"}},
		"off":      {{"CONFIG", "SET", "appendonly", "no"}, set, {"CONFIG", "SET", "appendonly", "yes"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, c := withHistory(t, t.TempDir())
			c.Pipeline(commands...)
			awaitReply(t, c, "aof_rewrite_in_progress:0", "INFO", "persistence")
			rewriteLog(t, c)
			c.Do("FLUSHALL")
			rewriteLog(t, c)
			before, _ := goBack(t, s, "--before-flush", "last")
			kept(t, before.Do("GET", "key:0"), "value:0")

			c.Do("CONFIG", "SET", "kept-max-bytes", "1mb") // Only a join across the break would fit.
			awaitReply(t, c, "aof_replaced_bytes:0", "INFO", "persistence")
		})
	}
}

func TestPassingFileCostsNoHistory(t *testing.T) {
	t.Parallel()
	s, c := withHistory(t, testenv.SmallDisk(t, "12m"))
	c.Pipeline([]any{"SELECT", 1}, []any{"SET", "k", strings.Repeat("v", 4<<20)}, []any{"FLUSHDB"})
	rewriteLog(t, c)
	awaitReply(t, c, "aof_replaced_bytes:52", "INFO", "persistence")
	must(t, os.WriteFile(s.Dir+"/passing", make([]byte, 5800<<10), 0o600))
	s.Kill()
	s.Launch(t)
	awaitReply(t, s.Client(t), "aof_replaced_bytes:52", "INFO", "persistence")
	goBack(t, s, "--before-flush", "last")
}

func TestShortHistoryShowsThroughARestart(t *testing.T) {
	t.Parallel()
	s, c := withHistory(t, t.TempDir())
	begins(t, testenv.Info(t, c, "aof_history_short"), "0")
	c.Do("CONFIG", "SET", "kept-max-bytes", 1)
	awaitReply(t, c, "aof_history_short:1", "INFO", "persistence")
	s.Stop(t)
	s.Launch(t)
	c = s.Client(t)
	awaitReply(t, c, "aof_history_short:1", "INFO", "persistence")
	c.Do("CONFIG", "SET", "aof-keep-replaced-seconds", 1)
	awaitReply(t, c, "aof_history_short:0", "INFO", "persistence")
}
