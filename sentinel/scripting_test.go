package sentinel

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/sentinel/monitor"
	"valkey/testenv"
)

// scripted is a sentinel in which only the script runner is active.
type scripted struct {
	*Sentinel
	t *testing.T
	// events is guarded by the sentinel's lock.
	events []string
}

func newScripted(t *testing.T, programs map[string]string) *scripted {
	t.Helper()
	s := &scripted{Sentinel: newReloader(t).Sentinel, t: t}
	s.config.Dir = t.TempDir()
	for name, text := range programs {
		if err := os.WriteFile(filepath.Join(s.config.Dir, name), []byte("#!/bin/sh\n"+text+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	s.scripting = newScripting(func(e monitor.Emit) { s.events = append(s.events, e.Name+" "+e.Payload) })
	s.ctx, s.stop = context.WithCancel(t.Context())
	s.running.Go(s.runScripts)
	t.Cleanup(s.running.Wait)
	return s
}

// queue queues all the scripts under one acquisition of the lock, as a step of the monitor does.
func (s *scripted) queue(scripts ...monitor.Script) {
	s.enter()
	defer s.leave()
	for _, script := range scripts {
		s.queueScript(script)
	}
}

// until waits for the condition so, which depends on child processes, to become true.
func (s *scripted) until(what string, so func() bool) {
	s.t.Helper()
	testenv.Eventually(s.t, testenv.Patience, what, so)
}

// await waits for an event with the given prefix and suffix.
func (s *scripted) await(prefix, suffix string) {
	s.t.Helper()
	s.until(prefix+"..."+suffix, func() bool {
		s.enter()
		defer s.leave()
		return slices.ContainsFunc(s.events, func(e string) bool {
			return strings.HasPrefix(e, prefix) && strings.HasSuffix(e, suffix)
		})
	})
}

func (s *scripted) read(name string) string {
	text, _ := os.ReadFile(filepath.Join(s.config.Dir, name)) // A missing file reads as empty.
	return string(text)
}

// TestReconfigurationsOutlastNotifications: many primaries fail over together, and the notification script hangs.
// Every reconfiguration script runs.
func TestReconfigurationsOutlastNotifications(t *testing.T) {
	const primaries = 300
	s := newScripted(t, map[string]string{"hang": "exec sleep 1000", "reconfigure": "echo >> runs"})
	failover := append(slices.Repeat([]monitor.Script{{Path: "hang"}}, 20),
		monitor.Script{Path: "reconfigure", Reconfig: true})
	s.queue(slices.Repeat(failover, primaries)...)
	defer func() {
		s.stop()
		s.running.Wait()
		for _, p := range s.scripting.children {
			_ = p.Kill() // The process may have exited already.
		}
	}()
	s.until("all reconfigurations have run", func() bool {
		return len(s.read("runs")) == primaries
	})
}

// TestScriptProcess runs real scripts, and checks their arguments, environment, working directory and open files.
func TestScriptProcess(t *testing.T) {
	t.Setenv("SCRIPT_TEST", "inherited")
	s := newScripted(t, map[string]string{
		"run.sh": `printf '%s\n' "$(pwd)" "$SCRIPT_TEST" "$@" > out; ls -l /proc/$$/fd > files; exit 5`,
	})
	open, err := os.Create(filepath.Join(s.config.Dir, "secret")) // No child may inherit this file.
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = open.Close() }()
	s.queue(monitor.Script{Path: "run.sh", Args: []string{"one word", "", "*"}}, monitor.Script{Path: "true"})
	s.await("-script-error run.sh 0 5", "")
	s.await("-script-error true 0 2", "") // PATH is not searched.
	if got, want := s.read("out"), s.config.Dir+"\ninherited\none word\n\n*\n"; got != want {
		t.Errorf("the script wrote %q, want %q", got, want)
	}
	if files := s.read("files"); !strings.Contains(files, "/run.sh") || strings.Contains(files, "/secret") {
		t.Errorf("the script has these files open: %s", files)
	}
}

// TestScriptIsKilled shortens the timeout while a script is running, and expects the script to be killed.
func TestScriptIsKilled(t *testing.T) {
	s := newScripted(t, nil)
	s.queue(monitor.Script{Path: "/bin/sleep", Args: []string{"1000"}})
	s.await("+script-child", "")
	s.enter()
	s.timeScripts(monitor.Timings{ScriptRetryDelay: time.Hour})
	s.leave()
	s.await("-script-timeout /bin/sleep", "")
	s.await("-script-child", " 0 9")
}
