package insync

import (
	"slices"

	"valkey/frontend/syncset"
)

// overrule disqualifies the servers whose in-sync sets are the newest by number only, and belong to a history that has
// lost. That happens when an operator's FORCE has passed over a site, and the site's own sentinels have claimed its
// servers since.
//
// The report of such a server moves to Unrelated, so that it counts as a server without data. Its claim is kept as a
// pledge and still outbids this group's, so that the group's next claim is numbered above it.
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

// outranks reports whether the history of t beats that of s, although s has the higher set number. It does if t has
// been under a claim that the data of s bypassed: the ledger's claim, or a later one that an operator forced. Between
// two forced histories the later FORCE wins.
func (v *Situation) outranks(t, s *Server) bool {
	ours, theirs := &t.Report, &s.Report
	claim := v.Agreed.Set.Number.Claim()
	if forced := ours.Ancestry.Floor; forced.Above(claim) {
		if theirs.Ancestry.Precedes(theirs.Last.Number, forced) {
			// The history of s began after that FORCE, so the operator cannot have rejected it.
			return false
		}
		claim = forced
	}
	wasUnder := ours.HasAncestry && ours.Ancestry.WasUnder(ours.Last.Number, claim)
	forcedLater := theirs.Ancestry.Floor.Above(ours.Ancestry.Floor)
	return wasUnder && !forcedLater && theirs.Ancestry.Bypasses(theirs.Last.Number, claim)
}

// undoesRelease reports whether s reports an in-sync set, without this fleet's primary, that another group issued after
// this fleet had left strict mode. A fleet leaves the mode in that way when FORCE continues with a single server.
func (v *Situation) undoesRelease(s *Server) bool {
	released := !v.Agreed.InForce() && !v.Agreed.Set.Number.IsZero() && v.Primary != nil && !v.Primary.strict()
	last := s.Report.Last
	hasPrimary := slices.ContainsFunc(last.Members, func(m syncset.Member) bool { return v.at(m) == v.Primary })
	return released && len(last.Members) > 0 && last.Number.Above(v.Agreed.Set.Number) && !hasPrimary
}

// isChosen reports whether the pending claim is a forced one that keeps the data of the process with the given run id.
func (v *Situation) isChosen(run string) bool {
	c := v.Agreed.Claim
	return c != nil && c.Forced && c.Incumbent == run
}
