package observe

import (
	"slices"
	"time"

	"valkey/protocol/syncset"
)

const (
	// lateAfter is how long a report may take before it is late. That is less than TCP needs to repeat a lost packet.
	lateAfter = 150 * time.Millisecond
	// LatenessSpan is how long a late report counts against its server.
	LatenessSpan = 2 * syncset.Lease
)

type lateReport struct{ arrivedAt, delay time.Duration }

// noteDelay records how long the report took that has just arrived.
func (s *Server) noteDelay(delay time.Duration) {
	s.late = slices.DeleteFunc(s.late, s.isForgiven)
	if delay > lateAfter {
		s.late = append(s.late, lateReport{s.Fleet.Now, delay})
	}
}

func (s *Server) isForgiven(r lateReport) bool { return s.Fleet.Now-r.arrivedAt >= LatenessSpan }

// Lateness returns the longest wait for a strict-mode report during the last LatenessSpan, or 0 if none was late. A
// connection that is younger counts as a wait of that whole span.
func (s *Server) Lateness() (longest time.Duration) {
	now := s.Fleet.Now
	if !s.Up() || now-s.UpSince() < LatenessSpan {
		return LatenessSpan
	}
	if s.awaiting && now-s.sentAt > lateAfter {
		longest = now - s.sentAt
	}
	for _, r := range s.late {
		if !s.isForgiven(r) {
			longest = max(longest, r.delay)
		}
	}
	return longest
}
