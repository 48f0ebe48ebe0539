package insync

import (
	"cmp"
	"slices"

	"valkey/sentinel/warning"
)

// Diverged returns the servers that keep data from which the fleet's does not descend. They refuse its copies, so two
// histories exist until an operator chooses one.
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

// lacks reports whether another server keeps writes of a claim from which this one's data does not descend.
func (s *Server) lacks(other *Server) bool {
	return !s.Report.Ancestry.Includes(s.Report.Last.Number, cmp.Or(other.Unrelated, &other.Report).Stake)
}

// Divergence is the warning about those servers.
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

// survivor is the server whose data the fleet returns to without an operator, or nil: the fleet has begun from nothing
// in its absence, and is still empty.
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

// isEmpty reports whether a server has the newest set and no data.
func (v *Situation) isEmpty(s *Server) bool {
	blank := s != nil && s.Answers && s.strict() && s.Report.HasAncestry && s.Report.Stake.Set.IsZero()
	return blank && s.Report.Last.Number == v.Newest().Number
}
