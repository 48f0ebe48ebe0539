package core

import (
	"testing"
	"time"

	"valkey/frontend/timers"
	"valkey/protocol/syncset"
)

const short = syncset.LeaseMin

func TestEachGrantHasItsOwnLength(t *testing.T) {
	s, _ := leader(t)
	s.Acknowledged("b", 100, lease)
	s.Acknowledged("c", 100, short)
	want(t, "after acknowledgements", s.LeaseLeft(t0), short*98/100)
	s.Answered("c", t0+short, 2*short)
	want(t, "after a beat", s.LeaseLeft(t0+short), 2*short*98/100)
	s.Answered("b", t0+short, short)
	want(t, "while a longer grant lasts", s.LeaseLeft(t0+short), 2*short*98/100)
}

func TestShortGrantDoesNotEndALongerOne(t *testing.T) {
	s := New(Identity{Run: "b"}, 1)
	s.Grant(t0 + lease)
	s.Grant(t0 + short)
	s.Take(set(5, 3, "b", "c"), Data{})
	_, wait, _ := s.Due(t0)
	want(t, "the wait", wait, lease)
}

func TestRepeatedAcknowledgementGrantsNothingNew(t *testing.T) {
	s, d := New(Identity{Run: "b"}, 1), Data{Offset: 100}
	s.Acknowledge(d, short, t0)
	want(t, "the length that is repeated", s.Acknowledge(d, lease, t0+short), short)
	s.Take(set(5, 3, "b", "c"), Data{})
	_, wait, _ := s.Due(t0 + short)
	want(t, "the wait", wait, 0)

	d.Offset++
	want(t, "the length for a new byte", s.Acknowledge(d, lease, t0+short), lease)
	_, wait, _ = s.Due(t0 + short)
	want(t, "the wait then", wait, lease)
}

func TestLateRenewalOnlyDelaysCommands(t *testing.T) {
	s, d := leader(t)
	s.Acknowledged("b", 100, short)
	s.Acknowledged("c", 100, short)
	want(t, "in time", s.Admit(t0), Serve)
	want(t, "late", s.Admit(t0+short), Wait)
	late := t0 + lease*9/10
	r := s.Report(d, late)
	want(t, "the report", r.Leased && len(r.Silent) == 0, true)
	want(t, "still late", s.Admit(late), Wait)
	want(t, "while patience lasts", s.Admit(late+Patience-1), Wait)
	want(t, "afterwards", s.Admit(late+Patience), Refuse)
	want(t, "the report then", s.Report(d, t0+lease).Leased, false)
}

func TestShortLeaseLeavesProbesOutInAHandOver(t *testing.T) {
	s, _ := leader(t)
	now := t0 + 2*ProbePeriod
	for _, run := range []string{"b", "c"} {
		s.Acknowledged(run, 100, short)
		s.Answered(run, now, short)
	}
	want(t, "the wait", s.NextProbeInHandOver(now) > ProbePeriod, true)
}

func TestShortestRecentHintCounts(t *testing.T) {
	s := New(Identity{Run: "a"}, 1)
	s.Hinted(syncset.Order{Hint: 0}, t0)
	want(t, "without one", s.Hint(t0), lease)
	s.Hinted(syncset.Order{Hint: time.Millisecond}, t0)
	s.Hinted(syncset.Order{Hint: lease / 2}, t0+lease)
	want(t, "of two sentinels", s.Hint(t0+lease), short)
	want(t, "when none repeats it", s.Hint(t0+hintLasts), lease)
	s.Hinted(syncset.Order{Hint: lease / 2}, t0+hintLasts)
	want(t, "of the remaining sentinel", s.Hint(t0+hintLasts), lease/2)
}

// beater sends heartbeats in virtual time.
type beater struct {
	Pace
	now, until time.Duration
}

// beat sends count heartbeats that are each answered after roundTrip, and returns how many answers came after the lease
// had lapsed.
func (b *beater) beat(count int, roundTrip time.Duration) (lapses int) {
	for range count {
		sent, length := b.now, b.Length(short, timers.SilenceMin)
		b.Answered(sent, sent+roundTrip)
		if sent+roundTrip >= b.until {
			lapses++
		}
		b.until = max(b.until, sent+trusted(length))
		b.now += max(BeatPeriod(length), roundTrip)
	}
	return lapses
}

func TestPaceSuitsTheRoundTrip(t *testing.T) {
	for roundTrip := time.Duration(0); roundTrip < lease*48/100; roundTrip += time.Millisecond {
		b := beater{now: t0}
		b.beat(3, roundTrip)
		if lapses := b.beat(100, roundTrip); lapses > 0 {
			t.Fatalf("the lease lapses %d times with a round trip of %v", lapses, roundTrip)
		}
		if length := b.Length(short, syncset.SilenceMax); length > max(short, 3*roundTrip) {
			t.Fatalf("a round trip of %v gets a lease of %v", roundTrip, length)
		}
	}
}

func TestPaceRecoversFromAStall(t *testing.T) {
	b := beater{now: t0}
	b.beat(10, time.Millisecond)
	b.beat(1, time.Minute)
	want(t, "after the stall", b.Length(short, syncset.SilenceMax), lease)
	want(t, "with hasty sentinels", b.Length(short, 3*lease/4), lease/4)
	for end := b.now + 5*lease; b.now < end; {
		b.beat(1, time.Millisecond)
	}
	want(t, "five seconds later", b.Length(short, syncset.SilenceMax), short)
}

func TestAcknowledgementIsShortOnlyWhileBeatsAsk(t *testing.T) {
	want(t, "before any beat", AckLease(0, 0, lease/2), lease)
	want(t, "after one", AckLease(short, t0, t0+lease), short)
	want(t, "when they have ceased", AckLease(short, t0, t0+lease+1), lease)
}
