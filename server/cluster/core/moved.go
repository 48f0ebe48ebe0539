package core

import (
	"valkey/server/cluster/topology"
	"valkey/server/cluster/wire"
)

// This file keeps a failover from undoing a slot move. A replica inherits the slots that it believes its primary to
// have, and claims them in a new epoch. If it has missed a move, it takes slots whose keys its shard has dropped, or
// drops the keys of slots that its shard has imported.

// observe records which slots sender believes its shard to own, according to a message header.
func (c *claims) observe(sender *member, slots *topology.Slots) {
	if sender.primary == c.n.myself && !c.n.settings.Strict {
		if sender.shardSlots == nil {
			sender.shardSlots = new(topology.Slots)
		}
		*sender.shardSlots = *slots
	}
	if outdated := sender.outdated; outdated != nil {
		for i, b := range slots {
			outdated[i] &= b
		}
		if outdated.Empty() {
			sender.outdated = nil
		}
	}
}

// misinformed reports whether m is a replica of this primary that has missed a slot move, and so would inherit the
// wrong slots in a failover.
func (c *claims) misinformed(m *member) bool {
	n, believed := c.n, m.shardSlots
	if m.primary != n.myself || believed == nil || *believed == n.myself.slots {
		return false
	}
	for s, owner := range &n.owners {
		if owner != nil && believed.Has(s) != (owner == n.myself) {
			return true
		}
	}
	return false
}

// instruct sends an UPDATE to a replica whose message m shows that it has missed a slot move from or to its shard.
// Otherwise it would learn of the move only from the target, which may be dead or unreachable.
func (c *claims) instruct(replica *member, m *wire.Message) {
	n, primary := c.n, replica.primary
	if m.Slots == primary.slots || !primary.is(wire.Primary) {
		return
	}
	if owner := n.newerOwner(primary, &m.Slots, m.ConfigEpoch); owner != nil && owner.shard != primary.shard {
		c.correct(replica, owner)
	}
	if primary.epoch > m.ConfigEpoch {
		c.correct(replica, primary)
	}
}

// spread tells the replicas of both shards that target has taken slots from this primary. It runs before the slots'
// keys are deleted.
func (c *claims) spread(target *member) {
	for peer := range c.n.bus.peers {
		if peer.primary == c.n.myself || peer.primary == target {
			c.correct(peer, target)
		}
	}
	c.n.bus.inform(func(m *member) bool { return m.head() == target })
}

// imported records that this node's shard has imported slot s from source, so that claims to s by the nodes of source's
// shard count as outdated. source may be nil.
func (c *claims) imported(s int, source *member) {
	for _, m := range c.n.members {
		if source != nil && m.head() == source.head() && m.head() != c.n.myself.head() {
			if m.outdated == nil {
				m.outdated = new(topology.Slots)
			}
			m.outdated.Add(s)
		}
	}
}

// isOutdated reports whether claimant claims slot s only because it has not heard that s has moved to this shard. Such
// a claim loses whatever its epoch, as the keys are here.
func (c *claims) isOutdated(claimant *member, s int) bool {
	movesBack := c.n.migrating[s] != nil || c.granted(claimant, s)
	return claimant.outdated != nil && claimant.outdated.Has(s) && !movesBack
}

// defend raises this node's config epoch above that of a node that still claims slots that have moved here, so that the
// other nodes reject its claim too.
func (c *claims) defend(against *member) {
	n := c.n
	n.currentEpoch = max(n.currentEpoch, against.epoch)
	c.takeNextEpoch()
	n.note(Notice, "Node %s still claims slots that have moved here, so this node takes config epoch %d",
		against, n.myself.epoch)
}
