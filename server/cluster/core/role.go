package core

import (
	"valkey/internal/clock"
	"valkey/internal/invariant"
	"valkey/server/cluster/wire"
)

// role changes which primary this node replicates, and keeps the server's replication in step with the cluster state
// (roster).
type role struct {
	n *Node

	// following is the address that the server was last told to replicate. It is zero on a primary.
	following  Follow
	followedID string
	// foreign is set while the data may belong to another shard, until the link to the new primary comes up.
	foreign  bool
	flushing bool
	// linkedMs is when the replica began to take data over its current replication link, or 0 without a link.
	linkedMs clock.Instant
}

// orphanedLeastMs is how long a primary must lack replicas before one migrates to it. After a failover, its replicas
// need a moment to follow it.
const orphanedLeastMs = 5000

// offset returns the replication offset that this node announces. It is 0 while the node still holds the data of
// another shard.
func (r *role) offset() int64 {
	r.foreign = r.foreign && !(r.enacted() && r.n.now.Following)
	if r.foreign {
		return 0
	}
	return r.n.now.Offset
}

// enacted reports whether the server has been told to follow the primary that the cluster state names for this node.
// Telling it is delayed while the server is busy.
func (r *role) enacted() bool {
	primary := r.n.myself.primary
	return primary != nil && primary.id == r.followedID
}

// refusesCopy reports whether this replica has refused a full sync, to keep data that its primary has lost. The refusal
// counts only if the sync was offered by the process that now answers on the cluster bus: not by an earlier process,
// nor by another node at the same address.
func (r *role) refusesCopy() bool {
	if !r.enacted() || r.foreign {
		return false
	}
	l := r.n.myself.primary.out
	return l != nil && l.answered && r.n.now.CopyRefusedMs >= l.createdMs
}

func (r *role) primaryHeardMs() clock.Instant {
	if r.foreign {
		return 0
	}
	return r.n.now.PrimaryHeardMs
}

// replicate makes this node, which has no slots, a replica of a primary.
func (r *role) replicate(primary *member) {
	n := r.n
	if primary.shard != n.myself.shard {
		r.foreign = true
		n.myself.setOffset(0)
		n.closeSlots()
	}
	n.makeReplica(n.myself, primary)
	n.handover.reset()
	n.handover.bidMs = 0
	n.election.reset()
	n.announce()
}

// observe records in r.linkedMs when the replica begins to receive data from its primary's address.
func (r *role) observe() {
	switch now := r.n.now; {
	case !now.Following && !now.CopyAccepted:
		r.linkedMs = 0
	case r.linkedMs == 0:
		r.linkedMs = now.Ms
	}
}

// displaced handles the discovery that another node answers at m's address. If m is this replica's primary, and the
// replication link came up after m was last heard, the data may be the other node's.
func (r *role) displaced(m *member) {
	if m == r.n.myself.primary && r.linkedMs > m.heardMs {
		r.foreign = true
	}
}

// leaveChain follows the primary's primary if the primary has become a replica.
func (r *role) leaveChain() {
	me := r.n.myself
	if me.primary == nil {
		return
	}
	if top := me.primary.primary; top != nil && top != me && top.primary == nil {
		// Matched by Valkey's test suite: "I'm a sub-replica! Reconfiguring myself as a replica of … from".
		r.n.note(Notice, "I'm a sub-replica! Reconfiguring myself as a replica of %s from %s", top.id, me.primary.id)
		r.replicate(top)
	}
}

// mayLead reports whether the data is complete: no load or script is in progress. Every promotion checks it, since
// interrupting a load would leave the shard with only some of its keys, or none.
func (r *role) mayLead() bool { return !r.n.now.Busy && !r.n.now.Copying }

// takeOver makes this replica the primary of its shard. The caller has already given it a new config epoch.
func (r *role) takeOver() {
	n, old := r.n, r.n.myself.primary
	invariant.Check(r.mayLead(), "cluster: a replica takes over in the middle of a load or a script")
	r.promote()
	n.moveSlots(old, n.myself)
	n.claims.taken = n.Promised()
}

func (r *role) promote() {
	n := r.n
	r.foreign = false
	n.makePrimary(n.myself)
	n.handover.reset()
	n.election.reset()
	n.announce()
}

// secede makes this node the primary and only member of a new shard. If it was a replica, its data is flushed.
func (r *role) secede() {
	n := r.n
	r.flushing = n.myself.is(wire.Replica)
	r.promote()
	n.myself.flags &^= wire.HadReplicas
	n.myself.shard = n.newID()
	n.closeSlots()
}

func (r *role) enact() {
	n, primary := r.n, r.n.myself.primary
	if n.now.Busy || n.myself.is(wire.Primary) && !r.mayLead() {
		return
	}
	switch {
	case n.myself.is(wire.Primary) && r.followedID != "":
		r.following, r.followedID = Follow{}, ""
		n.act(Promote{})
	case primary != nil && primary.IP != "":
		want := Follow{Host: primary.IP, Port: primary.TCPPort}
		if n.settings.ReplicateByTLS {
			want.Port = primary.TLSPort
		}
		if primary.displaced {
			want.Port = 0 // Nothing listens on port 0, so the replica cannot sync another shard's data.
		}
		if want != r.following || primary.id != r.followedID {
			moved := primary.id == r.followedID && !r.foreign
			r.following, r.followedID = want, primary.id
			n.act(Follow{want.Host, want.Port, moved})
		}
	}
	if r.flushing {
		r.flushing = false
		n.act(Flush{})
	}
}

func (m *member) healthyReplicas() (count int) {
	for _, r := range m.replicas {
		if !r.failing() {
			count++
		}
	}
	return count
}

// tick performs replica migration: it moves this replica to a primary that has lost all its replicas, if this shard has
// the most replicas to spare.
func (r *role) tick() {
	n, me := r.n, r.n.myself
	var orphan *member
	most := 0
	for _, m := range n.members {
		healthy := m.healthyReplicas()
		most = max(most, healthy)
		switch orphaned := m.votes() && !m.is(wire.Failed) && m.is(wire.HadReplicas) && healthy == 0; {
		case !orphaned:
			m.orphanedMs = 0
		case m.orphanedMs == 0:
			m.orphanedMs = n.now.Ms
		case orphan == nil && n.now.Ms-m.orphanedMs > orphanedLeastMs:
			orphan = m
		}
	}
	if orphan == nil || me.primary == nil || !n.detector.ok || !n.settings.AllowMigration || n.settings.Pinned {
		return
	}
	siblings := me.primary.healthyReplicas()
	if siblings < most || siblings <= max(n.settings.MigrationBarrier, 1) {
		return
	}
	for _, m := range n.members { // Among the replicas that could migrate, only the one with the smallest ID does.
		if m.id < me.id && m.primary != nil && !m.failing() && m.primary.healthyReplicas() == most {
			return
		}
	}
	// Matched by Valkey's test suite: "Migrating to orphaned primary".
	n.note(Notice, "Migrating to orphaned primary %s of shard %s", orphan, orphan.shard)
	r.replicate(orphan)
}
