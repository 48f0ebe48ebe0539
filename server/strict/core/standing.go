package core

import "valkey/frontend/syncset"

// Standing is what the shard of a strict cluster needs to know of strict mode.
type Standing struct {
	// Tenure numbers this process's periods as the primary: it grows each time the process takes an in-sync set while it
	// has none. It is 0 while the process has no set.
	Tenure uint64
	// Inherited is true if the process was a member of the previous set, under the same claim. Its data then has every
	// write that was ever acknowledged. After a restart or a new claim, the data may come from an older disk.
	Inherited bool
	// Set is the in-sync set that the server leads. It is zero while the server waits for leases to end.
	Set    syncset.Number
	Serves bool
}

// tenures counts the times that a server has been made the primary.
type tenures struct {
	count     uint64
	inherited bool
}

// beginTenure is called when a server without an in-sync set is about to take x.
func (s *Server) beginTenure(x syncset.Set, d Data) {
	s.tenures.count++
	s.tenures.inherited = d.Last.Index(s.id.Run) >= 0 && d.Last.Number.Claim() == x.Number.Claim()
}

// Standing returns the server's Standing except for Serves, which the caller knows from [Server.Admit].
func (s *Server) Standing(d Data) (st Standing) {
	if s.term != nil || s.next != nil {
		st.Tenure, st.Inherited = s.tenures.count, s.tenures.inherited
	}
	if s.term != nil {
		st.Set = d.Last.Number
	}
	return st
}
