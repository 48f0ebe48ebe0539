package core

import "valkey/internal/clock"

// Succession is the state of a primary that is shutting down, and first waits for its sentinels to promote a replica.
// The server keeps serving meanwhile. The zero value is a server that has not asked for a successor.
type Succession struct {
	asked, over bool
	// beginByMs is when the wait ends unless the hand-over has begun.
	beginByMs clock.Instant
	// endByMs is when the wait ends in any case.
	endByMs clock.Instant
}

const (
	// successionBeginMs is how long the sentinels have to begin the hand-over. It allows for an election, since their
	// leader may be stopping with the same machine.
	successionBeginMs = 3000
	// successionSettleMs is how long a former primary waits for the sentinels' last order, which saves its new role.
	successionSettleMs = 1000
)

// Prospects is the server state from which a primary that is shutting down decides whether to keep waiting for a
// replica to be promoted; see [Succession].
type Prospects struct {
	// Possible is set if the server is a primary with a sentinel and an online replica.
	Possible    bool
	FailingOver bool
	Replica     bool
	// Settled is set once the sentinels have ended their write pause, and front ports have moved their sessions away.
	Settled bool
}

// Ask begins the wait. It returns false if no successor is possible, timeoutMs is 0, or the server has asked before.
func (s *Succession) Ask(p Prospects, timeoutMs int64, nowMs clock.Instant) bool {
	if s.asked || timeoutMs == 0 || !p.Possible && !p.FailingOver {
		return false
	}
	*s = Succession{asked: true, beginByMs: nowMs + successionBeginMs, endByMs: nowMs.AddMs(timeoutMs)}
	return true
}

// Waiting reports whether the wait has begun and not ended.
func (s *Succession) Waiting() bool { return s.asked && !s.over }

// Step ends the wait once the hand-over is complete, has become impossible, or has timed out.
func (s *Succession) Step(p Prospects, nowMs clock.Instant) {
	switch {
	case nowMs >= s.endByMs:
		s.over = true
	case p.FailingOver && (p.Possible || p.Replica):
	case p.Replica:
		s.endByMs, s.over = min(s.endByMs, nowMs+successionSettleMs), p.Settled
	default:
		s.over = !p.Possible || nowMs >= s.beginByMs
	}
}
