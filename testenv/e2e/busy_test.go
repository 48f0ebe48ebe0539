//go:build e2e

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
)

// TestSentinelEndsScript keeps a primary busy with a script for longer than down-after. The sentinel must find the
// primary down, kill the script, and find the primary up again.
func TestSentinelEndsScript(t *testing.T) {
	primary := testenv.Start(t, "--save", "", "--busy-reply-threshold", "100")
	sentinel := testenv.Ours.StartSentinel(t, "sentinel monitor m "+strings.Replace(primary.Addr, ":", " ", 1)+" 2",
		"sentinel down-after-milliseconds m 1000").Client(t)
	flags := func() string {
		fields := sentinel.Do("SENTINEL", "MASTER", "m").([]any)
		for i := 0; i < len(fields); i += 2 {
			if fields[i] == "flags" {
				return fields[i+1].(string)
			}
		}
		return ""
	}
	testenv.Eventually(t, 10*time.Second, "the sentinel is connected", func() bool { return flags() == "master" })
	got, _ := primary.Client(t).Do("EVAL", "while true do end", 0).(testenv.Error)
	if !strings.HasPrefix(string(got), "ERR Script killed by user with SCRIPT KILL") {
		t.Fatalf("the script ended with %q", got)
	}
	testenv.Eventually(t, 10*time.Second, "the sentinel finds the primary up", func() bool { return flags() == "master" })
}

// TestSIGTERMEndsScript: a script that never ends, and has changed nothing, does not keep the server from saving its
// data and ending.
func TestSIGTERMEndsScript(t *testing.T) {
	s := testenv.Start(t, "--save", "3600 1", "--busy-reply-threshold", "100")
	c, busy := s.Client(t), s.Client(t)
	c.Do("SET", "k", "v")
	if err := busy.Send(testenv.AppendCommand(nil, "EVAL", "while true do end", 0)); err != nil {
		t.Fatal(err)
	}
	testenv.Eventually(t, 10*time.Second, "the script keeps the server busy", func() bool {
		got, _ := c.Do("GET", "k").(testenv.Error)
		return strings.HasPrefix(string(got), "BUSY")
	})
	if code := s.Stop(t); code != 0 {
		t.Fatalf("exit code %d", code)
	}
	s.Launch(t)
	if got := s.Client(t).Do("GET", "k"); got != "v" {
		testenv.Lost(t, "after the restart: %v", got)
	}
}

// TestSlowScriptInFile: while a script of the append-only file runs, clients are told that the server is loading, and
// the server can end.
func TestSlowScriptInFile(t *testing.T) {
	s := testenv.Start(t, "--appendonly", "yes", "--busy-reply-threshold", "100")
	if code := s.Stop(t); code != 0 {
		t.Fatalf("exit code %d", code)
	}
	path := filepath.Join(s.Dir, "appendonlydir", "appendonly.aof.1.incr.aof")
	if err := os.WriteFile(path, testenv.AppendCommand(nil, "EVAL", "while true do end", 0), 0o600); err != nil {
		t.Fatal(err)
	}
	s.LaunchLoading(t)
	if got, _ := s.Client(t).Do("GET", "k").(testenv.Error); !strings.HasPrefix(string(got), "LOADING") {
		t.Errorf("a client is told %q", got)
	}
	if code := s.Stop(t); code != 0 {
		t.Errorf("exit code %d", code)
	}
}
