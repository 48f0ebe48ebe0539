package core

import (
	"net/netip"
	"slices"

	"valkey/server/cluster/topology"
	"valkey/server/cluster/wire"
)

// Order carries out a CLUSTER subcommand that changes the topology. If it returns an error, which is the reply for the
// client, the order has changed nothing.
func (n *Node) Order(now Now, o topology.Order) ([]Action, error) {
	n.begin(now)
	err := operator{n}.order(o)
	return n.finishStep(), err
}

// operator checks orders and carries them out.
type operator struct{ n *Node }

func (p operator) order(o topology.Order) error {
	n := p.n
	if err := n.directory.refusal(o.Verb); err != nil && n.settings.Strict {
		return err
	}
	switch o.Verb {
	case topology.Meet:
		ip, err := netip.ParseAddr(o.IP)
		if err != nil || ip.Zone() != "" {
			return errAddress(o.IP, o.Port)
		}
		n.membership.meet(wire.Address{IP: ip.String(), Port: o.Port, BusPort: o.BusPort})
	case topology.Introduce:
		n.membership.introduce(o.Nodes)
	case topology.RenewID:
		n.directory.renewID()
	case topology.AddSlots:
		if !n.myself.is(wire.Primary) {
			return errSlotsOnReplica
		}
		p.assignAll(o.Slots, n.myself)
	case topology.DelSlots:
		p.assignAll(o.Slots, nil)
	case topology.FlushSlots:
		if o.HasKeys {
			return errFlushSlotsWithKeys
		}
		n.moveSlots(n.myself, nil)
		n.promise()
	case topology.SlotMigrating, topology.SlotImporting, topology.SlotNode, topology.SlotStable:
		return p.setSlot(o)
	case topology.Replicate:
		return p.replicate(o)
	case topology.ReplicateNoOne:
		if primary := n.myself.primary; primary != nil {
			n.note(Notice, "CLUSTER REPLICATE NO ONE: this node becomes a primary without data or slots")
			n.role.secede()
		}
	case topology.Failover, topology.ForceFailover, topology.Takeover:
		return p.failover(o)
	case topology.Forget:
		return p.forget(o.ID)
	case topology.SoftReset, topology.HardReset:
		return p.reset(o)
	case topology.SetConfigEpoch:
		return p.setEpoch(o.Epoch)
	case topology.BumpEpoch:
		n.claims.bumpEpoch()
	case topology.TakeSlots:
		for s := range o.Slots.All() {
			n.claims.imported(s, n.owners[s])
		}
		p.assignAll(o.Slots, n.myself)
		n.claims.takeNextEpoch() // Even if this node has the highest epoch, since an UPDATE with a known epoch is ignored.
		n.claims.taken = n.Promised()
	}
	return nil
}

func (p operator) assignAll(slots *topology.Slots, owner *member) {
	for s := range slots.All() {
		delete(p.n.importing, s)
		p.n.assign(s, owner)
	}
	p.n.promise()
}

func (p operator) checkSlot(o topology.Order) error {
	n := p.n
	s := o.Slot
	other := p.n.known(o.ID)
	switch {
	case o.Verb == topology.SlotStable:
	case o.Verb == topology.SlotMigrating && n.owners[s] != n.myself.head() && !o.FromPrimary:
		return errNotOwner(s)
	case o.Verb == topology.SlotImporting && n.owners[s] == n.myself:
		return errAlreadyOwner(s)
	case other == nil && o.Verb == topology.SlotNode:
		return errUnknownNode(o.ID)
	case other == nil:
		return errUnknownPeer(o.ID)
	case other.is(wire.Replica):
		return errTargetIsReplica
	case o.Verb != topology.SlotNode && other == n.myself:
		return errTargetIsMyself
	case o.Verb == topology.SlotNode && n.owners[s] == n.myself && other != n.myself && o.HasKeys:
		return errSlotHasKeys(s)
	}
	return nil
}

func (p operator) setSlot(o topology.Order) error {
	if err := p.checkSlot(o); err != nil || o.DryRun {
		return err
	}
	n := p.n
	s := o.Slot
	other := p.n.known(o.ID)
	switch o.Verb {
	case topology.SlotStable:
		delete(n.migrating, s)
		delete(n.importing, s)
	case topology.SlotNode:
		p.giveSlot(s, other, o.HasKeys)
	case topology.SlotMigrating:
		n.note(Notice, "Slot %d is open for export to node %s", s, other)
		n.migrating[s] = other
	default:
		n.note(Notice, "Slot %d is open for import from node %s", s, other)
		n.importing[s] = other
	}
	opened := o.Verb == topology.SlotMigrating || o.Verb == topology.SlotImporting
	// Only a primary must save the open slot to the nodes file: a replica deletes no keys at startup.
	if opened && !o.FromPrimary {
		n.promise()
	}
	n.changed = true
	return nil
}

