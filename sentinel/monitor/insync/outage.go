package insync

import (
	"cmp"
	"slices"
	"time"

	"valkey/frontend/syncset"
)

// retryMin is the least time for which the successor of a stranded primary keeps its role, if it is stranded too.
const retryMin = time.Minute

// outage is what a sentinel remembers while no primary serves.
//
// A primary is stranded if it answers and cannot commit, while enough other servers for a set answer too. It then
// counts as down. Only a trial shows whether the others reach each other. So that roles do not circle, each trial after
// the first waits for as long as the outage has lasted.
type outage struct {
	began    time.Duration // The first primary was found stranded then.
	since    time.Duration // The present one has looked stranded since then; 0 if it does not.
	stranded string        // This is its run id once it counts as down.
	tried    []string      // These are the run ids of all that were found stranded.
}

// watchOutage decides whether the primary is stranded.
func (o *Owner) watchOutage() {
	f, u := o.fleet, &o.outage
	switch {
	case o.Leased():
		*u = outage{}
		return
	case o.Observed(o.Primary).Server != f.Current(): // A successor is being promoted, and the verdict stands.
		u.since = 0
		return
	case !o.cannotCommit() || !o.othersCouldServe():
		u.since, u.stranded = 0, ""
		return
	}
	run := o.Primary.Report.Run
	u.since = cmp.Or(u.since, f.Now)
	wait := max(f.Config.DownAfter-syncset.Lease, syncset.Lease) // The members were silent for a lease before.
	if slices.ContainsFunc(u.tried, func(other string) bool { return other != run }) {
		wait = max(wait, retryMin, u.since-u.began)
	}
	if !f.Timer.Due(u.since + wait) {
		return
	}
	u.began, u.stranded = cmp.Or(u.began, f.Now), run
	if !slices.Contains(u.tried, run) {
		u.tried = append(u.tried, run)
	}
}

// cannotCommit reports whether the primary has taken its set, and no next set would let it serve.
func (v *Situation) cannotCommit() bool {
	p := v.Primary
	cannotBegin := p.Report.State == syncset.Waiting && p.AskedAt > p.SeenSince+2*syncset.Lease
	return p.Answers && v.Owns() && v.Taken() && (v.lacksMembers() || cannotBegin)
}

// lacksMembers reports whether the primary leads a set of which too few members acknowledge.
func (v *Situation) lacksMembers() bool { return v.Leads() && len(v.sound()) < v.Primary.Report.Min }

// othersCouldServe reports whether a set could be made without the primary. A server in a full sync does not count:
// the primary reaches it, and will serve with it.
func (v *Situation) othersCouldServe() bool {
	ready := slices.DeleteFunc(v.spares(), func(s *Server) bool { return s.Copying })
	return len(ready) > v.Primary.Report.Min && slices.ContainsFunc(ready, v.Electable)
}
