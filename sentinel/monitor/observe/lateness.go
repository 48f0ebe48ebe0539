package observe

import (
	"cmp"
	"math"
	"time"

	"valkey/protocol/syncset"
)

const (
	// lateAfter is how long an answer may take before it is late. That is less than TCP needs to repeat a lost packet.
	lateAfter = 150 * time.Millisecond
	// LatenessSpan is how long one late answer counts against its server. The spans of several add up to at most
	// latenessSpanMax, since a lossy network can go for seconds without losing one of a sentinel's few packets.
	LatenessSpan    = 2 * syncset.Lease
	latenessSpanMax = 5 * LatenessSpan
	// latenessHalfLife lets a present fault outweigh a longer delay that has passed.
	latenessHalfLife = syncset.Lease / 2
)

// waits remembers how long a server has lately taken to answer one kind of question.
type waits struct {
	// wantedAt is when the present wait began, or 0.
	wantedAt time.Duration
	// peak is the result of longest at peakAt, when the last late answer arrived. It is forgotten at forgetAt.
	peak, peakAt, forgetAt time.Duration
}

// begin notes that an answer is wanted. The wait goes on while a lost connection is replaced.
func (w *waits) begin(now time.Duration) { w.wantedAt = cmp.Or(w.wantedAt, now) }

// end records how late the answer is that has just arrived. The span of an excused delay is not added to the others.
func (w *waits) end(now time.Duration, isExcused bool) {
	if w.overdue(now) > 0 {
		w.peak, w.peakAt = w.longest(now), now
		if !isExcused {
			w.forgetAt = min(w.forgetAt+LatenessSpan, now+latenessSpanMax)
		}
		w.forgetAt = max(w.forgetAt, now+LatenessSpan)
	}
	w.wantedAt = 0
}

// overdue returns how long the present wait has lasted, or 0 unless that is late.
func (w *waits) overdue(now time.Duration) time.Duration {
	if wait := now - w.wantedAt; w.wantedAt != 0 && wait > lateAfter {
		return wait
	}
	return 0
}

// longest returns the longest recent wait, or 0 if no answer was late. A wait counts in full while it lasts, and then
// fades.
func (w *waits) longest(now time.Duration) time.Duration {
	if now >= w.forgetAt {
		return w.overdue(now)
	}
	weight := math.Exp2(-(now - w.peakAt).Seconds() / latenessHalfLife.Seconds())
	return max(w.overdue(now), time.Duration(weight*float64(w.peak)))
}

// Lateness returns the longest recent wait for a strict-mode report, or 0 if none was late.
func (s *Server) Lateness() time.Duration { return s.reports.longest(s.Fleet.Now) }

// NetworkLateness is like Lateness, but 0 if a slow command explains the waits.
func (s *Server) NetworkLateness() time.Duration {
	if s.isMerelyBusy() {
		return 0
	}
	return s.Lateness()
}

// isMerelyBusy reports whether the server says on its liveness connection that it has been busy, and has answered in
// time there. Without such a connection a slow command cannot be told from a slow network.
func (s *Server) isMerelyBusy() bool {
	return s.ShowsLife() && s.liveness.life.Busy && s.liveness.answers.longest(s.Fleet.Now) == 0
}
