package receipts

import (
	"math"
	"testing"

	"valkey/frontend/resp"
	"valkey/protocol/keep"
)

func TestARecoveryPointWaitsForTheCommit(t *testing.T) {
	s := newPrimary(t).open(1)
	end := s.write("") // The reply is empty, so no unsent output delays the recovery point.
	s.boundary()
	if due, waits := s.log.Due(); !waits || due != end || s.log.Mark() != end {
		t.Errorf("the boundary is due at %d, %t", due, waits)
	}
	s.p.committed = end - 1
	if _, ok := s.recoveryPoint(); ok {
		t.Error("an uncommitted write has a recovery point")
	}
	s.p.commit()
	c, ok := s.recoveryPoint()
	if !ok || c.Receipts != 1 || c.Point.Offset != uint64(end) || !c.Flags.Has(keep.CrashProtected) {
		t.Errorf("the recovery point is %+v, %t", c, ok)
	}
	if _, waits := s.log.Due(); waits {
		t.Error("the boundary still waits")
	}
}

func TestTheFirstRecoveryPointWaitsForAllThatTheSessionMayHaveSeen(t *testing.T) {
	p := newPrimary(t)
	s := session{p: p, log: NewSessionLog(Key{1}, p.committed+1)}
	s.boundary()
	if _, ok := s.recoveryPoint(); ok {
		t.Error("it does not wait")
	}
}

func TestARecoveryPointFollowsItsOutput(t *testing.T) {
	s := newPrimary(t).open(1)
	s.read("abc")
	s.boundary()
	if _, ok := s.recoveryPoint(); ok {
		t.Error("the recovery point precedes its reply")
	}
	s.read("de")
	s.send()
	if c, ok := s.recoveryPoint(); !ok || c.Taken != requestBytes || c.Output != 3 || c.Ahead != 2 {
		t.Errorf("the recovery point is %+v, %t", c, ok)
	}
}

func TestARecoveryPointHasTheTimeThatIsLeft(t *testing.T) {
	s := newPrimary(t).open(1)
	s.p.nowMs = 100
	for deadlineMs, want := range map[int64]uint64{0: 0, 99: 1, 100: 1, 130: 30} {
		s.log.AddBoundary(Boundary{DeadlineMs: deadlineMs}, &s.unsent)
		if c, _ := s.recoveryPoint(); c.WaitMs != want {
			t.Errorf("a deadline of %d leaves %d ms", deadlineMs, c.WaitMs)
		}
	}
}

func TestBoundariesAreLimited(t *testing.T) {
	s := newPrimary(t).open(1)
	first := s.p.offset + effectBytes
	for range 2 * boundariesMax {
		s.write("")
		s.boundary()
	}
	if len(s.log.boundaries) != boundariesMax {
		t.Errorf("%d boundaries wait", len(s.log.boundaries))
	}
	for i, committed := range []int64{first, s.p.offset} {
		s.p.committed = committed
		if c, _ := s.recoveryPoint(); c.Receipts != []uint64{1, 2 * boundariesMax}[i] {
			t.Errorf("at %d the recovery point is %+v", committed, c)
		}
	}
	s.boundary()
	s.log.DropBoundaries()
	if _, ok := s.recoveryPoint(); ok {
		t.Error("a dropped boundary has become a recovery point")
	}
}

func TestConfirmations(t *testing.T) {
	s := newPrimary(t).open(1)
	s.log.recoveryPoints = math.MaxUint32 - 2 // The count of recovery points will wrap around.
	begin := s.log.RecoveryPoints()
	for range unconfirmedMax + 1 {
		s.read("a")
		s.boundary()
		s.send()
		s.recoveryPoint()
	}
	for _, c := range []struct {
		name           string
		recoveryPoints uint32
		output         uint64
	}{
		{"one that was never sent", unconfirmedMax + 2, 0},
		{"one beyond the limit", 1, 0},
		{"the oldest within it", 2, 2},
		{"a later one", 10, 10},
		{"an earlier one", 9, 10},
		{"the last", unconfirmedMax + 1, unconfirmedMax + 1},
	} {
		s.log.Confirm(begin + c.recoveryPoints)
		if s.log.confirmed.output != c.output || s.log.sent.from != c.output {
			t.Errorf("%s confirms %d bytes, want %d", c.name, s.log.confirmed.output, c.output)
		}
	}
}

func TestUnconfirmedOutputIsLimited(t *testing.T) {
	for reply, want := range map[string]answer{"abc": ran(2, "abcD"), "abcd": unproven} {
		s := newPrimary(t).open(1)
		s.limit = 3
		s.read(reply)
		s.send()
		s.wantAt(s.write("D"), want)
	}
}

func TestRepliesAreLimited(t *testing.T) {
	long := make([]byte, repliesMax)
	for last, copies := range map[string]bool{"": true, "A": false} {
		s := newPrimary(t).open(1)
		s.unsent.Share(resp.Shared{Bytes: long})
		s.write(last)
		if got := len(s.p.message.Bytes()); got > repliesMax != copies {
			t.Errorf("%d bytes of replies make a message of %d", s.unsent.Len(), got)
		}
		s.p.message.Reset()
		if cap(s.p.message.bytes) > bufferKept {
			t.Error("the empty message keeps its memory")
		}
	}
}

// steadily returns a function that runs one round of a session that writes all the time. Each round makes a recovery
// point. late is how many rounds pass until the front port confirms it.
func steadily(t testing.TB, late uint32) func() {
	t.Helper()
	s := newPrimary(t).open(1)
	return func() {
		s.read("$5\r\nvalue\r\n")
		s.send()
		s.write("+OK\r\n")
		s.boundary()
		s.p.commit()
		s.read("$5\r\nvalue\r\n")
		s.send()
		if _, ok := s.recoveryPoint(); !ok {
			t.Fatal("there is no recovery point")
		}
		s.log.Confirm(s.log.RecoveryPoints() - late)
	}
}

func TestWritesAllocateNothing(t *testing.T) {
	for late := range uint32(4) {
		round := steadily(t, late)
		allocations := testing.AllocsPerRun(1, func() { // The average of many runs would be rounded down.
			for range 1000 {
				round()
			}
		})
		if allocations > 0 {
			t.Errorf("1000 writes that are confirmed %d rounds late take %v allocations", late, allocations)
		}
	}
}

// BenchmarkWrite measures the crash protection of a write between two reads: recording that it ran (its receipt),
// applying that receipt to two tables, and making a recovery point.
func BenchmarkWrite(b *testing.B) {
	round := steadily(b, 1)
	b.ReportAllocs()
	for b.Loop() {
		round()
	}
}
