package insync

import (
	"slices"

	"valkey/frontend/syncset"
)

// overrule sets aside the servers whose sets are the newest by number alone. That is how a site looks that an operator
// has passed over, and whose own sentinels have claimed its servers since. Such a server counts as one without data.
// Its claim still outbids the group's, so that the next one is above it.
func (v *Situation) overrule() {
	var list []*Server
	for n := range v.Servers {
		s := &v.Servers[n]
		outranked := v.find(func(t *Server) bool { return v.outranks(t, s) }) != nil
		if !v.isChosen(s.Report.Run) && (outranked || v.undoesRelease(s)) {
			list = append(list, s)
		}
	}
	for _, s := range list {
		r := s.Report
		pledge := slices.MaxFunc([]syncset.Number{r.Pledge, r.Last.Number.Claim()}, syncset.Number.Compare)
		s.Unrelated = &r
		s.Report = syncset.Report{Run: r.Run, Data: r.Run, Min: r.Min, State: r.State, Pledge: pledge}
	}
}

// outranks reports whether t has been under a claim that the newer data of s has bypassed: the ledger's, or a later one
// that an operator has forced. Between two forced histories the later FORCE decides.
func (v *Situation) outranks(t, s *Server) bool {
	ours, theirs := &t.Report, &s.Report
	claim := v.Agreed.Set.Number.Claim()
	if forced := ours.Ancestry.Floor; forced.Above(claim) {
		if theirs.Ancestry.Precedes(theirs.Last.Number, forced) {
			return false // The operator has not passed over a history that began later.
		}
		claim = forced
	}
	wasUnder := ours.HasAncestry && ours.Ancestry.WasUnder(ours.Last.Number, claim)
	forcedLater := theirs.Ancestry.Floor.Above(ours.Ancestry.Floor)
	return wasUnder && !forcedLater && theirs.Ancestry.Bypasses(theirs.Last.Number, claim)
}

// undoesRelease reports whether another group has given a server a set after this fleet had left strict mode, as it
// does when FORCE continues with a single server.
func (v *Situation) undoesRelease(s *Server) bool {
	released := !v.Agreed.InForce() && !v.Agreed.Set.Number.IsZero() && v.Primary != nil && !v.Primary.strict()
	last := s.Report.Last
	hasPrimary := slices.ContainsFunc(last.Members, func(m syncset.Member) bool { return v.at(m) == v.Primary })
	return released && len(last.Members) > 0 && last.Number.Above(v.Agreed.Set.Number) && !hasPrimary
}

// isChosen reports whether an operator has asked for the data of a process, in the claim that is pending.
func (v *Situation) isChosen(run string) bool {
	c := v.Agreed.Claim
	return c != nil && c.Forced && c.Incumbent == run
}
