package core_test

import (
	"testing"

	"valkey/internal/clock"
	"valkey/server/primary/core"
)

// TestFailover runs failovers to their ends. The stream is at offset 100 when the 37 bytes of REPLCONF GETACK are
// appended.
func TestFailover(t *testing.T) {
	const at, asked, endMs = 100, 137, 5000
	one, two := core.Candidate{Host: "a", Port: 1}, core.Candidate{Host: "b", Port: 2}
	has := func(c core.Candidate, ack int64) core.Candidate { c.Ack = ack; return c }
	for _, tc := range []struct {
		name   string
		f      core.Failover
		all    []core.Candidate
		nowMs  clock.Instant
		want   core.Decision
		target string
	}{
		{"nobody has everything", core.Failover{}, []core.Candidate{has(one, 99), has(two, 7)}, 0, core.Wait, "any replica"},
		{"one answers as it reads the question", core.Failover{},
			[]core.Candidate{one, has(two, at)}, 0, core.HandOver, "b:2"},
		{"one answers behind the question", core.Failover{}, []core.Candidate{has(one, asked)}, 0, core.HandOver, "a:1"},
		{"another than the target has it", core.Failover{Host: "a", Port: 1},
			[]core.Candidate{one, has(two, asked)}, 0, core.Wait, "a:1"},
		{"the target has it", core.Failover{Host: "A", Port: 1}, []core.Candidate{has(one, at)}, 0, core.HandOver, "a:1"},
		{"the time is over", core.Failover{EndMs: endMs}, []core.Candidate{one}, endMs, core.GiveUp, "any replica"},
		{"it is not", core.Failover{EndMs: endMs}, []core.Candidate{one}, endMs - 1, core.Wait, "any replica"},
		{"it is, and forced", core.Failover{Host: "a", Port: 1, Force: true, EndMs: endMs},
			[]core.Candidate{one}, endMs, core.HandOverLate, "a:1"},
	} {
		f := tc.f
		f.Begin()
		if got := f.Next(tc.all, at, 0); got != core.Question {
			t.Errorf("%s: begins with %v", tc.name, got)
		}
		f.Asked(at, asked)
		if got := f.Next(tc.all, asked, tc.nowMs); got != tc.want || f.Target() != tc.target {
			t.Errorf("%s: %v to %s, want %v to %s", tc.name, got, f.Target(), tc.want, tc.target)
		}
		if over := tc.want == core.HandOver || tc.want == core.HandOverLate; over != (f.State() == core.HandingOver) {
			t.Errorf("%s: %s", tc.name, f.State())
		}
	}
}
