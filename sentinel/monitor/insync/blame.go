package insync

import (
	"cmp"
	"slices"
	"time"

	"valkey/protocol/syncset"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/classify"
	"valkey/sentinel/monitor/observe"
)

// The primary of a pair blames its replica for any fault of their link, also if its own network is at fault. Dropping
// the replica would then leave the fleet on the broken machine, without a successor. So the sentinels act as the third
// observer. Safety does not depend on this file.

// watchBlame updates IsPrimaryLate and DoubtsPrimary. A primary that blames its replica has to prove itself with a
// fresh INFO, whose reply fills whole packets.
func (o *Owner) watchBlame() {
	v := &o.Situation
	v.IsPrimaryLate, v.DoubtsPrimary = false, false
	if !v.MayServeAlone() {
		o.blamedAt = 0
		return
	}
	primary := o.Observed(v.Primary)
	leastLate, hasReplica := o.leastLateness()
	// Any server is a little late now and then, so a replica that was later clears the primary.
	lateness := primary.NetworkLateness()
	v.IsPrimaryLate = hasReplica && lateness > 0 && lateness >= leastLate
	if !v.HasSilentMember() {
		o.blamedAt = 0
		return
	}
	o.blamedAt = cmp.Or(o.blamedAt, o.fleet.Now)
	isUnproven := primary.InfoAsked < o.blamedAt
	if isUnproven {
		primary.Ask(0)
	}
	v.DoubtsPrimary = v.IsPrimaryLate || hasReplica && isUnproven || o.awaitsRestore()
}

// leastLateness returns the lateness of the promptest replica that answers and could be promoted, if there is one.
func (o *Owner) leastLateness() (least time.Duration, found bool) {
	v := &o.Situation
	for n := range v.Servers {
		s, replica := &v.Servers[n], o.observed[n]
		if s == v.Primary || !v.Electable(s) || !s.Answers || !replica.Up() {
			continue
		}
		if lateness := replica.Lateness(); !found || lateness < least {
			least, found = lateness, true
		}
	}
	return least, found
}

// Abstains reports whether this sentinel lets the others leave the primary alone. One that reaches no server does,
// since it knows no successor for which the replica should be kept.
func (v *Situation) Abstains() bool {
	return v.AllowsAlone && v.find(func(s *Server) bool { return s.Answers && !s.Gone }) == nil
}

// awaitsRestore reports whether a running replica has yet to copy restored data, while the task that restores it holds
// writes back and pauses failovers. That replica is the way back to the former data if the primary fails.
func (o *Owner) awaitsRestore() bool {
	isCopying := func(c *classify.Server) bool { return c.MissedRestore && !c.Gone() }
	return o.fleet.Agreed != nil && o.fleet.Agreed.Paused != nil && slices.ContainsFunc(o.observed[1:], isCopying)
}

// Shrinks returns the number of the in-sync set in r if that set leaves the current primary alone, and otherwise zero.
func (o *Owner) Shrinks(r ledger.Record) (set syncset.Number) {
	issue, ok := r.(*ledger.Issue)
	if !ok || !issue.Set.IsOfOne() || o.Situation.Agreed.Set.IsOfOne() || !o.Situation.Leads() {
		return set
	}
	return issue.Set.Number
}

// MayShrink reports whether this sentinel should now propose the set of one that it has wanted from the time since. It
// may share the primary's machine, and so its view of the network. Addresses do not show that in containers, so a
// second sentinel has to agree. As that one may be down, it is also enough that no majority has objected for a while.
func (o *Owner) MayShrink(set syncset.Number, since time.Duration) bool {
	f, members, objections := o.fleet, 1, 0
	for _, p := range f.Peers {
		if !p.Member() {
			continue
		}
		if p.Agrees(set, since) {
			return true
		}
		members++
		if p.Objects(since) {
			objections++
		}
	}
	return members == 1 || objections <= members/2 && f.Timer.Due(since+f.Config.DownAfter+observe.LatenessSpan)
}
