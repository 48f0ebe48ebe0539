package observe

import (
	"time"

	"valkey/internal/hosts"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/warning"
)

// The shards of a cluster share their passwords and their sentinels, so only the slot map tells their servers apart
// when containers exchange addresses. The same goes for two clusters with one password, or none.

// displacedRest is how long an address is left alone after another shard's server has answered there.
const displacedRest = 2 * time.Second

func (f *Fleet) recordedShard() string {
	if f.Agreed == nil {
		return ""
	}
	return f.Agreed.Shard.ID
}

// isOfOtherShard reports whether the INFO of s shows another shard than the ledger has for its fleet. A process of the
// agreed in-sync set has got its slot map under this group, so the record is about to follow.
func (s *Server) isOfOtherShard() bool {
	own, shown := s.Fleet.recordedShard(), s.Profile.Shard.ID
	if own == "" || shown == "" || shown == own || s.IsMentioned() {
		return false
	}
	set := s.Fleet.Agreed.Sync.Set
	isMember := set.Index(s.RunID) >= 0 || s.Reported() && set.Index(s.Report.Run) >= 0
	return !isMember || s.Fleet.FleetOfShard(shown) != nil
}

// displace passes the address of s to the shard whose server answers there, if that shard is watched. In its own fleet,
// s counts as unreachable, so no later stage learns anything from that server or sends it an order.
func (s *Server) displace(shard string) {
	f := s.Fleet
	home := f.FleetOfShard(shard)
	s.disconnect(env.Commands)
	s.disconnect(env.PubSub)
	s.restUntil = f.Now + displacedRest
	s.Review()
	s.Troubles[Connecting] = warning.UnknownShard.With(shard)
	if home != nil {
		s.Troubles[Connecting] = warning.OtherShard.With(home.Name)
	}
	if !s.displaced {
		f.Warn(s.Troubles[Connecting].About(s.Label()))
	}
	s.displaced = true
	if !s.IsPrimary() && !s.Hidden {
		s.Hidden = true
		f.saver.Touch()
	}
	// A host name stays with its server, and leads elsewhere only until a cached answer of DNS expires.
	if home == nil || !hosts.IsAddress(s.Addr.Host) {
		return
	}
	if !home.Same(s.Addr, home.Primary.Addr) && home.Inspect(s.Addr) != nil {
		home.Replica(s.Addr).Reveal()
		home.Timer.Touch()
	}
}

// Displaced reports whether another shard's server has taken the address of s.
func (s *Server) Displaced() bool { return s.displaced }

// mayBeOfOtherShard reports whether the last INFO of s came before it had loaded its slot map.
func (s *Server) mayBeOfOtherShard() bool {
	return s.Fleet.recordedShard() != "" && s.Loading && s.Profile.Shard.ID == ""
}

// FormerAddr returns the address under which the ledger has the node ID of s, if another shard's server has taken that
// address. Otherwise it returns the zero Addr.
func (s *Server) FormerAddr() (none ledger.Addr) {
	f := s.Fleet
	if f.recordedShard() == "" || s.displaced || s.Profile.Shard.ID != f.recordedShard() {
		return none
	}
	for _, recorded := range f.Agreed.Shard.Servers {
		if recorded.NodeID != s.Profile.Shard.NodeID {
			continue
		}
		if former := f.ServerAt(recorded.Address); former != nil && former.displaced {
			return former.Addr
		}
	}
	return none
}
