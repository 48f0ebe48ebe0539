package insync

import (
	"cmp"
	"slices"

	"valkey/protocol/syncset"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/observe"
)

// A FORCE that goes on without strict mode is a forced claim too: a choice. It asks only the primary, which records it
// in its data, and it ends with a Release instead of a set. So it outranks every earlier set, also one that this group
// has never heard of, and any group can see that on the server.

// MayChoose reports whether the fleet has left strict mode, and has a primary that serves without it.
func (o *Owner) MayChoose() bool {
	v := &o.Situation
	if !v.isReleased(v.Agreed.Set.Number) || v.Promised() {
		return false
	}
	p := o.fleet.Current()
	return p.Informed() && !p.Down() && !p.Loading && p.Role == observe.RolePrimary && p.MinSync == 0
}

// NeedsChoice reports whether FORCE should confirm the primary, because servers or an earlier group may have missed the
// end of strict mode.
func (o *Owner) NeedsChoice() bool {
	return o.MayChoose() && (o.Active || o.Situation.Agreed.Set.Number.Group != o.groupID())
}

// Choice returns the claim by which an operator keeps the primary's data. It requires [Owner.MayChoose].
func (o *Owner) Choice() *ledger.Claim {
	v := &o.Situation
	p := o.fleet.Current()
	run := p.RunID
	if p.Reported() {
		run = cmp.Or(p.Report.Run, run)
	}
	return &ledger.Claim{Ref: o.fleet.Agreed.Ref, After: v.Agreed.Top(), Canvass: ledger.Canvass{
		Number: syncset.Number{Round: v.nextRound(true), Group: o.groupID()}, Base: v.Agreed.Set.Number,
		Incumbent: run, Asked: []ledger.Copy{{Addr: p.Addr, RunID: run}}, Forced: true,
	}}
}

// Chooses reports whether the pending claim is a choice that s has yet to accept.
func (v *Situation) Chooses(s *Server) bool {
	return v.Asks(s) && v.Agreed.Claim.IsChoice() && !v.Outbid()
}

// missesChoiceOf reports whether an operator has chosen the data of other, and the data of s neither continues that nor
// was forced later.
func (s *Server) missesChoiceOf(other *syncset.Report) bool {
	r, choice := &s.Report, other.Last.Number
	return other.Last.IsChoice() && choice.Above(r.Ancestry.Floor) && !r.Ancestry.WasUnder(r.Last.Number, choice)
}

// IsChosenElsewhere reports whether an operator has chosen the data of server while this group was cut off or down. It
// must not be told to follow: it has left strict mode, so it would take any copy.
func (o *Owner) IsChosenElsewhere(server *observe.Server) bool {
	v := &o.Situation
	if !v.Promised() {
		return false
	}
	r := &server.Report
	// The other group may just have switched the mode on again. An order would then only interrupt the service, also if
	// this group has outbid that with data that misses the choice.
	ours := &v.Primary.Report
	bypassed := ours.Ancestry.Bypasses(ours.Last.Number, r.Ancestry.Floor) &&
		!ours.Ancestry.WasUnder(ours.Last.Number, r.Last.Number.Claim())
	resumed := r.State == syncset.Leading && !r.Ancestry.Floor.IsZero() && r.Last.Number.Group != v.Group &&
		(r.Last.Number == v.Newest().Number || bypassed)
	return resumed || v.Primary.missesChoiceOf(r) || isChosenSource(r, &v.Primary.Report)
}

// isChosenSource reports whether source is a primary with chosen data, of which another server has a copy.
func isChosenSource(source, other *syncset.Report) bool {
	return source.Last.IsChoice() && source.State == syncset.Idle && source.Run != other.Run &&
		source.Last.Equal(other.Last)
}

// MayBeChosenElsewhere is like [Owner.IsChosenElsewhere], but is also true while the report that would tell is on its
// way. A server that returns answers INFO first. The same goes for servers to which this group's choice may lapse.
func (o *Owner) MayBeChosenElsewhere(server *observe.Server) bool {
	unheard := server.Role == observe.RolePrimary && o.Situation.Promised() && o.awaitsReport(server)
	return unheard || o.IsChosenElsewhere(server) || o.mayHaveResumed(server)
}

func (o *Owner) awaitsReport(server *observe.Server) bool {
	outdated := !server.Reported() || server.ReportAsked+syncset.Lease < server.InfoAsked
	return outdated && o.of(server) != nil && !server.WithholdsReport
}

// IsPassedOver reports whether server is still in strict mode, although the primary's choice has ended that. It is
// under a set that the choice has ended, or has got the primary's data through another such server.
func (o *Owner) IsPassedOver(server *observe.Server) bool {
	s, p := o.of(server), o.Situation.Primary
	if s == nil || !s.Answers || !p.Answers || p.Report.State != syncset.Idle || o.Situation.Promised() {
		return false
	}
	r := &server.Report
	missed := len(r.Last.Members) > 0 && s.missesChoiceOf(&p.Report) && sharesClaim(r, &p.Report)
	copied := r.State == syncset.Following && isChosenSource(&p.Report, r)
	return s.strict() && (missed || copied)
}

// sharesClaim reports whether the data of two servers has been under one claim. They are then of the same fleet.
func sharesClaim(a, b *syncset.Report) bool {
	shared := func(p syncset.Position) bool { return a.Ancestry.WasUnder(a.Last.Number, p.Set.Claim()) }
	return shared(b.Position()) || slices.ContainsFunc(b.Ancestry.Ends, shared)
}
