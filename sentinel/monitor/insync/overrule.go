package insync

import (
	"slices"

	"valkey/protocol/syncset"
)

// overrule disqualifies the servers whose in-sync sets have the highest numbers, but belong to a history that has been
// rejected. That happens when an operator has forced a failover without an unreachable site, and that site's own
// sentinels have issued sets for its servers since.
//
// The report of such a server moves to Server.Unrelated, so that it counts as a server without data. The number of its
// claim (the other group's right to issue sets) is kept in Report.Pledge, so that this group's next claim is numbered
// above it.
func (v *Situation) overrule() {
	var list []*Server
	lapsed := v.lapsedChoice()
	for n := range v.Servers {
		s := &v.Servers[n]
		if s.Report.Ancestry.Bypasses(s.Report.Last.Number, lapsed) {
			continue
		}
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

// outranks reports whether the data of t is preferred to that of s, although s has the higher in-sync set number. It is
// if t's data has been under a claim (a group's series of sets) that the data of s skipped: the claim in the ledger, or
// a later one that an operator forced. If both histories were forced, the later FORCE wins.
func (v *Situation) outranks(t, s *Server) bool {
	ours, theirs := &t.Report, &s.Report
	claim := v.Agreed.Set.Number.Claim()
	if forced := ours.Ancestry.Floor; forced.Above(claim) {
		if theirs.Ancestry.Precedes(theirs.Last.Number, forced) {
			// The history of s began after the operator's forced failover, so the operator cannot have rejected it.
			return false
		}
		claim = forced
	}
	wasUnder := ours.HasAncestry && ours.Ancestry.WasUnder(ours.Last.Number, claim)
	forcedLater := theirs.Ancestry.Floor.Above(ours.Ancestry.Floor)
	// A release that knows no choices drops them from its ancestry, and so seems to have bypassed them.
	sameHistory := ours.Ancestry.WasUnder(ours.Last.Number, theirs.Last.Number.Claim())
	return wasUnder && !forcedLater && !sameHistory && theirs.Ancestry.Bypasses(theirs.Last.Number, claim)
}

// undoesRelease reports whether s reports an in-sync set that excludes this fleet's primary, and that another sentinel
// group issued after this fleet had left strict mode. That can happen after an operator's FORCE has continued with a
// single server, which ends strict mode. Only a later FORCE may undo that.
func (v *Situation) undoesRelease(s *Server) bool {
	released := !v.Agreed.InForce() && !v.Agreed.Set.Number.IsZero() && v.Primary != nil && !v.Primary.strict()
	last := s.Report.Last
	hasPrimary := slices.ContainsFunc(last.Members, func(m syncset.Member) bool { return v.at(m) == v.Primary })
	forcedLater := s.Report.Ancestry.Floor.Above(v.Agreed.Set.Number)
	return released && len(last.Members) > 0 && last.Number.Above(v.Agreed.Set.Number) && !hasPrimary && !forcedLater
}

// isChosen reports whether a forced claim (an operator's takeover of the in-sync sets with FORCE) is pending, and keeps
// the data of the process with the given run id.
func (v *Situation) isChosen(run string) bool {
	c := v.Agreed.Claim
	return c != nil && c.Forced && c.Incumbent == run
}
