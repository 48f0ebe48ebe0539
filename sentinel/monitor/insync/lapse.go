package insync

import (
	"slices"

	"valkey/protocol/syncset"
	"valkey/sentinel/monitor/observe"
)

// A choice was an order for the outage in which it was given. It lapses if the chosen server is away while the others
// resume and take writes, or if they get a FORCE of their own. Their primary then stays, and its next claim counts as
// forced. That puts the outcome into the data, where every release finds it, and the survivor sets its writes aside.

// restartMaxMs is the longest absence that passes for a mere restart of a server that keeps serving.
const restartMaxMs = 10_000

// lapseDoubt is the [ledger.Canvass.Doubt] of the claim that ends a choice.
const lapseDoubt = "the server that FORCE had chosen was away while the others served, and its writes are given up"

// wentOn reports whether the data of r lacks choice, and has been written to or forced since. A restart with empty
// servers does not count, and neither does the expiry of keys.
func wentOn(r *syncset.Report, choice syncset.Number) bool {
	a, last := r.Ancestry, r.Last.Number
	if choice.Above(last) { // Servers that were only cut off need no new claim to resume.
		return r.WroteMs > int64(choice.Round)
	}
	wroteTo := r.Stake.Offset - r.Expiries
	hasLastWrite := func(end syncset.Position) bool { return choice.Above(end.Set) && end.Offset >= wroteTo }
	written := !r.Stake.Set.IsZero() && !slices.ContainsFunc(a.Ends, hasLastWrite)
	return r.HasAncestry && a.Floor.Above(choice) || written && a.Bypasses(last, choice) && !a.Precedes(last, choice)
}

// hasLapsed reports whether choice, of the server that reports chosen, gives way to the data of other.
func hasLapsed(choice syncset.Number, chosen, other *syncset.Report) bool {
	if !wentOn(other, choice) {
		return false
	}
	hasLostIt := chosen.TakesChoice && choice.Above(chosen.Last.Number)
	if hasLostIt || other.Ancestry.Floor.Above(choice) {
		return true
	}
	away := chosen.Absence
	// A survivor that fails later leaves the others as the only ones to serve, until it has made up for that time.
	isLong := away.UntilMs-away.FromMs > max(restartMaxMs, away.NowMs-away.UntilMs)
	if choice.Above(other.Last.Number) {
		return isLong && other.WroteMs > away.FromMs
	}
	resumedMs := resumedAt(other, choice)
	return away.UntilMs > resumedMs && (away.FromMs < resumedMs || isLong)
}

// resumedAt returns when the first claim after choice was made in the data of r, in Unix milliseconds.
func resumedAt(r *syncset.Report, choice syncset.Number) int64 {
	for _, end := range r.Ancestry.Ends {
		if end.Set.Above(choice) {
			return int64(end.Set.Round)
		}
	}
	return int64(r.Last.Number.Round)
}

// lapsedChoice returns a choice that has lapsed in favour of the primary, whose data does not say so yet, or zero. For
// a choice in its own ledger, the group has decided that by moving the address.
func (v *Situation) lapsedChoice() (choice syncset.Number) {
	if v.Primary == nil {
		return choice
	}
	ours := &v.Primary.Report
	survivor := v.find(func(s *Server) bool {
		r := &s.Report
		return r.Last.IsChoice() && sharesClaim(r, ours) && hasLapsed(r.Last.Number, r, ours)
	})
	if agreed := v.Agreed.Set; agreed.IsChoice() && wentOn(ours, agreed.Number) {
		choice = agreed.Number
	} else if survivor != nil {
		choice = survivor.Report.Last.Number
	}
	if !choice.Above(ours.Ancestry.Floor) {
		return syncset.Number{}
	}
	return choice
}

// mustEndChoice reports whether the group has to make the claim that records a lapse.
func (v *Situation) mustEndChoice() bool {
	if v.lapsedChoice().IsZero() {
		return false
	}
	p := v.Primary
	isSetOnItsWay := v.Agreed.InForce() && v.Agreed.Set.Number.Above(p.Report.Last.Number)
	return p.Answers && p.Report.State == syncset.Leading && !isSetOnItsWay
}

