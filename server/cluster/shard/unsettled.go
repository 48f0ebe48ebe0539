package shard

import (
	"slices"

	"valkey/internal/clock"
	"valkey/internal/slot"
	"valkey/server/cluster/routing"
	"valkey/server/strict/barrier"
)

// settleMs is how long commands wait for a slot that the node can neither serve nor redirect, before they are refused.
// It is below the read timeout of go-redis, after which that client would repeat a write.
const settleMs = 2500

// unsettled tracks the slots that this node can neither serve nor redirect, and how long they have been in that state.
type unsettled struct {
	all slot.Set
	// overdue are the slots that this node could neither serve nor redirect for at least settleMs.
	overdue slot.Set
	// waits holds the slots whose grace period (settleMs) has not ended yet, oldest first.
	waits []wait
}

// wait is a group of slots that this node became unable to serve or redirect at the same moment. From untilMs on they
// are overdue, and commands for them are refused.
type wait struct {
	slots   slot.Set
	untilMs clock.Instant
}

// become replaces the set of slots that can be neither served nor redirected. Slots that were already in it keep their
// deadlines.
func (u *unsettled) become(slots *slot.Set, nowMs clock.Instant) {
	if *slots == u.all {
		return
	}
	fresh := wait{*slots, nowMs + settleMs}
	for i := range slots {
		fresh.slots[i] &^= u.all[i]
		u.overdue[i] &= slots[i]
		for w := range u.waits {
			u.waits[w].slots[i] &= slots[i]
		}
	}
	u.all = *slots
	u.waits = slices.DeleteFunc(append(u.waits, fresh), func(w wait) bool { return w.slots.Empty() })
}

// expire marks the slots whose deadline has passed as overdue, and reports whether there were any.
func (u *unsettled) expire(nowMs clock.Instant) (changed bool) {
	for len(u.waits) > 0 && nowMs >= u.waits[0].untilMs {
		u.overdue.Join(&u.waits[0].slots)
		u.waits, changed = u.waits[1:], true
	}
	return changed
}

// undecided computes, from s.seen, the slots that this node can neither serve nor redirect for now.
func (s *Shard) undecided() *slot.Set {
	c, slots := &s.seen, new(slot.Set)
	slots.Join(&c.view.Unplaced)
	if c.m == nil { // Without a slot map, the cluster view may still show slots whose data is lost.
		slots.Join(&c.view.Myself.Shard().Slots)
		return slots
	}
	slots.Join(c.m.Prepared)
	if c.comparing {
		slots.Join(c.m.Owned)
	}
	if c.PrimaryTerm == 0 { // The cluster view gives this server slots, but the sentinels have not made it the primary.
		slots.Join(&c.view.Myself.Slots)
	}
	return slots
}

// route tells the router which slots this node can neither serve nor redirect (unsettled), and which it has imported
// but does not own yet (prepared).
func (s *Shard) route() {
	b := barrier.Of(&s.Engine.Parts)
	r := routing.Strict{
		Overdue: &s.unsettled.overdue, Comparing: s.seen.comparing, Misleads: b.Misleads, FencedFor: b.RefusesFor,
	}
	if !s.unsettled.all.Empty() {
		r.Unsettled = &s.unsettled.all
	}
	if m := s.rules.Map(); m != nil && !m.Prepared.Empty() {
		r.Prepared = m.Prepared
	}
	s.Router.SetStrict(r)
}
