package insync

import (
	"slices"

	"valkey/protocol/syncset"
	"valkey/sentinel/ledger"
)

// objection is a reason why a server may not become the primary of an in-sync set. The ledger stores these texts, and
// HISTORY shows them.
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

// gate returns the objection, if any, to making s the primary. Every choice of a primary in strict mode goes through
// it. claim is the group's pending claim (a bid for the right to issue in-sync sets) whose first set s would lead, or
// nil if s would lead the next set under the current claim.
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
	case s.Report.Damaged, v.mayBeNewest(s):
		return damaged
	case s.Report.Run != claim.Incumbent && v.aheadOf(s) != nil:
		return lacksWrites
	}
	return noObjection
}

// ledBy returns the next in-sync set, with the primary s as its only member so far; ok is false if [Situation.gate]
// forbids s to become the primary. That check cannot be bypassed: a server serves only under an in-sync set, and the
// tools/tidy linter allows no other code to create one. accounted becomes the set's [syncset.Set.AccountedSince],
// unless it is above the number of the last set in the data of s.
func (v *Situation) ledBy(s *Server, accounted syncset.Number) (x syncset.Set, ok bool) {
	if v.gate(s, v.Agreed.Claim) != noObjection {
		return x, false
	}
	if accounted.Above(s.Report.Last.Number) {
		accounted = syncset.Number{}
	}
	return syncset.Set{Number: v.Agreed.Top().Next(), Members: []syncset.Member{s.member(accounted)}}, true
}

// Electable reports whether s may be promoted directly, without the group first claiming the right to issue in-sync
// sets: this group owns the last in-sync set, and s is in sync as one of its members.
func (v *Situation) Electable(s *Server) bool { return v.gate(s, nil) == noObjection }

// inSync reports whether s is known to have every write that was acknowledged up to the last in-sync set: its process
// is a member of that set, and its data reaches the point in the replication stream at which it became one.
func (v *Situation) inSync(s *Server) bool {
	if s == nil {
		return false
	}
	n := v.Agreed.Set.Index(s.Report.Run)
	return n >= 0 && s.strict() && !v.Agreed.Set.Members[n].Since.Above(s.Report.Last.Number)
}

// aheadOf returns a server that answers and has a write that s lacks, or nil. After the end of strict mode, a replica
// that follows s has none. Its report may say otherwise, since a full sync from Redis or Valkey gives s no ancestry.
func (v *Situation) aheadOf(s *Server) *Server {
	return v.find(func(t *Server) bool {
		follows := s == v.Primary && t.KeepsUp && v.isReleased(t.Report.Last.Number)
		return t.Answers && !follows && t.isAheadOf(s)
	})
}

// isOvertaken reports whether a failover to the in-sync replica s would lose writes for no gain: another server has
// every write that was acknowledged under the last set of s, and has taken more with strict mode off. That happens
// when an operator replaces a dead primary by hand. A later FORCE gives those writes up.
func (v *Situation) isOvertaken(s *Server) bool {
	forcedSince := v.Agreed.Set.Forced() && v.Agreed.Set.Number.Above(s.Report.Last.Number)
	return s != v.Primary && !forcedSince && v.find(func(t *Server) bool {
		if v.hasOnlyData(t) {
			return v.isEmpty(s)
		}
		r := &t.Report
		wentOn := t.Answers && r.Unprotected > 0 && r.Last.Number == s.Report.Last.Number && t.isAheadOf(s)
		return wentOn && (s.Report.Last.Index(r.Run) >= 0 || !r.Position().Older(s.Report.Stake))
	}) != nil
}

// hasOnlyData reports whether s has gone on with the fleet's data without the record of any in-sync set, while the sets
// have never held a key. Such a server has no position, so it cannot report its writes as Unprotected.
func (v *Situation) hasOnlyData(s *Server) bool {
	unplaced := s.Answers && s.Keys > 0 && s.Report.Last.Number.IsZero() && !s.Report.Damaged
	return unplaced && !v.isLeader(s) && v.aheadOf(s) == nil && v.find(func(t *Server) bool {
		// That t is empty proves too little, since a deletion may have been acknowledged.
		neverWritten := v.isEmpty(t) && t.Report.Pristine && t.isMemberSinceFirstSet()
		return neverWritten && (s == v.Primary || s.Generation > t.Generation)
	}) != nil
}

// isMemberSinceFirstSet reports whether the process of s has been an in-sync replica in all the sets of its history.
func (s *Server) isMemberSinceFirstSet() bool {
	x, before := s.Report.Last, s.Report.Ancestry
	n := x.Index(s.Report.Run)
	return n > 0 && x.Members[n].Since == x.Number.Claim().Next() && before.Floor.IsZero() && len(before.Ends) == 0
}

// isAheadOf reports whether s has a write that other lacks. A write made after strict mode was switched off counts too,
// since its client was told that it succeeded.
func (s *Server) isAheadOf(other *Server) bool {
	ours, theirs := &s.Report, &other.Report
	switch {
	case !s.strict() && isChosenSource(ours, theirs):
		return true // s takes writes at any moment, and waits for no replica.
	case ours.Unprotected == 0:
		return theirs.Position().Older(ours.Stake)
	case theirs.Ancestry.Floor.Above(ours.Last.Number):
		// The other server's data comes from a later forced failover, by which an operator gave up the writes of s.
		return false
	case !slices.Contains(theirs.Ancestry.Ends, ours.Position()):
		// The other server's history did not leave strict mode at the position where s did, so it cannot have the writes that
		// s made afterwards.
		return true
	}
	return theirs.Last.Number == ours.Last.Number && theirs.Offset < ours.Unprotected
}

// mayBeNewest reports whether s may have acknowledged writes that all other servers lack, although it reports no
// replication position because its file is damaged or was edited. That is normally ruled out if another server is a
// witness: a member of the last in-sync set that has provably kept its data.
func (v *Situation) mayBeNewest(s *Server) bool {
	newest, noted := v.Newest(), s.Report.Noted
	if !s.Answers || s.Keys == 0 || !s.Report.Last.Number.IsZero() || newest.Number.IsZero() {
		return false
	}
	lacksAgreedSet := v.Agreed.InForce() && v.Agreed.Set.Number.Above(newest.Number)
	if !lacksAgreedSet && !noted.Set.Above(newest.Number) && len(v.witnesses(newest)) > 0 {
		return false
	}
	if !noted.Set.IsZero() {
		return v.find(func(t *Server) bool { return t.Answers && !t.Report.Position().Older(noted) }) == nil
	}
	members, _ := v.heirs(v.Agreed.Set)
	return lacksAgreedSet && slices.Contains(members, s)
}