// HasLostChoice reports whether server is a survivor whose choice a later forced claim has ended. Every write that it
// still takes is lost, and the epoch of its role means nothing.
func (o *Owner) HasLostChoice(server *observe.Server) bool {
	s := o.of(server)
	return s != nil && !server.Hidden && s.Report.Last.IsChoice() && o.Situation.Leads() &&
		o.Situation.Primary.Report.Ancestry.Floor.Above(s.Report.Last.Number)
}

// LeadsDespite reports whether server leads an in-sync set now, with data that has gone on without choice.
func LeadsDespite(server *observe.Server, choice syncset.Number) bool {
	isRecent := server.Fleet.Now-server.ReportAsked < syncset.Lease
	return isRecent && server.Report.State == syncset.Leading && wentOn(&server.Report, choice)
}

// Resumed returns the server that leads the others although the ledger has chosen the primary, or nil.
func (o *Owner) Resumed() (leader *observe.Server) {
	v := &o.Situation
	if !o.Active || !v.Agreed.Set.IsChoice() || v.Agreed.Claim != nil {
		return nil
	}
	if r := &o.fleet.Current().Report; r.State != syncset.Following && wentOn(r, v.Agreed.Set.Number) {
		return nil // The address has moved already.
	}
	for _, s := range o.fleet.Replicas {
		if LeadsDespite(s, v.Agreed.Set.Number) && (leader == nil || s.Report.Last.Number.Above(leader.Report.Last.Number)) {
			leader = s
		}
	}
	return leader
}

// GivesWayTo reports whether the ledger's choice is known to have lapsed in favour of server.
func (o *Owner) GivesWayTo(server *observe.Server) bool {
	choice := o.Situation.Agreed.Set.Number
	isForced := server.Report.Ancestry.Floor.Above(choice)
	return (isForced || o.Situation.Primary.Answers) && hasLapsed(choice, &o.fleet.Current().Report, &server.Report)
}

// IsOfThisFleet reports whether the data of server shows that it belongs with the primary. A forced set erases the
// claims that they have shared, and then it is enough that the server does not look foreign.
func (o *Owner) IsOfThisFleet(server *observe.Server) bool {
	s := o.of(server)
	isForced := s != nil && s.Report.Ancestry.Floor.Above(o.Situation.Agreed.Set.Number)
	return isForced || sharesClaim(&o.fleet.Current().Report, &server.Report)
}

// mayHaveResumed reports whether server may be serving in a set to which the ledger's choice has to give way. An order
// to follow the survivor would end that service.
func (o *Owner) mayHaveResumed(server *observe.Server) bool {
	v := &o.Situation
	if !v.Agreed.Set.IsChoice() || server.MinSync == 0 || o.of(server) == nil {
		return false
	}
	if !server.Reported() || o.fleet.Now-server.ReportAsked >= syncset.Lease {
		return !server.WithholdsReport
	}
	// A replica may answer before its primary does.
	leader := o.Resumed()
	if leader == nil && server.LinkUp && wentOn(&server.Report, v.Agreed.Set.Number) {
		leader = server
	}
	return leader != nil && (!v.Primary.Answers || o.GivesWayTo(leader))
}

// MayOutlastChoice reports whether the primary serves, and another server's choice has lapsed or has yet to be judged.
// A sentinel outside the group that names that server is then not followed, whatever its epoch.
func (o *Owner) MayOutlastChoice() bool {
	ours := &o.fleet.Current().Report
	if !o.Active || !ours.Leased || !o.Situation.Primary.Answers {
		return false
	}
	return slices.ContainsFunc(o.fleet.Replicas, func(s *observe.Server) bool {
		r := &s.Report
		unheard := s.Role == observe.RolePrimary && s.MinSync == 0 && !s.Down() && o.awaitsReport(s)
		return unheard || r.Last.IsChoice() && hasLapsed(r.Last.Number, r, ours)
	})
}
