package insync

import (
	"cmp"
	"slices"
	"time"

	"valkey/protocol/syncset"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/observe"
)

// The primary of a pair blames its replica for any fault of their link, also if its own network is at fault. Dropping
// the replica would then leave the fleet on the broken machine, without a successor. So the sentinels act as the third
// observer. Safety does not depend on this file.

// promptFor is how long a server must have answered promptly for its network to count as sound.
const promptFor = 2 * syncset.Lease

// watchBlame updates DoubtsPrimary. The primary has to prove itself with a fresh INFO, whose reply fills whole packets.
func (o *Owner) watchBlame() {
	o.DoubtsPrimary = false
	if !o.MayServeAlone() || !o.HasSilentMember() {
		o.blamedAt = 0
		return
	}
	o.blamedAt = cmp.Or(o.blamedAt, o.fleet.Now)
	primary := o.Observed(o.Primary)
	if primary.InfoAsked < o.blamedAt {
		primary.Ask(0)
	} else if primary.IsPrompt(promptFor) {
		return
	}
	o.DoubtsPrimary = o.find(func(s *Server) bool {
		return s != o.Primary && o.Electable(s) && s.Answers && o.Observed(s).IsPrompt(promptFor)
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
		return f.Config.DownAfter + promptFor, true
	}
	return 0, true
}
