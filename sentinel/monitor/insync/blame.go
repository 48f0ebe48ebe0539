package insync

import (
	"cmp"
	"slices"
	"time"

	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/observe"
)

// The primary of a pair blames its replica for any fault of their link, also if its own network is at fault. Dropping
// the replica would then leave the fleet on the broken machine, without a successor. So the sentinels act as the third
// observer. Safety does not depend on this file.

// watchBlame updates IsPrimaryLate and DoubtsPrimary. A primary that blames its replica has to prove itself with a
// fresh INFO, whose reply fills whole packets.
func (o *Owner) watchBlame() {
	o.IsPrimaryLate, o.DoubtsPrimary = false, false
	if !o.MayServeAlone() {
		o.blamedAt = 0
		return
	}
	primary := o.Observed(o.Primary)
	leastLate, hasReplica := o.leastLateness()
	// Any server is a little late now and then, so a replica that was later clears the primary.
	lateness := primary.NetworkLateness()
	o.IsPrimaryLate = hasReplica && lateness > 0 && lateness >= leastLate
	if !o.HasSilentMember() {
		o.blamedAt = 0
		return
	}
	o.blamedAt = cmp.Or(o.blamedAt, o.fleet.Now)
	isUnproven := primary.InfoAsked < o.blamedAt
	if isUnproven {
		primary.Ask(0)
	}
	o.DoubtsPrimary = o.IsPrimaryLate || hasReplica && isUnproven
}

// leastLateness returns the lateness of the promptest replica that answers and could be promoted, if there is one.
func (o *Owner) leastLateness() (least time.Duration, found bool) {
	for n := range o.Servers {
		s, replica := &o.Servers[n], o.observed[n]
		if s == o.Primary || !o.Electable(s) || !s.Answers || !replica.Up() {
			continue
		}
		if lateness := replica.Lateness(); !found || lateness < least {
			least, found = lateness, true
		}
	}
	return least, found
}

// Shrinks reports whether r leaves the current primary alone, and how long this sentinel should then wait before it
// proposes r. One on the primary's machine shares its network, and cannot judge it. It acts only if the others have
// neither done so nor found the primary down.
func (o *Owner) Shrinks(r ledger.Record) (wait time.Duration, shrinks bool) {
	issue, ok := r.(*ledger.Issue)
	if !ok || !issue.Set.IsOfOne() || o.Agreed.Set.IsOfOne() || !o.Leads() {
		return 0, false
	}
	f, primary := o.fleet, o.Observed(o.Primary)
	isBeside := func(host string) bool { return f.Same(ledger.Addr{Host: host, Port: primary.Addr.Port}, primary.Addr) }
	isElsewhere := func(p *observe.Peer) bool { return !isBeside(p.Addr.Host) }
	if isBeside(primary.OwnHost()) && slices.ContainsFunc(f.Peers, isElsewhere) {
		return f.Config.DownAfter + observe.LatenessSpan, true
	}
	return 0, true
}
