package core

import "time"

// With sync-serve-alone, the sentinels may issue an in-sync set of one server. Such a set needs no lease: nobody else
// may be promoted, and a joining replica counts only once it has the next set's record. The server keeps two more rules
// then:
//
//  1. In a set of one, a reply waits for the server's own disk ([Server.Synced]). So a restart forgets nothing that was
//     acknowledged, and the server keeps its data id.
//  2. The record of every set is on disk before it leaves ([Server.SyncsRecord]). Otherwise a power cut could take the
//     server back to a set of one, which it would resume although another server has gone on.

// SetServesAlone changes sync-serve-alone. Without it, a server that leads a set of one stops serving.
func (s *Server) SetServesAlone(on bool) { s.servesAlone = on }

// ReplicasNeeded returns the fewest in-sync replicas with which the server serves.
func (s *Server) ReplicasNeeded() int {
	if s.servesAlone {
		return 0
	}
	return s.min
}

// IsAlone reports whether the server leads an in-sync set of one.
func (s *Server) IsAlone() bool { return s.term != nil && len(s.term.replicas) == 0 }

// Synced records that the server's own disk has the stream up to offset. It matters only while [Server.IsAlone].
func (s *Server) Synced(offset int64) {
	if s.term != nil && offset >= s.term.recordEnd {
		s.term.synced = max(s.term.synced, offset)
	}
}

// SyncsRecord reports whether the record of the set that follows the data d must be on disk before a replica gets it,
// whatever appendfsync says.
func (s *Server) SyncsRecord(d Data) bool { return s.servesAlone || d.Last.IsOfOne() }

// A primary that may serve alone must not blame a replica for its own stall. The sentinels would drop that replica, and
// the only server left would be the one that has just stalled. Safety does not depend on the rest of this file.

// ownStall is the last time that the primary was frozen, or ran one command for long.
type ownStall struct {
	length, endedAt time.Duration
	// sent is the stream's offset at its end.
	sent int64
}

// isStall reports whether a gap between two batches is longer than an idle primary's. Such a primary wakes for each
// probe, and for each question of a sentinel.
func (s *Server) isStall(gap, now time.Duration) bool {
	return s.servesAlone && gap > min(ProbePeriod+turnMax, s.tolerance(now)/2)
}

// hasJustWoken reports whether the replicas have had too little time to answer, or to reconnect, since a stall.
func (s *Server) hasJustWoken(now time.Duration) bool {
	return s.isStall(now-s.turnedAt, now) || s.servesAlone && now < s.stalled.endedAt+s.tolerance(now)
}

// isPaired reports whether the primary has one in-sync replica, and may do without it. That replica has no other to be
// compared with, so it trails behind the primary.
func (s *Server) isPaired() bool { return s.servesAlone && len(s.term.replicas) == 1 }

// extraTime returns how much longer than usual r may trail. A stall may have been a slow write, which r has to run too.
func (s *Server) extraTime(r *replica) time.Duration {
	if s.isPaired() && r.acked < s.stalled.sent {
		return 2 * s.stalled.length
	}
	return 0
}
