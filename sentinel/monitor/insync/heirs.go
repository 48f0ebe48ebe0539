package insync

import (
	"cmp"
	"slices"

	"valkey/frontend/syncset"
)

// holds reports whether the server shows that it has all that a member had.
func (s *Server) holds(m syncset.Member) bool {
	return s.Answers && (s.Report.Run == m.Run || s.Report.Data == m.Data)
}

// heirs finds, for each member of a set, the server that has its data, or else its address; nil if there is none.
//
// A copy of a folder has the data id of the original. So a server holds the data of one member at most, and a member
// is looked for at another address last. kept says for each member whether its heir holds its data.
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

// MustRenew reports whether a server has to give up its data id, because another server has the same and a better right
// to it. Otherwise a stale copy of a member's folder could answer for that member while it is away.
func (v *Situation) MustRenew(s *Server) bool {
	if !s.Answers || !s.Report.HasAncestry || s.Report.Data == s.Report.Run {
		return false
	}
	return v.find(func(t *Server) bool {
		// A member that has moved is listed twice for a moment, but its two processes never ran at the same time.
		concurrent := t.AskedAt > s.SeenSince && s.AskedAt > t.SeenSince
		return t != s && t.Answers && t.Report.Data == s.Report.Data && concurrent && v.ownsID(t, s)
	}) != nil
}

// ownsID reports whether a has the better right to the data id that it shares with b.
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
