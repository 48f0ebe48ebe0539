package core

import (
	"maps"
	"slices"

	"valkey/server/cluster/topology"
	"valkey/server/cluster/wire"
)

// claims decides who owns each slot: the primary that claims it with the highest config epoch.
type claims struct {
	n *Node
	// lost holds the slots whose keys must be deleted once the server is not busy, or nil.
	lost *topology.Slots

	// taken is the serial number of the nodes-file Save that records the slots of the last atomic import or promotion.
	// Writers wait for that save, because a node that restarts without it gives up the keys of those slots.
	taken uint64
}

// fromPrimary applies a ping, pong or meet whose sender says that it is a primary.
func (c *claims) fromPrimary(sender *member, m *wire.Message) {
	n := c.n
	promoted := !sender.is(wire.Primary)
	if promoted {
		n.makePrimary(sender)
	}
	// The shard is set first, because apply needs it to judge the sender's claim to slots.
	if x := m.Extensions; x != nil && x.ShardID != "" {
		n.setShard(sender, x.ShardID)
	}
	if promoted || sender.slots != m.Slots {
		c.apply(sender, m.ConfigEpoch, &m.Slots)
		if owner := n.newerOwner(sender, &m.Slots, m.ConfigEpoch); owner != nil {
			c.correct(sender, owner)
		}
	} else {
		for i, b := range m.Slots {
			n.unclaimed[i] &^= b
		}
	}
	// If two primaries have the same config epoch, the one with the smaller ID takes a new epoch.
	if me := n.myself; me.is(wire.Primary) && m.ConfigEpoch == me.epoch && me.id < sender.id {
		c.takeNextEpoch()
		n.note(Notice, "Node %s has the same config epoch as this one, which moves on to epoch %d", sender, me.epoch)
	}
}

// fromReplica applies a ping, pong or meet whose sender says that it is a replica. If the message is older than what
// this node knows, fromReplica ignores it and reports it as stale.
func (c *claims) fromReplica(sender *member, m *wire.Message) (stale bool) {
	n, primary := c.n, c.n.known(m.Primary)
	if primary == sender {
		return true
	}
	if !sender.is(wire.Replica) {
		sameShard := primary != nil && primary.shard == sender.shard
		// A stale message is accepted if it moves no slots and promotes no node; the next message corrects it. Otherwise the
		// sender could be ignored for ever, since an empty primary may have a later epoch than the primary that it joins.
		changesOwner := sameShard && (sender.slotCount > 0 || primary.is(wire.Replica))
		switch {
		case changesOwner && max(sender.epoch, primary.head().epoch) > m.ConfigEpoch:
			n.note(Notice, "Node %s says that it is a replica as of epoch %d, which is ignored: its shard has reached epoch %d",
				sender, m.ConfigEpoch, max(sender.epoch, primary.head().epoch))
			return true
		case sameShard && primary.is(wire.Replica):
			// Matched by Valkey's test suite: "A failover occurred in shard … lost … slot(s) and failed over to node".
			n.note(Notice, "A failover occurred in shard %s; node %s lost %d slot(s) and failed over to node %s (epoch %d)",
				sender.shard, sender, sender.slotCount, primary, m.ConfigEpoch)
			n.makePrimary(primary)
			primary.epoch = m.ConfigEpoch
			if primary == n.myself {
				n.announce()
			}
			fallthrough
		case sameShard:
			n.moveSlots(sender, primary)
			c.succeed(sender, primary)
		case sender.slotCount > 0:
			n.note(Notice, "Node %s has left shard %s to become a replica, so its %d slots have no owner",
				sender, sender.shard, sender.slotCount)
			n.vacate(sender)
		}
		n.makeReplica(sender, nil)
	}
	if primary != nil && sender.primary != primary {
		n.note(Notice, "Node %s replicates %s from now on (shard %s)", sender, primary, primary.shard)
		n.makeReplica(sender, primary)
	}
	if primary != nil {
		c.instruct(sender, m)
	}
	n.role.leaveChain()
	return false
}

