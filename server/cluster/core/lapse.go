package core

import (
	"valkey/internal/clock"
	"valkey/server/cluster/topology"
	"valkey/server/cluster/wire"
)

// lapseMs is how long slots stay assigned to a primary that has stopped claiming them. The target of a slot move claims
// them far sooner.
const lapseMs = 5000

// lapse finds the slots of a strict cluster that no shard owns, as after the target of a slot move is restored from a
// backup. If they stayed assigned to their last known owners, the shards would redirect clients to each other forever.
type lapse struct {
	// slots have been unclaimed without interruption since sinceMs.
	slots   topology.Slots
	sinceMs clock.Instant
	dueMs   clock.Instant
}

// dropLapsed unassigns slots that have been unclaimed for lapseMs, once every other shard's primary has been heard
// from. A silent primary may be their new owner, and the former owner can still redirect clients to it.
func (d *directory) dropLapsed() {
	n, l := d.n, &d.lapse
	for i, bits := range &n.unclaimed {
		l.slots[i] &= bits
	}
	switch {
	case l.slots.Empty():
		*l = lapse{slots: n.unclaimed, sinceMs: n.now.Ms, dueMs: n.now.Ms.AddMs(lapseMs)}
	case n.now.Ms < l.dueMs:
	case d.heardAllHeads(l.sinceMs):
		n.note(Warning, "No shard claims %d slots any more, so they are not served", l.slots.Len())
		for s := range l.slots.All() {
			n.assign(s, nil)
		}
	default:
		l.dueMs = n.now.Ms.AddMs(lapseMs)
		d.askOwners()
	}
}

func (d *directory) heardAllHeads(sinceMs clock.Instant) bool {
	for _, m := range d.n.members {
		if m.is(wire.Primary) && m.shard != d.n.myself.shard && m.heardMs <= sinceMs {
			return false
		}
	}
	return true
}
