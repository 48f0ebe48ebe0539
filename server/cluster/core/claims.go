package core

import (
	"maps"
	"slices"

	"valkey/server/cluster/topology"
	"valkey/server/cluster/wire"
)

// claims decides who owns a slot: the primary that claims it in the latest epoch.
type claims struct {
	n    *Node
	lost *topology.Slots // whose keys have to go when the step ends; nil for none
}

// fromPrimary applies the greeting of a member that says it is a primary.
func (c *claims) fromPrimary(sender *member, m *wire.Message) {
	n := c.n
	promoted := !sender.is(wire.Primary)
	if promoted {
		n.makePrimary(sender)
	}
	if x := m.Extensions; x != nil && x.ShardID != "" { // the claim is judged by it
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
	// Of two primaries with one epoch, the one with the smaller ID takes a new one.
	if me := n.myself; me.is(wire.Primary) && m.ConfigEpoch == me.epoch && me.id < sender.id {
		c.takeNextEpoch()
		n.note(Notice, "configEpoch collision with node %s. configEpoch set to %d", sender, me.epoch)
	}
}

// fromReplica applies the greeting of a member that says it is a replica, unless that is older than what is known.
func (c *claims) fromReplica(sender *member, m *wire.Message) (stale bool) {
	n, primary := c.n, c.n.known(m.Primary)
	if primary == sender {
		return true
	}
	if !sender.is(wire.Replica) {
		sameShard := primary != nil && primary.shard == sender.shard
		// A word that moves no slots and promotes nobody is taken however old it may be, as the next one mends it. To
		// doubt it could last for ever: an empty primary may have a later epoch than the primary that it joins.
		weighty := sameShard && (sender.slotCount > 0 || primary.is(wire.Replica))
		switch {
		case weighty && max(sender.epoch, primary.head().epoch) > m.ConfigEpoch:
			n.note(Notice, "Ignore stale message from %s in shard %s; gossip config epoch: %d, current config epoch: %d",
				sender, sender.shard, m.ConfigEpoch, max(sender.epoch, primary.head().epoch))
			return true
		case sameShard && primary.is(wire.Replica):
			n.note(Notice, "A failover occurred in shard %s; node %s lost %d slot(s) and failed over to node %s with a "+
				"config epoch of %d", sender.shard, sender, sender.slotCount, primary, m.ConfigEpoch)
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
			n.note(Notice, "Node %s is no longer primary of shard %s; removed all %d slot(s) it used to own",
				sender, sender.shard, sender.slotCount)
			n.moveSlots(sender, nil)
		}
		n.makeReplica(sender, nil)
	}
	if primary != nil && sender.primary != primary {
		n.note(Notice, "Node %s is now a replica of node %s in shard %s", sender, primary, primary.shard)
		n.makeReplica(sender, primary)
	}
	n.role.leaveChain()
	return false
}

// succeed has the slots that are open with a former primary go on with its successor.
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
		n.note(Notice, "A failover occurred in migration source. Update importing source of %d slot(s) to node %s in "+
			"shard %s.", imports, successor, successor.shard)
	}
	if exports > 0 {
		n.note(Notice, "A failover occurred in migration target. Update migrating target of %d slot(s) to node %s in "+
			"shard %s.", exports, successor, successor.shard)
	}
}

func (c *claims) changeSource(s int, to *member) {
	c.n.note(Verbose, "Failover occurred in migration source. Update importing source for slot %d to node %s in "+
		"shard %s.", s, to, to.shard)
	c.n.importing[s], c.n.changed = to, true
}

func (c *claims) changeTarget(s int, to *member) {
	c.n.note(Verbose, "Failover occurred in migration target. Slot %d is now being migrated to node %s in shard %s.",
		s, to, to.shard)
	c.n.migrating[s], c.n.changed = to, true
}

// correct tells a member about the owner of slots that it claims.
func (c *claims) correct(to, owner *member) {
	c.n.note(Verbose, "Node %s has old slots configuration, sending an UPDATE message about %s", to, owner)
	m := c.n.bus.message(wire.Update)
	m.About, m.Claim = owner.id, &wire.Claim{Epoch: owner.epoch, Slots: owner.slots}
	c.n.bus.send(to.out, m)
}