// succeed redirects the slots that are importing from or migrating to former, so that they name its successor.
func (c *claims) succeed(former, successor *member) {
	n := c.n
	var imports, exports int
	for _, s := range slices.Sorted(maps.Keys(n.importing)) {
		if n.importing[s] == former {
			c.changeSource(s, successor)
			imports++
		}
	}
	for _, s := range slices.Sorted(maps.Keys(n.migrating)) {
		if n.migrating[s] == former {
			c.changeTarget(s, successor)
			exports++
		}
	}
	if imports > 0 {
		// Matched by Valkey's test suite: "A failover occurred in migration source. Update importing source of … in shard".
		n.note(Notice, "A failover occurred in migration source. Update importing source of %d slot(s) to node %s in "+
			"shard %s.", imports, successor, successor.shard)
	}
	if exports > 0 {
		// Matched by Valkey's test suite: "A failover occurred in migration target. Update migrating target of … in shard".
		n.note(Notice, "A failover occurred in migration target. Update migrating target of %d slot(s) to node %s in "+
			"shard %s.", exports, successor, successor.shard)
	}
}

func (c *claims) changeSource(s int, to *member) {
	// Matched by Valkey's test suite: "Failover occurred in migration source. Update importing source for … in shard".
	c.n.note(Verbose, "Failover occurred in migration source. Update importing source for slot %d to node %s in "+
		"shard %s.", s, to, to.shard)
	c.n.importing[s], c.n.changed = to, true
}

func (c *claims) changeTarget(s int, to *member) {
	// Matched by Valkey's test suite: "Failover occurred in migration target. Slot … migrated to node … in shard".
	c.n.note(Verbose, "Failover occurred in migration target. Slot %d is now being migrated to node %s in shard %s.",
		s, to, to.shard)
	c.n.migrating[s], c.n.changed = to, true
}

// correct sends an UPDATE with owner's epoch and slots to a member whose view of those slots is outdated.
func (c *claims) correct(to, owner *member) {
	// Matched by Valkey's test suite: "has old slots configuration, sending an UPDATE message about".
	c.n.note(Verbose, "Node %s has old slots configuration, sending an UPDATE message about %s", to, owner)
	m := c.n.bus.message(wire.Update)
	m.About, m.Claim = owner.id, &wire.Claim{Epoch: owner.epoch, Slots: owner.slots}
	c.n.bus.send(to.out, m)
}

// updated applies an UPDATE message, in which sender reports a third node's newer claim.
func (c *claims) updated(sender *member, m *wire.Message) {
	n, owner := c.n, c.n.known(m.About)
	if owner == nil || owner == n.myself || owner.epoch >= m.Claim.Epoch {
		return
	}
	n.note(Notice, "Node %s reports that the claim of node %s has advanced from epoch %d to %d",
		sender, owner, owner.epoch, m.Claim.Epoch)
	n.makePrimary(owner)
	owner.epoch = m.Claim.Epoch
	c.apply(owner, m.Claim.Epoch, &m.Claim.Slots)
}

// apply gives sender those of the claimed slots that it wins at epoch. If this node's shard loses slots, this node
// drops their keys or becomes sender's replica.
func (c *claims) apply(sender *member, epoch uint64, claimed *topology.Slots) {
	n := c.n
	head, sameShard := n.myself.head(), sender.shard == n.myself.shard
	var taken topology.Slots // the slots that sender takes from this node's shard
	contested := false
	for s := range sender.slots.All() {
		n.unclaimed.Add(s)
	}
	for s := range claimed.All() {
		switch owner := n.owners[s]; {
		case owner == sender:
			n.unclaimed.Remove(s)
		case owner == head && c.isOutdated(sender, s):
			contested = contested || head.epoch <= epoch
		case owner == nil || n.unclaimed.Has(s) || owner.epoch < epoch || owner == n.myself && c.granted(sender, s):
			if owner == head {
				taken.Add(s)
			}
			c.closeTakenSlot(s, sender, sameShard)
			n.assign(s, sender)
		}
	}
	if contested && head == n.myself {
		c.defend(sender)
	}
	c.followOpenSlots(sender, epoch, claimed)

	emptyFailover := sameShard && claimed.Empty() && head != sender && head.epoch < epoch
	superseded := head.slotCount == 0 && (!taken.Empty() || emptyFailover)
	switch {
	case superseded && (sameShard || n.settings.AllowMigration):
		n.note(Notice, "Node %s of shard %s has taken over this shard's slots, so this node becomes its replica",
			sender, sender.shard)
		n.role.replicate(sender)
	case head == n.myself && !taken.Empty():
		if superseded {
			// Matched by Valkey's test suite: "I am now an empty primary".
			n.note(Notice, "I am now an empty primary: node %s of shard %s has got the last slot", sender, sender.shard)
		}
		c.spread(sender)
		c.lose(&taken)
	}
}

