package observe

import (
	"cmp"
	"math"
	"slices"
	"time"

	"valkey/protocol/syncset"
)

const (
	// lateAfter is how long a report may take before it is late. That is less than TCP needs to repeat a lost packet.
	lateAfter = 150 * time.Millisecond
	// LatenessSpan is how long a late report counts against its server.
	LatenessSpan = 2 * syncset.Lease
	// latenessHalfLife lets a present fault outweigh a longer delay that has passed.
	latenessHalfLife = syncset.Lease / 2
)

type lateReport struct{ arrivedAt, delay time.Duration }

// awaitReport notes that a report is wanted. The wait goes on while a lost connection is replaced.
func (s *Server) awaitReport() { s.wantedAt = cmp.Or(s.wantedAt, s.Fleet.Now) }

// endWait records how late the report is that has just arrived.
func (s *Server) endWait() {
	now := s.Fleet.Now
	s.late = slices.DeleteFunc(s.late, func(r lateReport) bool { return now-r.arrivedAt >= LatenessSpan })
	if delay := s.overdue(); delay > 0 {
		s.late = append(s.late, lateReport{now, delay})
	}
	s.wantedAt = 0
}

// overdue returns how long the present wait for a report has lasted, or 0 unless that is late.
func (s *Server) overdue() time.Duration {
	if wait := s.Fleet.Now - s.wantedAt; s.wantedAt != 0 && wait > lateAfter {
		return wait
	}
	return 0
}

// Lateness returns the longest recent wait for a strict-mode report, or 0 if none was late. A wait counts in full while
// it lasts, and then fades.
func (s *Server) Lateness() time.Duration {
	now, longest := s.Fleet.Now, s.overdue()
	for _, r := range s.late {
		if age := now - r.arrivedAt; age < LatenessSpan {
			weight := math.Exp2(-age.Seconds() / latenessHalfLife.Seconds())
			longest = max(longest, time.Duration(weight*float64(r.delay)))
		}
	}
	return longest
}
