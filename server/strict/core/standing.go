package core

import "valkey/protocol/syncset"

// Standing is the server's role and state in strict mode, as far as a shard of a strict cluster needs to know them.
type Standing struct {
	// PrimaryTerm numbers this process's periods as the primary: it grows each time the process takes an in-sync set while
	// it has none. It is 0 while the process has no set.
	PrimaryTerm uint64
	// Inherited is true if the process was a member of the previous in-sync set, and the sentinels issued both sets under
	// the same claim (their right to issue sets). Its data then has every write that was ever acknowledged. After a
	// restart or a new claim, the data may come from an older disk.
	Inherited bool
	// Set is the number of the in-sync set in which the server is the primary. It is zero while the server waits for an
	// earlier primary's lease to end.
	Set    syncset.Number
	Serves bool
}

// primaryTerms counts the times that a server has been made the primary.
type primaryTerms struct {
	count     uint64
	inherited bool
}

// beginPrimaryTerm starts a new period as the primary. It is called when a server that leads no in-sync set is about to
// lead x.
func (s *Server) beginPrimaryTerm(x syncset.Set, d Data) {
	s.primaryTerms.count++
	s.primaryTerms.inherited = d.Last.Index(s.id.Run) >= 0 && d.Last.Number.Claim() == x.Number.Claim()
}

// Standing returns the server's Standing except for Serves, which the caller knows from [Server.Admit].
func (s *Server) Standing(d Data) (st Standing) {
	if s.term != nil || s.next != nil {
		st.PrimaryTerm, st.Inherited = s.primaryTerms.count, s.primaryTerms.inherited
	}
	if s.term != nil {
		st.Set = d.Last.Number
	}
	return st
}
