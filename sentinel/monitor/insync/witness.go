package insync

import (
	"cmp"

	"valkey/protocol/syncset"
	"valkey/sentinel/ledger"
)

// witnesses returns the members of the in-sync set x that provably have every write that was acknowledged up to the end
// of that set.
//
// Such a witness still has the data id under which it was a member, and its data contains the stream record that began
// x. A restored disk snapshot keeps the data id too, so the record of an older set is enough only after an orderly
// stop: the member then stopped before x reached it, so nothing was acknowledged under x.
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

// issuedNewest reports whether this group has issued the newest in-sync set, and also holds the highest claim (numbered
// right to issue such sets) that any server knows.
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
	return v.isReleased(last.Number) && (len(last.Members) > 0 || s.Unrelated != nil || s.Report.Run == "")
}

// accountedSince returns [syncset.Set.AccountedSince] for the first in-sync set under c, a pending claim (numbered
// right to issue such sets). If the new primary lacks a write made under the returned claim or a later one, that write
// was never acknowledged, or was given up. The result is zero if the group cannot tell, or c is forced.
func (v *Situation) accountedSince(c *ledger.Canvass) syncset.Number {
	last := v.Agreed.Set
	switch {
	case c.Forced:
	case v.isReleased(c.Base) && last.Number.Count == 0:
		return c.Base.Claim() // The released claim had no set, so the writes that were given up are older.
	case v.isReleased(c.Base):
		return last.Number.Claim()
	case v.issuedNewest() && len(v.witnesses(last)) > 0:
		return cmp.Or(last.AccountedSince(), last.Number.Claim())
	}
	return syncset.Number{}
}

// MustYield reports whether s should be told to give up its stake: the writes that it protects by refusing the
// primary's data. That is due if the group does not need those writes: a witness (a server that provably has every
// acknowledged write) has shown that they were never acknowledged, or an operator has ended strict mode without them.
// The server still saves them to disk, since a server with a restored disk can pass for a witness.
func (v *Situation) MustYield(s *Server) bool {
	p, stake := v.Primary, s.Report.Stake.Set
	switch {
	case s == p || !s.Answers || !s.Report.Yields || stake.IsZero() || !p.Answers:
		return false
	case v.isReleased(stake):
		return p.Report.State != syncset.Following
	}
	last := p.Report.Last
	accounted := !last.AccountedSince().IsZero() && !last.AccountedSince().Above(stake)
	return accounted && p.Report.Ancestry.WasUnder(last.Number, stake.Claim()) && v.serves() && p.lacks(s)
}
