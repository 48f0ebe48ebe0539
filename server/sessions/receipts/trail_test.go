package receipts

import (
	"math"
	"testing"

	"valkey/frontend/keep"
	"valkey/frontend/resp"
)

func TestAnAnchorWaitsForTheCommit(t *testing.T) {
	s := newPrimary(t).open(1)
	end := s.write("") // The reply is empty, so no unsent output delays the recovery checkpoint (anchor).
	s.cut()
	if due, waits := s.trail.Due(); !waits || due != end || s.trail.Mark() != end {
		t.Errorf("the cut is due at %d, %t", due, waits)
	}
	s.p.committed = end - 1
	if _, ok := s.anchor(); ok {
		t.Error("an uncommitted write has an anchor")
	}
	s.p.commit()
	if c, ok := s.anchor(); !ok || c.Receipts != 1 || c.Point.Offset != uint64(end) || !c.Flags.Has(keep.Covered) {
		t.Errorf("the anchor is %+v, %t", c, ok)
	}
	if _, waits := s.trail.Due(); waits {
		t.Error("the cut still waits")
	}
}

func TestTheFirstAnchorWaitsForAllThatTheSessionMayHaveSeen(t *testing.T) {
	p := newPrimary(t)
	s := session{p: p, trail: NewTrail(Key{1}, p.committed+1)}
	s.cut()
	if _, ok := s.anchor(); ok {
		t.Error("it does not wait")
	}
}

func TestAnAnchorFollowsItsOutput(t *testing.T) {
	s := newPrimary(t).open(1)
	s.read("abc")
	s.cut()
	if _, ok := s.anchor(); ok {
		t.Error("the anchor precedes its reply")
	}
	s.read("de")
	s.send()
	if c, ok := s.anchor(); !ok || c.Taken != requestBytes || c.Output != 3 || c.Ahead != 2 {
		t.Errorf("the anchor is %+v, %t", c, ok)
	}
}

func TestAnAnchorHasTheTimeThatIsLeft(t *testing.T) {
	s := newPrimary(t).open(1)
	s.p.nowMs = 100
	for deadlineMs, want := range map[int64]uint64{0: 0, 99: 1, 100: 1, 130: 30} {
		s.trail.Cut(Cut{DeadlineMs: deadlineMs}, &s.unsent)
		if c, _ := s.anchor(); c.WaitMs != want {
			t.Errorf("a deadline of %d leaves %d ms", deadlineMs, c.WaitMs)
		}
	}
}

func TestCutsAreLimited(t *testing.T) {
	s := newPrimary(t).open(1)
	first := s.p.offset + effectBytes
	for range 2 * cutsMax {
		s.write("")
		s.cut()
	}
	if len(s.trail.cuts) != cutsMax {
		t.Errorf("%d cuts wait", len(s.trail.cuts))
	}
	for i, committed := range []int64{first, s.p.offset} {
		s.p.committed = committed
		if c, _ := s.anchor(); c.Receipts != []uint64{1, 2 * cutsMax}[i] {
			t.Errorf("at %d the anchor is %+v", committed, c)
		}
	}
	s.cut()
	s.trail.DropCuts()
	if _, ok := s.anchor(); ok {
		t.Error("a dropped cut has become an anchor")
	}
}

func TestConfirmations(t *testing.T) {
	s := newPrimary(t).open(1)
	s.trail.anchors = math.MaxUint32 - 2 // The count of recovery checkpoints (anchors) will wrap around.
	begin := s.trail.Anchors()
	for range unconfirmedMax + 1 {
		s.read("a")
		s.cut()
		s.send()
		s.anchor()
	}
	for _, c := range []struct {
		name    string
		anchors uint32
		output  uint64
	}{
		{"one that was never sent", unconfirmedMax + 2, 0},
		{"one beyond the limit", 1, 0},
		{"the oldest within it", 2, 2},
		{"a later one", 10, 10},
		{"an earlier one", 9, 10},
		{"the last", unconfirmedMax + 1, unconfirmedMax + 1},
	} {
		s.trail.Confirm(begin + c.anchors)
		if s.trail.confirmed.output != c.output || s.trail.sent.from != c.output {
			t.Errorf("%s confirms %d bytes, want %d", c.name, s.trail.confirmed.output, c.output)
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
// checkpoint (anchor). late is how many rounds pass until the front port confirms it.
func steadily(t testing.TB, late uint32) func() {
	t.Helper()
	s := newPrimary(t).open(1)
	return func() {
		s.read("$5\r\nvalue\r\n")
		s.send()
		s.write("+OK\r\n")
		s.cut()
		s.p.commit()
		s.read("$5\r\nvalue\r\n")
		s.send()
		if _, ok := s.anchor(); !ok {
			t.Fatal("there is no anchor")
		}
		s.trail.Confirm(s.trail.Anchors() - late)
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
// applying that receipt to two tables, and making a recovery checkpoint (its anchor).
func BenchmarkWrite(b *testing.B) {
	round := steadily(b, 1)
	b.ReportAllocs()
	for b.Loop() {
		round()
	}
}
