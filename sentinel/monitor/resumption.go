package monitor

import (
	"cmp"
	"slices"
	"time"

	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/insync"
	"valkey/sentinel/monitor/observe"
)

// The group that FORCE has formed replaces the old one whenever they meet, and its ledger names the survivor. If the
// others have resumed meanwhile, the survivor's sentinel decides between the two primaries (insync/lapse.go). The
// sentinels that join it keep their own until then, so that their clients never see the older data.

// verdictWait is how long a sentinel keeps its serving primary against the choice of a group that it has joined.
const verdictWait = 10 * time.Second

// awaitsVerdict reports whether this sentinel does not follow p yet. Either verdict ends that: the agreed address
// moves, or this sentinel's primary is demoted.
func (r *registration) awaitsVerdict(p *ledger.Primary) bool {
	f := r.fleet
	if p == nil || !p.Sync.Set.IsChoice() || p.ConfigEpoch <= f.Config.ConfigEpoch || f.Same(p.Addr, f.Primary.Addr) {
		return false
	}
	if !insync.LeadsDespite(f.Primary, p.Sync.Set.Number) {
		return false
	}
	r.awaitsSince = cmp.Or(r.awaitsSince, f.Now)
	return !f.Timer.Due(r.awaitsSince + verdictWait)
}

// adoptResumed moves the address from a survivor whose choice has lapsed, or that does not serve, to the primary that
// has served in its absence.
func (w *watch) adoptResumed() {
	f, o := w.fleet, w.owner
	leader := o.Resumed()
	if leader == nil || f.Agreed == nil || !w.proposer.Ready() {
		return
	}
	survivor := f.Primary
	neverAnswered := survivor.InfoAt == 0 && w.registration.asked(survivor)
	isAway := !o.Situation.Primary.Answers && (survivor.Down() || survivor.Loading || neverAnswered)
	// Another fleet may have taken the addresses of the lost machines.
	namesLeader := func(p *observe.Peer) bool {
		isOurs := p.Member() || f.Agreed.Watches(p.ID)
		return isOurs && (f.Same(p.Hello.Primary, leader.Addr) || p.Genuine() && f.Same(p.View.Addr, leader.Addr))
	}
	if (isAway || o.GivesWayTo(leader)) && (o.IsOfThisFleet(leader) || slices.ContainsFunc(f.Peers, namesLeader)) {
		w.proposer.Offer(&ledger.Watch{Name: f.Name, Addr: leader.Addr, ConfigEpoch: f.AgreedEpoch + 1})
	}
}
