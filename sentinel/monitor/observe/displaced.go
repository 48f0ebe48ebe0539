package observe

import (
	"time"

	"valkey/internal/hosts"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/warning"
)

// The shards of a cluster share their passwords and their sentinels, so only the slot map tells their servers apart
// when containers exchange addresses.

// displacedRest is how long an address is left alone after another shard's server has answered there.
const displacedRest = 2 * time.Second

func (f *Fleet) recordedShard() string {
	if f.Agreed == nil {
		return ""
	}
	return f.Agreed.Shard.ID
}

// otherShardOf returns the fleet whose data a server's INFO shows, if the ledger has that as another shard than f.
func (f *Fleet) otherShardOf(s *Server) *Fleet {
	own, shown := f.recordedShard(), s.Profile.Shard.ID
	if own == "" || shown == "" || shown == own || s.IsMentioned() {
		return nil
	}
	return f.FleetOfShard(shown)
}

// handTo passes the address of s to home, whose server answers there. In its own fleet, s counts as unreachable, so no
// later stage learns anything from that server or sends it an order.
func (s *Server) handTo(home *Fleet) {
	f := s.Fleet
	s.disconnect(env.Commands)
	s.disconnect(env.PubSub)
	s.restUntil = f.Now + displacedRest
	s.Review()
	s.Troubles[Connecting] = warning.OtherShard.With(home.Name)
	if !s.displaced {
		f.Warn(s.Troubles[Connecting].About(s.Label()))
	}
	s.displaced = true
	if !s.IsPrimary() && !s.Hidden {
		s.Hidden = true
		f.saver.Touch()
	}
	// A host name stays with its server, and leads elsewhere only until a cached answer of DNS expires.
	if hosts.IsAddress(s.Addr.Host) && !home.Same(s.Addr, home.Primary.Addr) && home.Inspect(s.Addr) != nil {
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