// updated applies another node's correction.
func (c *claims) updated(sender *member, m *wire.Message) {
	n, owner := c.n, c.n.known(m.About)
	if owner == nil || owner == n.myself || owner.epoch >= m.Claim.Epoch {
		return
	}
	n.note(Notice, "Processing UPDATE message received from %s in shard %s about node %s in shard %s. old configEpoch "+
		"%d, new configEpoch %d", sender, sender.shard, owner, owner.shard, owner.epoch, m.Claim.Epoch)
	n.makePrimary(owner)
	owner.epoch = m.Claim.Epoch
	c.apply(owner, m.Claim.Epoch, &m.Claim.Slots)
}

// apply gives a primary the slots that its claim wins.
func (c *claims) apply(sender *member, epoch uint64, claimed *topology.Slots) {
	n := c.n
	head, sameShard := n.myself.head(), sender.shard == n.myself.shard
	var taken topology.Slots // from this node's shard
	for s := range sender.slots.All() {
		n.unclaimed.Add(s)
	}
	for s := range claimed.All() {
		switch owner := n.owners[s]; {
		case owner == sender:
			n.unclaimed.Remove(s)
		case owner == nil || n.unclaimed.Has(s) || owner.epoch < epoch || owner == n.myself && c.granted(sender, s):
			if owner == head {
				taken.Add(s)
			}
			c.closeTakenSlot(s, sender, sameShard)
			n.assign(s, sender)
		}
	}
	c.followOpenSlots(sender, epoch, claimed)

	emptyFailover := sameShard && claimed.Empty() && head != sender && head.epoch < epoch
	superseded := head.slotCount == 0 && (!taken.Empty() || emptyFailover)
	switch {
	case superseded && (sameShard || n.settings.AllowMigration):
		n.note(Notice, "Configuration change detected. Reconfiguring myself as a replica of node %s in shard %s",
			sender, sender.shard)
		n.role.replicate(sender)
	case head == n.myself && !taken.Empty():
		if superseded {
			n.note(Notice, "My last slot was migrated to node %s in shard %s. I am now an empty primary.",
				sender, sender.shard)
		}
		c.lost = &taken
	}
}

// granted reports whether this node has told another to take a slot.
func (c *claims) granted(to *member, s int) bool {
	return slices.ContainsFunc(c.n.now.Grants, func(g topology.Grant) bool { return g.To == to.id && g.Slots.Has(s) })
}

// closeTakenSlot ends the migration of a slot that has got a new owner, unless that is a failover at either end.
func (c *claims) closeTakenSlot(s int, owner *member, sameShard bool) {
	n := c.n
	if target := n.migrating[s]; target != nil && !sameShard {
		n.note(Notice, "Slot %d is no longer being migrated to node %s in shard %s.", s, target, target.shard)
		delete(n.migrating, s)
	}
	switch source := n.importing[s]; {
	case source == nil || source == owner:
	case source.shard == owner.shard:
		c.changeSource(s, owner)
	default:
		n.note(Notice, "Slot %d is no longer being imported from node %s in shard %s.", s, source, source.shard)
		delete(n.importing, s)
	}
}

// followOpenSlots handles the open slots that a primary does not claim: it may have succeeded their target, or be their
// source and have given them up.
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
		n.note(Notice, "Slot %d is no longer being imported from node %s in shard %s; Clear my importing source for the "+
			"slot.", s, sender, sender.shard)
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

// bumpEpoch makes this node's claim the latest without a vote, unless it is already.
func (c *claims) bumpEpoch() {
	n := c.n
	for _, m := range n.members {
		n.currentEpoch = max(n.currentEpoch, m.epoch)
	}
	if n.myself.epoch == 0 || n.myself.epoch != n.currentEpoch {
		c.takeNextEpoch()
		n.note(Notice, "New configEpoch set to %d", n.myself.epoch)
	}
}

// reconcile has a primary take the unassigned slots in which it has keys, and drop the keys of others' slots.
func (c *claims) reconcile(withKeys *topology.Slots) {
	n := c.n
	if !n.myself.is(wire.Primary) {
		return
	}
	c.lost = new(topology.Slots)
	for s := range withKeys.All() {
		switch owner := n.owners[s]; {
		case owner == n.myself || n.importing[s] != nil:
		case owner == nil:
			n.note(Notice, "I have keys for unassigned slot %d. Taking responsibility for it.", s)
			n.assign(s, n.myself)
			n.promise()
		default:
			c.lost.Add(s)
		}
	}
}

func (c *claims) enact() {
	if c.lost != nil {
		c.n.act(DropKeys{c.lost})
		c.lost = nil
	}
}
