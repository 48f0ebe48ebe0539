package insync

import (
	"cmp"
	"slices"

	"valkey/sentinel/warning"
)

// Diverged returns the servers that keep writes from which the fleet's newest data does not descend. They refuse a full
// sync from the fleet, so two histories exist until an operator chooses one.
func (v *Situation) Diverged() (list []*Server) {
	newest := v.Newest().Number
	holder := v.find(func(s *Server) bool { return s.Report.Last.Number == newest })
	for n := range v.Servers {
		s := &v.Servers[n]
		if (s.Answers || s.Unrelated != nil) && holder.lacks(s) {
			list = append(list, s)
		}
	}
	return list
}

// lacks reports whether other has a stake from which the data of s does not descend, so that other would refuse a full
// sync from s.
func (s *Server) lacks(other *Server) bool {
	return !s.Report.Ancestry.Includes(s.Report.Last.Number, cmp.Or(other.Unrelated, &other.Report).Stake)
}

// Divergence returns the warning that names the servers of [Situation.Diverged], if there are any.
func (v *Situation) Divergence() (w warning.Warning) {
	list := v.Diverged()
	if len(list) == 0 {
		return w
	}
	return warning.SyncDiverged.With(addresses(list))
}

func addresses(list []*Server) string {
	return warning.List(list, ", ", func(s *Server) string { return s.Addr.String() })
}

// survivor returns the server whose data the fleet goes back to without an operator, or nil. There is one if the fleet
// started from nothing while that server was away, and is still empty, so that going back loses nothing.
func (v *Situation) survivor() *Server {
	p := v.Primary
	if !v.isEmpty(p) {
		return nil
	}
	list := slices.DeleteFunc(v.Diverged(), func(s *Server) bool {
		return !s.Answers || !p.Report.Ancestry.Precedes(p.Report.Last.Number, s.Report.Last.Number)
	})
	if len(list) == 0 {
		return nil
	}
	best := slices.MaxFunc(list, func(a, b *Server) int { return a.Report.Position().Compare(b.Report.Position()) })
	if !best.fit() {
		return nil
	}
	return best
}

// isEmpty reports whether s is under the newest in-sync set and has no data to lose.
func (v *Situation) isEmpty(s *Server) bool {
	blank := s != nil && s.Answers && s.strict() && s.Report.HasAncestry && s.Report.Stake.Set.IsZero()
	return blank && s.Report.Last.Number == v.Newest().Number
}
