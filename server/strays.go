package server

import (
	"slices"

	"valkey/internal/clock"
	"valkey/server/strict/core"
)

// A sentinel disconnects the clients of a primary that it demotes. That can happen before the other sentinels know the
// successor, so a client may be sent straight back. A writer finds that out from its next reply. A subscriber of
// keyspace events never would, and a replica does not tell it of expired or evicted keys.

// expectStrays is due just before a primary becomes a replica. A cluster's clients do not ask sentinels.
func (s *Server) expectStrays() {
	front := &s.engine.Front
	if !s.replica.On() && !s.engine.Config.ClusterEnabled && (front.OrderedBySentinel() || front.HasSentinels()) {
		s.straysDueMs = s.engine.Now().Add(core.Linger)
	}
}

// stepStrays disconnects those subscribers once more, when no sentinel sends them here any longer. It returns the time
// at which it must run again, or 0.
func (s *Server) stepStrays(nowMs clock.Instant) (nextMs clock.Instant) {
	if s.straysDueMs == 0 || nowMs < s.straysDueMs {
		return s.straysDueMs
	}
	s.straysDueMs = 0
	if !s.replica.On() || s.engine.Config.NotifyKeyspaceEvents == 0 {
		return 0
	}
	for _, cl := range slices.Collect(s.engine.Front.Clients.All) {
		if cl.Subs.MayMatchEvents() && cl.Kept == nil { // A front port takes its kept sessions to the primary.
			s.engine.Front.Kill(cl)
		}
	}
	return 0
}