// giveSlot is CLUSTER SETSLOT NODE, which ends a key-by-key migration. It may run on any node.
func (p operator) giveSlot(s int, owner *member, hasKeys bool) {
	n, me := p.n, p.n.myself
	head, old := me.head(), n.owners[s]
	n.note(Notice, "CLUSTER SETSLOT: slot %d belongs to node %s of shard %s", s, owner, owner.shard)
	if !hasKeys {
		delete(n.migrating, s)
	}
	n.assign(s, owner)
	if old == me || owner == me {
		n.promise()
	}
	if old == head && head.slotCount == 0 && n.settings.AllowMigration {
		n.note(Notice, "Node %s of shard %s has got this shard's last slot, so this node becomes its replica",
			owner, owner.shard)
		n.role.replicate(owner)
	} else if old == me && me.slotCount == 0 {
		// Matched by Valkey's test suite: "I am now an empty primary".
		n.note(Notice, "I am now an empty primary: node %s of shard %s has got the last slot", owner, owner.shard)
	}
	if owner == head && n.importing[s] != nil {
		n.claims.imported(s, n.importing[s])
		delete(n.importing, s)
		if head == me {
			n.claims.bumpEpoch()
			n.note(Notice, "The import of slot %d is complete", s)
			n.announce()
		}
	}
}

func (p operator) replicate(o topology.Order) error {
	n := p.n
	me := p.n.myself
	primary := p.n.known(o.ID)
	switch {
	case primary == nil:
		return errUnknownNode(o.ID)
	case primary == me:
		return errReplicateMyself
	case primary.is(wire.Replica):
		return errReplicateReplica
	case me.is(wire.Primary) && (me.slotCount > 0 || o.HasKeys):
		return errReplicateNotEmpty
	case primary != me.primary:
		n.role.replicate(primary)
	}
	return nil
}

func (p operator) failover(o topology.Order) error {
	n, primary := p.n, p.n.myself.primary
	switch {
	case n.myself.is(wire.Primary):
		return errFailoverOfPrimary
	case primary == nil:
		return errPrimaryUnknown
	case o.Verb == topology.Takeover && !n.role.mayLead():
		return errTakeoverLoading
	case o.Verb == topology.Takeover:
		n.note(Notice, "CLUSTER FAILOVER TAKEOVER: this replica becomes the primary without a vote")
		n.claims.bumpEpoch()
		n.role.takeOver()
	case o.Verb == topology.ForceFailover && o.FromPrimary:
		// Matched by Valkey's test suite: "Forced failover primary request accepted".
		n.note(Notice, "Forced failover primary request accepted: the primary is shutting down")
		n.handover.start(forced)
	case o.Verb == topology.ForceFailover:
		n.note(Notice, "CLUSTER FAILOVER FORCE: this replica holds an election without asking its primary")
		n.handover.start(forced)
	case primary.is(wire.Failed) || primary.out == nil:
		return errPrimaryDown
	default:
		n.note(Notice, "CLUSTER FAILOVER: this replica asks its primary to hold writers back")
		n.handover.start(coordinated)
	}
	return nil
}

func (p operator) forget(id string) error {
	n, m := p.n, p.n.index[id]
	switch _, banned := n.membership.bans[id]; {
	case m == nil && banned:
		return nil
	case m == nil:
		return errUnknownNode(id)
	case m == n.myself:
		return errForgetMyself
	case m == n.myself.primary:
		return errForgetPrimary
	}
	n.note(Notice, "CLUSTER FORGET: node %s is removed and banned", m)
	n.membership.ban(id, min(n.settings.BanMs, banSecMax*1000))
	n.membership.drop(m)
	return nil
}

func (p operator) reset(o topology.Order) error {
	n, me := p.n, p.n.myself
	if me.is(wire.Primary) && o.HasKeys {
		return errResetWithKeys
	}
	n.role.secede()
	n.moveSlots(me, nil)
	for _, m := range slices.Clone(n.members) {
		if m != me {
			n.membership.drop(m)
		}
	}
	clear(n.membership.bans)
	n.vacancies = nil
	if o.Verb == topology.HardReset {
		n.currentEpoch = 0
		n.lastVoteEpoch = 0
		me.epoch = 0
		n.rename(me, n.newID())
		n.note(Notice, "CLUSTER RESET HARD: this node's new ID is %s", me.id)
	}
	return nil
}

func (p operator) setEpoch(epoch uint64) error {
	switch n := p.n; {
	case len(n.members) > 1:
		return errEpochNotAlone
	case n.myself.epoch != 0:
		return errEpochNotZero
	default:
		n.myself.epoch, n.currentEpoch = epoch, max(n.currentEpoch, epoch)
		n.note(Notice, "CLUSTER SET-CONFIG-EPOCH: this node's config epoch is %d", epoch)
		n.promise()
		return nil
	}
}
