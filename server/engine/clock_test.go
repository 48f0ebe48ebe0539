package engine_test

import (
	"strings"
	"testing"
	"time"

	"valkey/frontend/resp"
	"valkey/server/commands/families"
	"valkey/server/engine/enginetest"
)

const year = 365 * 24 * time.Hour

// timers lists the engine's timeouts. Each is started by its script, and has run out 10 s later.
var timers = map[string]struct {
	script string
	over   func(*enginetest.Server) bool
}{
	"BLPOP":        {"c2: BLPOP k 10", unblocked},
	"BLMOVE":       {"c2: BLMOVE k l LEFT LEFT 10", unblocked},
	"BZPOPMIN":     {"c2: BZPOPMIN k 10", unblocked},
	"XREAD":        {"c2: XREAD BLOCK 10000 STREAMS k $", unblocked},
	"WAIT":         {"c2: WAIT 1 10000", unblocked},
	"WAITAOF":      {"c2: WAITAOF 0 1 10000", unblocked},
	"CLIENT PAUSE": {"CLIENT PAUSE 10000 WRITE\nc2: SET k v", unblocked},
	"timeout":      {"CONFIG SET timeout 9", killed},
	"soft limit":   {`CONFIG SET client-output-buffer-limit "normal 0 1000 8"`, killed},
	"idle client":  {"", shows("age=10 idle=10", "CLIENT", "LIST", "ID", "1")},
	"uptime":       {"", shows("uptime_in_seconds:10", "INFO", "server")},
	"LRU":          {"SET k v", shows("10", "OBJECT", "IDLETIME", "k")},
	"ACL LOG":      {"AUTH nobody nothing", shows(`"age-seconds", "10"`, "ACL", "LOG")},
}

func unblocked(s *enginetest.Server) bool { return s.Client("c2").Block == nil }

func killed(s *enginetest.Server) bool { return s.Client("c2").CloseASAP }

func shows(text string, command ...string) func(*enginetest.Server) bool {
	return func(s *enginetest.Server) bool { return strings.Contains(s.Do(command...), text) }
}

func TestTimersIgnoreStepsOfTheWallClock(t *testing.T) {
	for name, timer := range timers {
		for _, step := range []time.Duration{-year, -time.Hour, 0, time.Hour, year} {
			t.Run(name+"/"+step.String(), func(t *testing.T) {
				s := enginetest.New(t, families.All()...)
				withLinks(s, "c2")
				if name == "soft limit" {
					link(s, "c2").unsent = resp.Unsent{Bytes: 1 << 20}
				}
				s.Step("run", timer.script)
				for second := range 10 {
					if timer.over(s) {
						t.Fatalf("it is over after %d s", second)
					}
					if second == 3 {
						s.StepClock(step)
					}
					s.Advance(time.Second)
				}
				if !timer.over(s) {
					t.Fatal("it is not over after 10 s")
				}
			})
		}
	}
}

func TestExpiryFollowsTheWallClock(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	s.Step("run", "SET k v EX 10\nHSETEX h EX 10 FIELDS 1 f v")
	s.StepClock(-time.Hour)
	if got := s.Do("TTL", "k"); !strings.Contains(got, "3610") {
		t.Errorf("after a step back, TTL is %s", got)
	}
	s.StepClock(2 * time.Hour)
	s.Advance(time.Millisecond)
	if got := s.Store.DB(0).Len(); got != 0 {
		t.Errorf("after a step forward, %d keys are left", got)
	}
}
