package insync

import (
	"valkey/frontend/syncset"
	"valkey/sentinel/ledger"
)

// objection is a reason why a server may not lead. The ledger stores these texts, and HISTORY shows them.
type objection string

const (
	noObjection objection = ""
	notOwned    objection = "the group does not own the in-sync set"
	notInSync   objection = "not in sync"
	overruled   objection = "another history"
	keptOut     objection = "it may not be in a set"
	damaged     objection = "its data is damaged"
	lacksWrites objection = "another server has more"
)

// gate answers the question "May this server lead?" for every choice of a primary in strict mode. claim is the claim
// whose first set the server would lead, or nil for the set that follows the last one.
func (v *Situation) gate(s *Server, claim *ledger.Canvass) objection {
	switch {
	case claim == nil && !v.Owns():
		return notOwned
	case s != nil && s.Unrelated != nil:
		return overruled
	case claim == nil && !v.inSync(s):
		return notInSync
	case claim == nil:
		return noObjection
	case !s.fit():
		return keptOut
	case claim.Forced:
		return noObjection
	case s.Report.Damaged:
		return damaged
	case s.Report.Run != claim.Incumbent && v.aheadOf(s) != nil:
		return lacksWrites
	}
	return noObjection
}

// ledBy begins the next set with its primary; ok is false if the gate objects. A server serves only under a set, and
// tools/tidy allows no other code to begin one.
func (v *Situation) ledBy(s *Server) (x syncset.Set, ok bool) {
	if v.gate(s, v.Agreed.Claim) != noObjection {
		return x, false
	}
	return syncset.Set{Number: v.Agreed.Top().Next(), Members: []syncset.Member{s.member(syncset.Number{})}}, true
}

// Electable reports whether a server may lead the set that follows the last one.
func (v *Situation) Electable(s *Server) bool { return v.gate(s, nil) == noObjection }

// inSync reports whether a server is known to have every write that was acknowledged up to the last set.
func (v *Situation) inSync(s *Server) bool {
	if s == nil {
		return false
	}
	n := v.Agreed.Set.Index(s.Report.Run)
	return n >= 0 && s.strict() && !v.Agreed.Set.Members[n].Since.Above(s.Report.Last.Number)
}

// aheadOf finds a server that answers and has a write beyond the data of s, or returns nil.
func (v *Situation) aheadOf(s *Server) *Server {
	return v.find(func(t *Server) bool { return t.Answers && s.Report.Position().Older(t.Report.Stake) })
}
