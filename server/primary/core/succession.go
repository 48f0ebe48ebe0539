package core

import "valkey/internal/clock"

// Succession is the wait of a stopping primary for its sentinels to hand its role over. The server keeps serving
// meanwhile. The zero value is a server that has not asked for one.
type Succession struct {
	asked, over bool
	beginByMs   clock.Instant // The hand-over has to have begun by this time.
	endByMs     clock.Instant // The wait ends at this time in any case.
}

const (
	// successionBeginMs covers an election among the sentinels, whose leader may be stopping with the same machine.
	successionBeginMs = 3000
	// successionSettleMs is how long a former primary waits for the sentinels' last order, which saves its new role.
	successionSettleMs = 1000
)

// Prospects is how the server stands during a Succession.
type Prospects struct {
	Possible    bool // It is a primary with a sentinel and an online replica.
	FailingOver bool
	Replica     bool
	Settled     bool // The sentinels have ended their pause, and front ports have taken their sessions.
}

// Ask begins the wait, and reports false if there is no point in one or there has been one.
func (s *Succession) Ask(p Prospects, timeoutMs int64, nowMs clock.Instant) bool {
	if s.asked || timeoutMs == 0 || !p.Possible && !p.FailingOver {
		return false
	}
	*s = Succession{asked: true, beginByMs: nowMs + successionBeginMs, endByMs: nowMs.AddMs(timeoutMs)}
	return true
}

// Waiting reports whether the wait has begun and not ended.
func (s *Succession) Waiting() bool { return s.asked && !s.over }

// Step ends the wait if that is due.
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
