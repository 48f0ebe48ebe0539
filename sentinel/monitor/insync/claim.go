package insync

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"valkey/frontend/syncset"
	"valkey/sentinel/ledger"
	"valkey/sentinel/warning"
)

// Canvass is the claim that the group can make now, or why it can make none. force passes over the servers that do not
// answer or cannot lead.
func (v *Situation) Canvass(force bool) (c ledger.Canvass, obstacle warning.Warning) {
	base := v.Newest()
	c = ledger.Canvass{
		Number: syncset.Number{Round: v.top().Round + 1, Group: v.Group},
		Base:   base.Number, Incumbent: base.Primary().Run, Forced: force,
	}
	var needed []*Server
	var missing, forgetful []string
	for _, m := range base.Members {
		switch s := v.heir(m); {
		case s == nil || !s.Answers:
			missing = append(missing, m.Address)
		case s.Report.Data != m.Data:
			forgetful = append(forgetful, m.Address)
		default:
			needed = append(needed, s)
		}
	}
	clean := len(base.Members) > 0 && len(needed) == len(base.Members)
	if !clean || tooFew(needed).Found() {
		var silent []string
		if needed, silent = v.everyone(); len(missing) == 0 && !clean || force {
			missing = append(missing, silent...)
		}
	}
	slices.Sort(missing)
	switch missing = slices.Compact(missing); {
	case len(missing) > 0 && !force:
		return c, warning.SyncWaits.With(warning.List(missing, ", ", strings.Clone))
	case force:
		c.Doubt = "FORCE has voided the promise, and passed over " +
			cmp.Or(warning.List(missing, ", ", strings.Clone), "no absent server")
	case len(forgetful) > 0:
		c.Doubt = warning.List(forgetful, ", ", strings.Clone) + " restarted, and may have lost data"
	case !clean && v.Agreed.InForce():
		c.Doubt = "no server has the data of the last set"
	}
	for _, s := range needed {
		c.Asked = append(c.Asked, ledger.Copy{Addr: s.Addr, RunID: s.Report.Run})
	}
	_, obstacle = v.elect(&c, needed)
	return c, obstacle
}

// everyone returns the servers that can pledge, and the addresses of those that would have to and do not answer.
func (v *Situation) everyone() (able []*Server, silent []string) {
	for n := range v.Servers {
		switch s := &v.Servers[n]; {
		case s.Answers && s.Report.Run != "":
			able = append(able, s)
		case !s.Answers && !s.Optional:
			silent = append(silent, s.Addr.String())
		}
	}
	return able, silent
}

// Asks reports whether the pending claim still needs a server's pledge.
func (v *Situation) Asks(s *Server) bool {
	c := v.Agreed.Claim
	asked := func(a ledger.Copy) bool { return a.RunID == s.Report.Run }
	return c != nil && c.Number.Group == v.Group && c.Number.Above(s.Report.Pledge) && slices.ContainsFunc(c.Asked, asked)
}

// Spoiled reports whether the pending claim can never succeed.
func (v *Situation) Spoiled() bool {
	c := v.Agreed.Claim
	return c.Number.Group != v.Group || v.Outbid() || v.Newest().Number.Above(c.Base)
}

// Open is the first set under the pending claim; ok is false until every process that was asked has pledged.
func (v *Situation) Open() (x syncset.Set, ok bool) {
	c := v.Agreed.Claim
	var pledged []*Server
	for _, a := range c.Asked {
		s := v.process(a.RunID)
		if s == nil || s.Report.Pledge != c.Number {
			return x, false
		}
		pledged = append(pledged, s)
	}
	primary, obstacle := v.elect(c, pledged)
	if v.Spoiled() || obstacle.Found() {
		return x, false
	}
	x = syncset.Set{Number: c.Number.Next(), Members: []syncset.Member{primary.member(syncset.Number{})}}
	for _, s := range pledged {
		if s != primary && s.fit() && len(x.Members) < syncset.MembersMax {
			x.Members = append(x.Members, s.member(x.Number))
		}
	}
	return x, true
}

// elect chooses the primary of a claim's first set among the servers that pledge, or says why there can be no set.
func (v *Situation) elect(c *ledger.Canvass, among []*Server) (*Server, warning.Warning) {
	if w := tooFew(among); w.Found() {
		return nil, w
	}
	if c.Forced {
		among = slices.DeleteFunc(slices.Clone(among), func(s *Server) bool { return !s.fit() })
	}
	// Before the first set nothing was promised, and offsets may be of different histories. The offset of a server that
	// is kept out of sets counts for nothing either: if it is ahead, then by writes that were not acknowledged.
	first := c.Incumbent == "" && !v.Agreed.InForce()
	offset := func(s *Server) int64 {
		itself := func(m syncset.Member) bool { return v.heir(m) == s }
		if first || !s.fit() && !slices.ContainsFunc(s.Report.Last.Members, itself) {
			return 0
		}
		return s.Report.Offset
	}
	best := slices.MaxFunc(among, func(a, b *Server) int {
		return cmp.Or(
			prefer(a.Report.Run == c.Incumbent, b.Report.Run == c.Incumbent),
			a.Report.Last.Number.Compare(b.Report.Last.Number), cmp.Compare(offset(a), offset(b)),
			prefer(a.fit(), b.fit()), prefer(a == v.Primary, b == v.Primary), b.Addr.Compare(a.Addr))
	})
	if !best.fit() {
		return nil, warning.SyncUnfit.With(best.Addr.String())
	}
	return best, warning.Warning{}
}

// prefer orders the one with a property above the one without it.
func prefer(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}

// tooFew is the obstacle if the servers make no set: that takes a primary and min-sync-replicas replicas.
func tooFew(servers []*Server) (w warning.Warning) {
	fit, least := 0, 1
	for _, s := range servers {
		if s.fit() {
			fit, least = fit+1, max(least, s.Report.Min)
		}
	}
	if fit > least {
		return w
	}
	return warning.SyncTooFew.With(strconv.Itoa(least), strconv.Itoa(max(0, fit-1)))
}
