package core

import (
	"hash/fnv"

	"valkey/internal/clock"
	"valkey/protocol/shardlist"
	"valkey/server/cluster/slotmap"
	"valkey/server/cluster/wire"
)

// This file lets the sentinels of a strict cluster repair the roster. Gossip cannot do that when no address in it is
// right, or when two servers have one ID.

// introduce meets each of nodes that is unknown, or is not reached at another address. A link that works stays, since
// the sentinels may reach a server by another route than the nodes do. It ends only if the same ID also calls from the
// listed address; see [admission.admits].
func (s *membership) introduce(nodes []shardlist.Node) {
	for _, node := range nodes {
		at := wire.Address{IP: node.Client.Addr().String(), Port: int(node.Client.Port()), BusPort: int(node.BusPort)}
		_, banned := s.bans[node.ID]
		m := s.n.directory.listedAs(node.ID)
		if m != nil && m.id == node.ID {
			m.listed = at
		}
		hasMoved := m != nil && !m.reached() && !isSameBus(m.wireAddress(), at)
		if m == nil && !banned || hasMoved {
			s.meet(at)
		}
	}
}

func isSameBus(a, b wire.Address) bool { return a.IP == b.IP && a.BusPort == b.BusPort }

// answersWhereListed reports whether m has been heard at the sentinels' address for it a moment ago.
func (m *member) answersWhereListed(nowMs clock.Instant) bool {
	return m.in != nil && isSameBus(m.wireAddress(), m.listed) && nowMs-m.heardMs < justLostMs
}

// listedAs returns the member that the ID of a [shardlist.Node] means, or nil.
func (d *directory) listedAs(id string) *member {
	if slotmap.IsShardID(id) {
		return d.headOf(id)
	}
	return d.n.known(id)
}

// reached reports whether m is this node, or has connected to it and answered it.
func (m *member) reached() bool {
	return m.is(wire.Myself) || m.in != nil && m.out != nil && m.out.answered
}

// renewID gives this node a new ID, and introduces it to all members. The role and the slots in the nodes file stay
// with the old ID; the step that follows takes them from the server again.
func (d *directory) renewID() {
	n, me := d.n, d.n.myself
	old := me.id
	n.rename(me, n.newID())
	d.enter(me, me.shard)
	d.primaryTerm, d.shown = 0, nil
	n.bus.sever(Severed{To: true, From: true})
	for _, m := range n.members {
		m.flags.Set(wire.Meeting, m != me)
	}
	n.promise()
	n.note(Warning, "This node's ID is %s from now on. The sentinels have found another server with the ID %s, as "+
		"after a disk was copied", me.id, old)
}

// Linked reports whether the node id is this one, or has working links with it in both directions.
func (r Report) Linked(id string) bool {
	m := r.n.directory.listedAs(id)
	return m != nil && m.reached()
}

// LinksDigest returns a number that changes whenever the nodes for which Linked is true do.
func (r Report) LinksDigest() uint32 {
	h := fnv.New32a()
	for _, m := range r.n.members {
		if m.reached() {
			h.Write([]byte(m.id))
		}
	}
	return h.Sum32()
}
