package observe

import (
	"time"

	"valkey/internal/hosts"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/env"
)

// In a move, a fleet takes over from an old server of Redis or Valkey, which may have replicas and sentinels of its
// own. Both sides share a replication stream, and nothing else. An old server is hidden unless it is the primary, and
// the two sets of sentinels never meet.

// movingMark ends each hello during a move. Stock sentinels ignore a hello with a ninth field. If they knew ours, they
// would need their votes, and could no longer replace the old server.
const movingMark = ",moving"

// oldReplicaMemory is how long an old replica that is down stays watched. Its address may pass to another program.
const oldReplicaMemory = 24 * time.Hour

// IsMoving reports whether the fleet has an old server, before or after the cut-over.
func (f *Fleet) IsMoving() bool { return f.Config.MoveFrom != ledger.Addr{} }

// FollowsOld reports whether the primary is an old server.
func (f *Fleet) FollowsOld() bool { return f.Current().IsOld() }

// IsOrigin reports whether s is the server that move-from names.
func (s *Server) IsOrigin() bool {
	return s.Fleet.IsMoving() && s.Fleet.Same(s.Addr, s.Fleet.Config.MoveFrom)
}

// IsOld reports whether s belongs to the side that the fleet moves from.
func (s *Server) IsOld() bool {
	return s.IsOrigin() || s.Fleet.IsMoving() && s.InfoAt != 0 && !s.KnowsEpochs || s.IsRetired()
}

// IsBystander reports whether s is an old server that the fleet neither follows nor would go back to. It gets no
// hellos: once it is promoted, they would advance its offset, by which cut-over tells whether it has taken writes.
func (s *Server) IsBystander() bool { return s.IsOld() && !s.IsOrigin() && s != s.Fleet.Current() }

// mayBeOld is like IsOld, but includes a server that has yet to say what it is.
func (s *Server) mayBeOld() bool { return s.IsOld() || s.Fleet.IsMoving() && s.InfoAt == 0 }

// MattersToMove reports whether a move needs the hidden server s to stay watched. It may turn out to be the fleet's, or
// become the old side's primary, or serve old data. One that has died as a primary boots as one, and a
// replica may boot with frozen data.
func (s *Server) MattersToMove() bool {
	f := s.Fleet
	isListed := s.ListedAt >= f.Primary.InfoAt
	mayReturn := !s.Down() || s.Role == RolePrimary || f.Now-s.InfoAt < oldReplicaMemory
	return s.IsOrigin() || isListed && (f.IsMoving() || s.IsRetired()) ||
		!s.Down() && f.FollowsOld() || f.IsMoving() && s.IsOld() && mayReturn
}

// LookUp resolves host if it is a name that matters here. The old side of a move may use names, whatever
// resolve-hostnames says for the fleet.
func (f *Fleet) LookUp(host string) {
	if hosts.IsName(host) && (f.Global.ResolveHostnames || f.IsMoving()) {
		f.Do(env.Resolve{Host: host})
	}
}

// Watchable returns a in a form that the configuration file accepts. During a move that may be the IP address which
// LookUp has found for it.
func (f *Fleet) Watchable(a ledger.Addr) (ledger.Addr, bool) {
	if ip := f.Hosts[a.Host]; ip != "" && f.IsMoving() && !f.Accepts(a.Host) {
		a.Host = ip
	}
	return a, f.Accepts(a.Host)
}
