package observe

import (
	"cmp"
	"strings"
	"time"

	"valkey/protocol/outlook"
)

// Illness returns what a strict server's liveness connection has lately shown, and how long that had lasted by then.
// Outside strict mode no illness counts, since a failover can lose writes there.
func (s *Server) Illness() (illness outlook.Illness, lasts time.Duration) {
	l := s.liveness
	if l == nil || l.isStale() || s.MinSync == 0 {
		return outlook.Well, 0
	}
	// A disk that lets the engine answer does not hang yet.
	hung := min(l.life.Blocked, l.heardAt-s.LastPong)
	if !l.life.Illness.StopsWrites() && hung >= s.Fleet.Config.Timers().Silence()/questionsPerSilence {
		return outlook.DiskHangs, hung
	}
	return l.life.Illness, l.life.IllFor
}

// RecentIllness is like [Server.Illness], but outlasts a cure for a moment. Servers that recover together thus never
// seem better off than each other.
func (s *Server) RecentIllness() outlook.Illness {
	illness, _ := s.Illness()
	if l := s.liveness; l != nil && s.Fleet.Now < l.illAt+s.Fleet.Config.Timers().Silence() {
		return cmp.Or(illness, l.lastIllness)
	}
	return illness
}

// explains reports whether reply, an error for PING, is the primary's known illness. It then is no silence, which would
// move the role to any replica that has yet to fail in the same way.
func (s *Server) explains(reply string) bool {
	illness, _ := s.Illness()
	return s == s.Fleet.Current() && illness.IsDiskError() && strings.HasPrefix(reply, outlook.DiskError)
}
