package insync

import (
	"valkey/protocol/outlook"
	"valkey/protocol/syncset"
	"valkey/sentinel/warning"
)

// With sync-serve-alone, an in-sync set may shrink to its primary. Two such sets need not share a member, so a server's
// data no longer shows whether it is stale. The group keeps two more rules for such a fleet:
//
//  1. A claim passes over no member, since one absent server may have been a whole set ([Situation.mayPassOver]).
//  2. A server that may have served alone must have kept its data id, or else the group waits for FORCE
//     ([Situation.loneLosers]).

// WantsAlone reports whether the fleet may have an in-sync set of one, now or in a part of its history that this group
// has not seen.
func (v *Situation) WantsAlone() bool {
	asks := func(s *Server) bool { return s.strict() && s.Report.ServesAlone }
	return v.Agreed.Set.IsOfOne() || v.Newest().IsOfOne() || v.find(asks) != nil
}

// MayServeAlone reports whether the group would let the primary go on without a replica.
func (v *Situation) MayServeAlone() bool { return v.Primary != nil && v.servesAlone(v.Primary) }

func (v *Situation) servesAlone(s *Server) bool {
	return v.AllowsAlone && s.strict() && s.Report.ServesAlone
}

// replicasNeeded returns how many in-sync replicas leader needs as the primary, in a fleet whose min-sync-replicas is
// least. A server whose disk fails could commit nothing alone. A primary in doubt keeps its replica, so that this can
// succeed it.
func (v *Situation) replicasNeeded(leader *Server, least int) int {
	if v.servesAlone(leader) && leader.Illness != outlook.AOFFails && (leader != v.Primary || !v.DoubtsPrimary) {
		return 0
	}
	return least
}

// needed returns how many in-sync replicas the primary needs.
func (v *Situation) needed() int { return v.replicasNeeded(v.Primary, v.Primary.Report.Min) }

// resumesAlone reports whether among is just the member of the newest in-sync set, which may then lead the first set of
// a claim by itself. Any other claim needs two servers.
func (v *Situation) resumesAlone(among []*Server) bool {
	newest := v.Newest()
	return len(among) == 1 && newest.IsOfOne() && among[0].holds(newest.Primary()) && v.servesAlone(among[0])
}

// loneLosers returns the addresses of the servers that may have acknowledged writes alone, and cannot show that they
// still have them. base is the newest in-sync set in any server's data.
func (v *Situation) loneLosers(base syncset.Set) (addresses []string) {
	if !v.WantsAlone() {
		return nil
	}
	if base.IsOfOne() && !v.hasItsPrimary(base) {
		addresses = append(addresses, base.Primary().Address)
	}
	// The set before the agreed one may have been a set of one, and the ledger does not keep it.
	if agreed := v.Agreed.Set; v.Agreed.InForce() && v.lacksAgreedSet() && !v.hasItsPrimary(agreed) {
		addresses = append(addresses, agreed.Primary().Address)
	}
	// Only the group that issued a set knows that none of its members has gone on alone.
	_, kept := v.heirs(base)
	for n, m := range base.Members {
		if !kept[n] && !v.issuedNewest() {
			addresses = append(addresses, m.Address)
		}
	}
	return addresses
}

// hasItsPrimary reports whether the primary of x answers, with all its data. After a restart, the data id alone does
// not show that: an earlier copy of its folder has the same id, and so has a file that has lost its end. So the server
// must also have its old address, the newest set in any server's data, and at least the set before x.
func (v *Situation) hasItsPrimary(x syncset.Set) bool {
	m := x.Primary()
	if s := v.process(m.Run); s != nil {
		return s.Answers
	}
	s := v.at(m)
	if s == nil || !s.holds(m) {
		return false
	}
	last := s.Report.Last.Number
	return last == v.Newest().Number && (x.Number.Count == 1 || !x.Number.Above(last.Next()))
}

// Alone warns while the in-sync set has one member.
func (v *Situation) Alone() (none warning.Warning) {
	if v.Primary == nil || !v.Agreed.Set.IsOfOne() || !v.serves() {
		return none
	}
	return warning.SyncAlone.With(v.Primary.Addr.String())
}
