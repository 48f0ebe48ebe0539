package core

import (
	"slices"

	"valkey/protocol/syncset"
)

// TakeChoice carries out o if it says that an operator has chosen this primary's data. On ok, the caller appends record
// to the stream. The pledge makes a repeated order void, so a choice stands at one place in one history, and positions
// under it can be compared.
func (s *Server) TakeChoice(o syncset.Order, d Data) (record syncset.Set, ok bool) {
	if o.Verb != syncset.Choose || o.Run != s.id.Run || !o.Claim.Above(s.pledge) {
		return record, false
	}
	s.Pledge(o.Claim, d)
	return syncset.Set{Number: o.Claim}, s.pledge == o.Claim && s.State() == syncset.Idle
}

// hasGivenUp reports whether the process has had data under claim, and has replaced it with d, which is older. The
// group of that claim may still run, and take the process for its member.
func (s *Server) hasGivenUp(claim syncset.Number, d Data) bool {
	return claim == s.latest && claim.Above(d.Last.Number)
}

// isPassedOverBy reports whether an operator's FORCE has given up every write of d in favour of chosen, although d has
// a later claim. Servers get such a claim merely by starting while they are cut off. A write under it was acknowledged
// after the operator had decided, and is not given up.
func (d Data) isPassedOverBy(chosen Data) bool {
	forced := chosen.Ancestry.Floor
	hasLastWrite := func(end syncset.Position) bool { return forced.Above(end.Set) && end.Offset >= d.written() }
	return d.Ancestry.Bypasses(d.Last.Number, forced) && (d.Empty || slices.ContainsFunc(d.Ancestry.Ends, hasLastWrite))
}
