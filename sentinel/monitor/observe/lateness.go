package observe

import (
	"cmp"
	"math"
	"slices"
	"time"

	"valkey/protocol/syncset"
)

const (
	// lateAfter is how long an answer may take before it is late. That is less than TCP needs to repeat a lost packet.
	lateAfter = 150 * time.Millisecond
	// LatenessSpan is how long a late answer counts against its server.
	LatenessSpan = 2 * syncset.Lease
	// latenessHalfLife lets a present fault outweigh a longer delay that has passed.
	latenessHalfLife = syncset.Lease / 2
	// lossSpan is how long a late answer on the liveness connection shows a bad network. That connection carries few
	// packets, so on a lossy network it can go for seconds without losing one.
	lossSpan = 15 * time.Second
)

// waits remembers how long a server has lately taken to answer one kind of question.
type waits struct {
	// late lists the answers that arrived late, oldest first.
	late []lateAnswer
	// wantedAt is when the present wait began, or 0.
	wantedAt time.Duration
	// lastLateAt is when the last late answer arrived, or 0.
	lastLateAt time.Duration
}

type lateAnswer struct{ arrivedAt, delay time.Duration }

// begin notes that an answer is wanted. The wait goes on while a lost connection is replaced.
func (w *waits) begin(now time.Duration) { w.wantedAt = cmp.Or(w.wantedAt, now) }

// end records how late the answer is that has just arrived.
func (w *waits) end(now time.Duration) {
	w.late = slices.DeleteFunc(w.late, func(a lateAnswer) bool { return now-a.arrivedAt >= LatenessSpan })
	if delay := w.overdue(now); delay > 0 {
		w.late = append(w.late, lateAnswer{now, delay})
		w.lastLateAt = now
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
	longest := w.overdue(now)
	for _, a := range w.late {
		if age := now - a.arrivedAt; age < LatenessSpan {
			weight := math.Exp2(-age.Seconds() / latenessHalfLife.Seconds())
			longest = max(longest, time.Duration(weight*float64(a.delay)))
		}
	}
	return longest
}

// wasLateWithin reports whether an answer is late now, or has been within span.
func (w *waits) wasLateWithin(span, now time.Duration) bool {
	return w.overdue(now) > 0 || w.lastLateAt != 0 && now-w.lastLateAt < span
}

// Lateness returns the longest recent wait for a strict-mode report, or 0 if none was late.
func (s *Server) Lateness() time.Duration { return s.reports.longest(s.Fleet.Now) }

// NetworkLateness is like Lateness, but 0 if a slow command explains the waits: the server says on its liveness
// connection that it has been busy, and has answered in time there. Without such a connection the two causes cannot be
// told apart.
func (s *Server) NetworkLateness() time.Duration {
	if s.ShowsLife() && s.liveness.life.Busy && !s.liveness.answers.wasLateWithin(lossSpan, s.Fleet.Now) {
		return 0
	}
	return s.Lateness()
}
