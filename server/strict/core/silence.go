package core

import (
	"slices"
	"time"

	"valkey/frontend/timers"
	"valkey/protocol/syncset"
)

// This file finds the replicas and the connections that hold a primary's clients. Safety does not depend on it.
//
//   - A member is silent if it answers neither beats nor probes, as when its machine is frozen or cut off.
//   - A member trails if it lacks what enough others have acknowledged, whatever the cause. Members that all run the
//     same long command do not trail.
//   - A stream is dead if the primary waits for an acknowledgement that the replica does not owe ([StreamWatch]).

// turnMax is the most that the time between two batches counts against a replica. In a longer gap the primary itself
// was busy or paused, and has not read what arrived.
const turnMax = 100 * time.Millisecond

// Turn is called as each batch begins. sent is the offset up to which the replicas may have the stream.
func (s *Server) Turn(sent int64, now time.Duration) {
	gap := now - s.turnedAt
	passed := min(gap, turnMax)
	s.turnedAt = now
	if gap > ProbePeriod { // The sentinels could not repeat their hints meanwhile.
		s.lease.until += gap - passed
		s.silence.until += gap - passed
		s.health.prolongAdvice(gap - passed)
	}
	if s.term == nil {
		return
	}
	if s.isStall(gap, now) {
		s.stalled = ownStall{length: gap, endedAt: now, sent: sent}
	}
	s.health.standstill.turn(s.ackedByEnough(), sent, passed)
	for _, g := range s.gauges {
		if g.debt.Acked < sent {
			g.debt.For += passed
		}
	}
	for i := range s.term.replicas {
		if r := &s.term.replicas[i]; r.acked < r.chases {
			r.trails += passed
		} else if s.isPaired() {
			r.chases, r.trails = sent, 0
		} else {
			r.chases, r.trails = s.ackedByEnough(), 0
		}
	}
}

// ackedByEnough returns the highest offset that min-sync-replicas members have acknowledged, or 0.
func (s *Server) ackedByEnough() int64 {
	var room [syncset.MembersMax]int64
	offsets := room[:0]
	for i := range s.term.replicas {
		offsets = append(offsets, s.term.replicas[i].acked)
	}
	if len(offsets) < s.min {
		return 0
	}
	slices.Sort(offsets)
	return offsets[len(offsets)-s.min]
}

// tolerance returns how long a member may hold clients before the primary reports it. It leaves time for the sentinels'
// next question.
func (s *Server) tolerance(now time.Duration) time.Duration {
	silence := s.Silence(now)
	return silence - timers.Poll(silence)
}

// silent returns the run ids of the silent members. One whose grant still runs is not silent: a distant replica is
// asked for longer leases, and so more rarely.
func (s *Server) silent(now time.Duration) (runs []string) {
	if s.hasJustWoken(now) {
		return nil
	}
	limit := min(s.tolerance(now), syncset.Lease)
	for _, r := range s.term.replicas {
		if r.hungUp || now-max(r.heard, r.since) > limit && now >= r.until {
			runs = append(runs, r.run)
		}
	}
	return runs
}

// slow returns the run ids of the replicas that are slow on average, and of the members that have trailed for too long.
func (s *Server) slow(now time.Duration) []string {
	runs := s.gauges.slow()
	for _, r := range s.term.replicas {
		if r.acked < r.chases && r.trails > s.tolerance(now)+s.extraTime(&r) && !slices.Contains(runs, r.run) {
			runs = append(runs, r.run)
		}
	}
	return runs
}

// Debt says how long a primary has waited for a replica to acknowledge more than Acked.
type Debt struct {
	Acked int64
	For   time.Duration
}

// Debt returns what the next beat tells the replica with the given run id.
func (s *Server) Debt(run string) Debt {
	if g := s.gauges.find(run); g != nil {
		return g.debt
	}
	return Debt{}
}

// Intake is how far a replica has got with its stream.
type Intake struct {
	// Applied and Acked are the offsets that it has executed and acknowledged.
	Applied, Acked int64
	// Arrived counts the bytes that the connection has brought.
	Arrived int64
	// Waits is set if it has processed all of them.
	Waits bool
}

// StreamWatch lets a replica notice that its stream's connection loses packets in either direction, as when a firewall
// has forgotten it. TCP would take minutes. A busy server or a slow link is not mistaken for that.
type StreamWatch struct {
	stall stall
	// from is Debt.For at the first beat that showed the stall.
	from time.Duration
}

// stall is a state in which each end waits for the other. The zero value means none.
type stall struct {
	acked, arrived int64
	// ackIsLate and dataIsLate say in which direction something is under way.
	ackIsLate, dataIsLate bool
}

// IsDead is called with each beat, and reports whether the same stall has lasted for limit.
func (w *StreamWatch) IsDead(d Debt, in Intake, limit time.Duration) bool {
	var now stall
	switch {
	case in.Acked > d.Acked:
		now = stall{acked: d.Acked, ackIsLate: true}
	case in.Waits && in.Applied <= d.Acked:
		now = stall{acked: d.Acked, arrived: in.Arrived, dataIsLate: true}
	}
	if now != w.stall || now == (stall{}) || d.For < w.from {
		*w = StreamWatch{now, d.For}
	}
	return d.For-w.from >= limit
}