// granted reports whether this node, as the source of an atomic migration, has allowed the member to take slot s.
func (c *claims) granted(to *member, s int) bool {
	return slices.ContainsFunc(c.n.now.Grants, func(g topology.Grant) bool { return g.To == to.id && g.Slots.Has(s) })
}

// closeTakenSlot clears the migrating or importing state of slot s, which has a new owner, unless the change of owner
// is a failover in the source's or the target's shard.
func (c *claims) closeTakenSlot(s int, owner *member, sameShard bool) {
	n := c.n
	if target := n.migrating[s]; target != nil && !sameShard {
		n.note(Notice, "Slot %d has a new owner, which ends its export to node %s of shard %s", s, target, target.shard)
		delete(n.migrating, s)
	}
	switch source := n.importing[s]; {
	case source == nil || source == owner:
	case source.shard == owner.shard:
		c.changeSource(s, owner)
	default:
		n.note(Notice, "Slot %d has a new owner, which ends its import from node %s of shard %s", s, source, source.shard)
		delete(n.importing, s)
	}
}

// followOpenSlots updates the migrating and importing slots that sender, a primary, does not claim. sender may have
// replaced their target in a failover, or it may be their source and have given them up.
func (c *claims) followOpenSlots(sender *member, epoch uint64, claimed *topology.Slots) {
	n := c.n
	for s, target := range n.migrating {
		succeeded := target != sender && target.shard == sender.shard && (target.epoch < epoch || target.is(wire.Replica))
		if succeeded && !claimed.Has(s) {
			c.changeTarget(s, sender)
		}
	}
	for _, s := range slices.Sorted(maps.Keys(n.importing)) {
		if n.importing[s] != sender || claimed.Has(s) || !n.myself.is(wire.Primary) {
			continue
		}
		n.note(Notice, "Slot %d has been given up by node %s of shard %s, which completes its import",
			s, sender, sender.shard)
		delete(n.importing, s)
		n.announce()
		if n.owners[s] != n.myself {
			n.assign(s, n.myself)
			c.bumpEpoch()
		}
	}
}

func (c *claims) takeNextEpoch() {
	n := c.n
	n.currentEpoch++
	n.myself.epoch = n.currentEpoch
	n.announce()
}

// bumpEpoch gives this node the highest config epoch without a vote, unless it has that already.
func (c *claims) bumpEpoch() {
	n := c.n
	for _, m := range n.members {
		n.currentEpoch = max(n.currentEpoch, m.epoch)
	}
	if n.myself.epoch == 0 || n.myself.epoch != n.currentEpoch {
		c.takeNextEpoch()
		n.note(Notice, "This node takes config epoch %d without a vote", n.myself.epoch)
	}
}

// reconcile makes a primary claim the unassigned slots in which it has keys, and drop its keys in other nodes' slots.
func (c *claims) reconcile(withKeys *topology.Slots) {
	n := c.n
	if !n.myself.is(wire.Primary) || n.settings.Strict {
		return
	}
	var foreign topology.Slots
	for s := range withKeys.All() {
		switch owner := n.owners[s]; {
		case owner == n.myself || n.importing[s] != nil:
		case owner == nil:
			n.note(Notice, "This node claims slot %d, which has keys here and no owner", s)
			n.assign(s, n.myself)
			n.promise()
		default:
			foreign.Add(s)
		}
	}
	c.lose(&foreign)
}

func (c *claims) lose(slots *topology.Slots) {
	if c.lost == nil {
		c.lost = new(topology.Slots)
	}
	c.lost.Join(slots)
}

func (c *claims) enact() {
	n := c.n
	if c.lost == nil || n.now.Busy {
		return
	}
	for s := range n.myself.slots.All() { // A slot may have come back while the server was busy.
		c.lost.Remove(s)
	}
	if n.myself.is(wire.Primary) { // A replica leaves the deletion to its primary.
		n.act(DropKeys{c.lost})
	}
	c.lost = nil
}
