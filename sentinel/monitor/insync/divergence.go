package insync

import (
	"cmp"
	"slices"

	"valkey/sentinel/warning"
)

// Diverged returns the servers that hold writes which are not in the history of the fleet's newest data. These servers
// refuse a full sync from the fleet, so two histories exist until an operator chooses one.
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

// lacks reports whether the history of s does not include the last writes of other (Report.Stake), so that other would
// refuse a full sync from s. Data that an operator has chosen counts too, although only the sentinels protect it.
func (s *Server) lacks(other *Server) bool {
	ours, theirs := &s.Report, cmp.Or(other.Unrelated, &other.Report)
	// The sets of one claim form a chain only up to the point at which s has left strict mode.
	wentOn := hasLeft(s) && other.Unrelated != nil && theirs.Last.Number.Above(ours.Last.Number)
	return wentOn || s.missesChoiceOf(theirs) || !ours.Ancestry.Includes(ours.Last.Number, theirs.Stake)
}

// Divergence returns a warning that names the servers holding writes that the fleet's newest data lacks
// ([Situation.Diverged]), if there are any. It leaves out those that are being told to yield: the warning asks for
// FORCE, and they rejoin without it.
func (v *Situation) Divergence() (w warning.Warning) {
	list := slices.DeleteFunc(v.Diverged(), v.MustYield)
	if len(list) == 0 {
		return w
	}
	return warning.SyncDiverged.With(addresses(list))
}

func addresses(list []*Server) string {
	return warning.List(list, ", ", func(s *Server) string { return s.Addr.String() })
}

// survivor returns the diverged server whose data the fleet may adopt without an operator, or nil. There is one if the
// fleet restarted empty while that server was away, and is still empty, so that adopting the older data loses nothing.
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

// isEmpty reports whether the last in-sync set that s knows is the newest one, and s has no data to lose.
func (v *Situation) isEmpty(s *Server) bool {
	blank := s != nil && s.Answers && s.strict() && s.Report.HasAncestry && s.Report.Stake.Set.IsZero()
	return blank && s.Report.Last.Number == v.Newest().Number
}
