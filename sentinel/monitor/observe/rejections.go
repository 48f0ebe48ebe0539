package observe

import "time"

// Rejection is a way in which a primary that answers the sentinels turns its other clients away.
type Rejection uint8

// The rejections that INFO counts.
const (
	RejectsConnections Rejection = iota
	RejectsForMemory
	RejectsForReplicas
	rejectionKinds
)

// rejectionLasts is how long a rejection counts. INFO may come every second, and clients may try less often.
const rejectionLasts = 10 * time.Second

// trackRejections notes which of the primary's counters have grown since the INFO before. The counters show what a
// single INFO cannot: a full server hovers around its limits, and a stock server hides min-replicas-to-write.
func (s *Server) trackRejections(before *Info) {
	if s.RunID != before.RunID || s.Role != RolePrimary || before.Role != RolePrimary {
		s.rejectedUntil = [rejectionKinds]time.Duration{}
		return
	}
	for kind, count := range s.Profile.rejections {
		if count > before.Profile.rejections[kind] {
			s.rejectedUntil[kind] = s.InfoAt + rejectionLasts
		}
	}
}

// Rejections returns the ways in which the server had lately turned clients away, as of its last INFO.
func (s *Server) Rejections() (list []Rejection) {
	for kind := range rejectionKinds {
		if s.InfoAt < s.rejectedUntil[kind] {
			list = append(list, kind)
		}
	}
	return list
}
