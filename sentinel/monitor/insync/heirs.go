package insync

import (
	"cmp"
	"slices"

	"valkey/protocol/syncset"
)

// holds reports whether s has all the data that the member m had: it answers, and is the same process or has kept m's
// data id across a restart.
func (s *Server) holds(m syncset.Member) bool {
	return s.Answers && (s.Report.Run == m.Run || s.Report.Data == m.Data)
}

// heirs returns, for each member of the in-sync set x, the server that stands for it now: the one that has its data,
// else the one at its address, else nil. kept[n] reports whether heirs[n] has the data of member n.
//
// Data is recognized by its data id, which a copy of a data folder shares with the original. So each server is matched
// to the data of one member at most: first by run id, then at the member's address, and only then at any other address.
func (v *Situation) heirs(x syncset.Set) (heirs []*Server, kept []bool) {
	heirs, kept = make([]*Server, len(x.Members)), make([]bool, len(x.Members))
	for _, fits := range []func(*Server, syncset.Member) bool{
		func(s *Server, m syncset.Member) bool { return s.Report.Run == m.Run },
		func(s *Server, m syncset.Member) bool { return s == v.at(m) },
		func(*Server, syncset.Member) bool { return true },
	} {
		for n, m := range x.Members {
			if !kept[n] {
				heirs[n] = v.find(func(s *Server) bool { return s.holds(m) && !slices.Contains(heirs, s) && fits(s, m) })
				kept[n] = heirs[n] != nil
			}
		}
	}
	for n, m := range x.Members {
		if !kept[n] {
			heirs[n] = v.at(m)
		}
	}
	return heirs, kept
}

// MustRenew reports whether s has to replace the id that identifies its data, because another running server has the
// same id and a better right to it. Otherwise a stale copy of an in-sync member's data folder could pass for that
// member while it is away.
func (v *Situation) MustRenew(s *Server) bool {
	if !s.Answers || !s.Report.HasAncestry || s.Report.Data == s.Report.Run {
		return false
	}
	return v.find(func(t *Server) bool {
		// A member that has moved to another address is listed twice for a moment. That is no copy, since its two processes
		// never ran at the same time.
		concurrent := t.AskedAt > s.SeenSince && s.AskedAt > t.SeenSince
		return t != s && t.Answers && t.Report.Data == s.Report.Data && concurrent && v.ownsID(t, s)
	}) != nil
}

// ownsID reports whether a has the better right to the data id that it shares with b. The process whose run id equals
// the data id wins. Next comes the one with the data of the earlier member of the newest in-sync set, and then the one
// with the lower address.
func (v *Situation) ownsID(a, b *Server) bool {
	x := v.Newest()
	heirs, kept := v.heirs(x)
	rank := func(s *Server) int {
		for n := range heirs {
			if heirs[n] == s && kept[n] {
				return n
			}
		}
		return len(heirs)
	}
	return a.Report.Data == a.Report.Run || cmp.Or(cmp.Compare(rank(a), rank(b)), a.Addr.Compare(b.Addr)) < 0
}
