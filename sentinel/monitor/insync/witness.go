package insync

import (
	"cmp"

	"valkey/frontend/syncset"
	"valkey/sentinel/ledger"
)

// witnesses returns the members of x that provably have every write that was acknowledged up to the end of that set.
//
// A witness has kept a member's data id, and its data contains the record of x. A restored disk snapshot keeps the data
// id too, so an older record is enough only after an orderly stop: the member then stopped before x reached it, so
// nothing was acknowledged under x.
func (v *Situation) witnesses(x syncset.Set) (list []*Server) {
	heirs, kept := v.heirs(x)
	for n, s := range heirs {
		if !kept[n] {
			continue
		}
		last := s.Report.Last.Number
		stoppedBefore := s.Report.Stopped && x.Number.Above(last) && !x.Members[n].Since.Above(last)
		if last == x.Number || stoppedBefore {
			list = append(list, s)
		}
	}
	return list
}

// issuedNewest reports whether this group has issued the newest in-sync set, and the highest claim that any server
// knows is this group's too.
func (v *Situation) issuedNewest() bool {
	last, newest := v.Agreed.Set, v.Newest()
	known := newest.Equal(last) || last.Number.Above(newest.Number) && len(newest.Members) > 0
	return last.Number.Group == v.Group && v.top().Group == v.Group && known
}

// isReleased reports whether an operator has ended strict mode at or after the in-sync set with the given number.
func (v *Situation) isReleased(set syncset.Number) bool {
	last := v.Agreed.Set.Number
	return !v.Agreed.InForce() && !last.IsZero() && !set.Above(last)
}

// isLeftBehind reports whether s has missed the end of strict mode, and so every write since. A server that has sent no
// report yet is assumed to have missed it.
func (v *Situation) isLeftBehind(s *Server) bool {
	last := s.Report.Last
	return v.isReleased(last.Number) && (len(last.Members) > 0 || s.Report.Run == "")
}

// settledBy returns [syncset.Set.Settled] for the first set under c: the oldest claim from which on any write that the
// new primary lacks was never acknowledged, or was given up. It is zero if the group cannot tell, or c is forced.
func (v *Situation) settledBy(c *ledger.Canvass) syncset.Number {
	last := v.Agreed.Set
	switch {
	case c.Forced:
	case v.isReleased(c.Base):
		return last.Number.Claim()
	case v.issuedNewest() && len(v.witnesses(last)) > 0:
		return cmp.Or(last.Settled(), last.Number.Claim())
	}
	return syncset.Number{}
}

// MustYield reports whether s should be told to give up its stake. That is due if s refuses the primary's data to
// protect writes that the group does not need: a witness has shown that they were never acknowledged, or an operator
// has ended strict mode without them. The server still sets them aside on disk, since a restored disk can pass for a
// witness.
func (v *Situation) MustYield(s *Server) bool {
	p, stake := v.Primary, s.Report.Stake.Set
	switch {
	case s == p || !s.Answers || !s.Report.Yields || stake.IsZero() || !p.Answers:
		return false
	case v.isReleased(stake):
		return p.Report.State != syncset.Following
	}
	last := p.Report.Last
	accounted := !last.Settled().IsZero() && !last.Settled().Above(stake)
	return accounted && p.Report.Ancestry.WasUnder(last.Number, stake.Claim()) && v.serves() && p.lacks(s)
}
