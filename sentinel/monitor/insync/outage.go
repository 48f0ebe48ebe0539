package insync

import (
	"cmp"
	"slices"
	"time"

	"valkey/protocol/outlook"
	"valkey/protocol/syncset"
)

// retryMin is the least time that a new primary keeps its role if, like the primary it replaced, it is reachable but
// cannot commit writes.
const retryMin = time.Minute

// outage is what a sentinel remembers about stranded primaries while no primary serves.
//
// A primary is stranded if it answers the sentinels but cannot commit, while enough other servers for an in-sync set
// answer too. It then counts as down. Only promoting one of the others shows whether they reach each other. So that the
// role does not keep rotating, each attempt after the first waits for as long as the outage has lasted.
type outage struct {
	// began is when a primary was first found stranded (reachable, but unable to commit) in this outage.
	began time.Duration
	// since is when the current primary began to look stranded (reachable, but unable to commit); 0 if it does not.
	since time.Duration
	// stranded is the current primary's run id once it has been reachable but unable to commit for long enough to count as
	// down.
	stranded string
	// tried are the run ids of all primaries that were found stranded (reachable, but unable to commit) in this outage.
	tried []string
}

// watchOutage updates o.outage: it marks the primary as stranded once it has been unable to commit for about
// down-after or most of the recovery time, while other servers could serve.
func (o *Owner) watchOutage() {
	v := &o.Situation
	f, u := o.fleet, &o.outage
	switch {
	case o.Leased() && (f.Config.RecoverWithin == 0 || !v.cannotCommit()): // Leased outlasts a short recovery time.
		*u = outage{}
		return
	case o.Observed(v.Primary).Server != f.Current():
		// A successor is being promoted, so the old primary stays marked as stranded (reachable, but unable to commit).
		u.since = 0
		return
	case !v.cannotCommit() || !v.othersCouldServe():
		u.since, u.stranded = 0, ""
		return
	}
	run := v.Primary.Report.Run
	u.since = cmp.Or(u.since, f.Now)
	// The primary reports a replica as silent only after one lease period, so that much of down-after has passed already.
	wait := max(f.Config.DownAfter-syncset.Lease, syncset.Lease)
	// The recovery time is for a fault that interrupts service. Replicas that come out of a full sync may need longer.
	if hasJustServed := u.since < o.leasedAt+lapseNoticed; hasJustServed && f.Config.RecoverWithin != 0 {
		silence := f.Config.Timers().Silence()
		wait = min(wait, max(silence/2, silence-syncset.Lease))
	}
	if slices.ContainsFunc(u.tried, func(other string) bool { return other != run }) {
		wait = max(wait, retryMin, u.since-u.began)
	}
	if !f.Timer.Due(u.since + wait) {
		return
	}
	// Replicas hang up for a full sync too, as after a restore, and only a fresh INFO shows that.
	if primary := f.Current(); primary.InfoAsked < u.since+wait {
		primary.Ask(0)
		return
	}
	u.began, u.stranded = cmp.Or(u.began, f.Now), run
	if !slices.Contains(u.tried, run) {
		u.tried = append(u.tried, run)
	}
}

// cannotCommit reports whether the primary has accepted its in-sync set but cannot serve with that set or any later
// one: too few replicas acknowledge, or it has been waiting to start serving for over two lease periods.
func (v *Situation) cannotCommit() bool {
	p := v.Primary
	cannotBegin := p.Report.State == syncset.Waiting && p.AskedAt > p.SeenSince+2*syncset.Lease
	return p.Answers && v.Owns() && v.Taken() && (v.lacksMembers() || cannotBegin)
}

// lacksMembers reports whether the primary leads the latest in-sync set, and fewer than min-sync-replicas of its
// replicas are promotable and fit to stay in that set.
func (v *Situation) lacksMembers() bool { return v.Leads() && len(v.sound()) < v.needed() }

// othersCouldServe reports whether an in-sync set could be formed without the primary. A server in a full sync does not
// count: the primary evidently reaches it, and will serve again once the sync ends. One that is refused memory could
// follow no other primary either. Nor does the role return to a server that has just stepped aside.
func (v *Situation) othersCouldServe() bool {
	ready := slices.DeleteFunc(v.spares(), func(s *Server) bool { return s.Copying || s.Illness == outlook.NoMemory })
	return slices.ContainsFunc(ready, func(s *Server) bool {
		return len(ready) > v.replicasNeeded(s, v.Primary.Report.Min) && v.Electable(s) && s.Report.Run != v.Unfit.Run
	})
}
