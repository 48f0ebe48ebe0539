package engine_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"valkey/server/commands/families"
	"valkey/server/engine/cmdstats"
	"valkey/server/engine/enginetest"
)

// These tests check that a client cannot tell that a command has run in slices, as a task.

// sliced maps each kind of task (a long command that runs in slices) to a function that starts it for the client c1, on
// the hashes "h" and "copy".
var sliced = map[string]func(s *enginetest.Server){
	"copy":    func(s *enginetest.Server) { s.Exec(s.Client("c1"), bytes.Fields([]byte("COPY h copy REPLACE"))) },
	"restore": func(s *enginetest.Server) { restore(s, "c1", "copy", payloadOf(s, "h")) },
	"dump":    func(s *enginetest.Server) { s.Exec(s.Client("c1"), bytes.Fields([]byte("DUMP h"))) },
}

// withTwoHashes returns a server with the huge hashes "h" and "copy", and the size of one of them in bytes.
func withTwoHashes(t *testing.T) (s *enginetest.Server, size uint64) {
	t.Helper()
	s = enginetest.New(t, families.All()...)
	for _, key := range []string{"h", "copy"} {
		fillHash(s, "filler", key, strings.Repeat("v", 1000))
	}
	s.Engine.Disconnect(s.Client("filler")) // Otherwise its last request would still count as used memory.
	return s, uint64(s.Store.Used() / 2)
}

func TestHiddenCopyCostsNothing(t *testing.T) {
	for _, name := range []string{"copy", "restore"} {
		for _, policy := range []string{"noeviction", "allkeys-random"} {
			s, size := withTwoHashes(t)
			s.Do("CONFIG", "SET", "maxmemory-policy", policy)
			s.Config.Maxmemory = s.Engine.Memory.Used() + size/2
			for sliced[name](s); s.Client("c1").Block != nil; s.Advance(0) {
				s.Exec(s.Client("c2"), bytes.Fields([]byte("SET other v")))
				if got := finish(t, s, "c2"); got != "+OK\r\n" {
					t.Fatalf("beside %s under %s: %q", name, policy, got)
				}
			}
			if got := finish(t, s, "c1"); got[0] == '-' || s.Store.DB(0).Len() != 3 {
				t.Errorf("%s under %s: %q, and %d keys are left", name, policy, got, s.Store.DB(0).Len())
			}
		}
	}
}

// TestAdmittedOnce checks commands that run in slices, as tasks. One that has passed the maxmemory check must not be
// refused at its end because others have used up memory meanwhile. But tasks that queue behind each other must not all
// pass the check against the same free memory.
func TestAdmittedOnce(t *testing.T) {
	s, size := withTwoHashes(t)
	s.Config.Maxmemory = s.Engine.Memory.Used() + size/2
	s.Exec(s.Client("c1"), bytes.Fields([]byte("COPY h first")))
	s.Exec(s.Client("c2"), bytes.Fields([]byte("COPY h second")))
	s.Exec(s.Client("c3"), bytes.Fields(fmt.Append(nil, "SETRANGE other ", size*3/4, " v")))
	if first, second := finish(t, s, "c1"), finish(t, s, "c2"); first != ":1\r\n" || !strings.HasPrefix(second, "-OOM") {
		t.Errorf("the replies are %q and %q", first, second)
	}
}

func TestCopyWithinTheRealLimit(t *testing.T) {
	for command, want := range map[string]string{"COPY h copy REPLACE": ":1", "COPY h third": "-OOM"} {
		s, size := withTwoHashes(t)
		s.Headroom.Limit(int(size / 2))
		s.Exec(s.Client("c1"), bytes.Fields([]byte(command)))
		if got := finish(t, s, "c1"); !strings.HasPrefix(got, want) || digest(s, "copy") != digest(s, "h") {
			t.Errorf("%s: %q", command, got)
		}
	}
}

// TestSlicesCountAsOneCall checks that the statistics count a task as one call, without the time between its slices.
// The clock advances at each reading, and by an hour between two slices.
func TestSlicesCountAsOneCall(t *testing.T) {
	const reading = 100 * time.Microsecond
	for name, start := range sliced {
		s, _ := withTwoHashes(t)
		s.Do("CONFIG", "SET", "commandlog-execution-slower-than", "0", "commandlog-request-larger-than", "1")
		s.Reading = reading
		start(s)
		slices := time.Duration(0)
		for ; s.Client("c1").Block != nil; slices++ {
			s.Advance(time.Hour)
		}
		finish(t, s, "c1")
		cmd, _ := s.Engine.Front.Commands.Find([][]byte{[]byte(name)})
		counted := *s.Engine.Metrics.Of(cmd.ID)
		if took := time.Duration(counted.Ns); counted.Calls != 1 || slices < 5 || took < slices*reading || took > time.Hour {
			t.Errorf("%s in %d slices counts as %+v", name, slices, counted)
		}
		for _, log := range []string{"slow", "large-request"} {
			if got := s.Do("COMMANDLOG", "GET", "-1", log); strings.Count(got, strings.ToUpper(name)) != 1 {
				t.Errorf("%s: the log of %s has %.300q", name, log, got)
			}
		}
	}
}

func TestMigrateIsLogged(t *testing.T) {
	s, p := enginetest.New(t, families.All()...), &packing{}
	s.Engine.Migrator = p
	s.Do("SET", "k", "v")
	s.Step("run", "MIGRATE host 1 k 0 1000 AUTH secret")
	s.Sleep(time.Second)
	p.m.End(nil)
	if got := s.Do("SLOWLOG", "GET"); s.Engine.Metrics.Log(cmdstats.LogSlow).Len() != 1 ||
		!strings.Contains(got, "1000000") || strings.Contains(got, "secret") {
		t.Errorf("the log has %q", got)
	}
}

// TestMonitorShowsTheEffect sends a write while a long command runs in slices, as a task. MONITOR must show the write
// before that command, which is the order that replicas see.
func TestMonitorShowsTheEffect(t *testing.T) {
	s, _ := withTwoHashes(t)
	s.Exec(s.Client("monitor"), bytes.Fields([]byte("MONITOR")))
	sliced["copy"](s)
	s.Exec(s.Client("c2"), bytes.Fields([]byte("DEL copy")))
	finish(t, s, "c1")
	got := finish(t, s, "monitor")
	if strings.Count(got, `"COPY"`) != 1 || strings.Index(got, `"COPY"`) < strings.Index(got, `"DEL"`) {
		t.Errorf("the monitor has %q", got)
	}
}
