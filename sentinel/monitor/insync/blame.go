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

// watchBlame updates DoubtsPrimary. The primary has to prove itself with a fresh INFO, whose reply fills whole packets.
// If its network has lately made it late, the replica must have been later: any server is a little late now and then.
func (o *Owner) watchBlame() {
	o.DoubtsPrimary = false
	if !o.MayServeAlone() || !o.HasSilentMember() {
		o.blamedAt = 0
		return
	}
	o.blamedAt = cmp.Or(o.blamedAt, o.fleet.Now)
	primary := o.Observed(o.Primary)
	isUnproven, lateness := primary.InfoAsked < o.blamedAt, primary.NetworkLateness()
	if isUnproven {
		primary.Ask(0)
	}
	o.DoubtsPrimary = o.find(func(s *Server) bool {
		if s == o.Primary || !o.Electable(s) || !s.Answers {
			return false
		}
		replica := o.Observed(s)
		return replica.Up() && (isUnproven || lateness > 0 && lateness >= replica.Lateness())
	}) != nil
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
