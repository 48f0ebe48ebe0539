package core

import (
	"cmp"
	"slices"
)

// A group that has lost half of its votes with their disks never has a leader again. Where others answer at the
// addresses of those voters, the survivors can tell, and the one that knows most does what an operator would: it makes
// a new group in the place of the old one. DESIGN.md says why no second one does.

// refound says on the card whether the group is stranded, and makes the new one where that falls to this member.
func (n *Node) refound() {
	var rank uint64
	if n.formed() && n.stranded() {
		rank = n.log.applied
	}
	if rank != n.peers.stranded {
		n.peers.stranded, n.peers.dirty = rank, true
	}
	alone := n.formed() && n.refounded == n.meta.Group && len(n.conf.GetVoters()) == 1
	if rank != 0 && n.overtaken(n.roster) || alone && n.overtaken(n.replaced) {
		n.release("its group can have no majority any more, and those in the place of the voters have made another")
		return
	}
	if rank == 0 || !n.foremost() {
		return
	}
	old := n.roster
	n.replace(func() {
		n.refounded, n.replaced = n.meta.Group, old
		n.event(Event{Kind: EventRefounded, Group: n.meta.Group,
			Text: "sentinels with empty folders answer in the place of half of the voters or more"})
	})
}

// stranded reports whether so many votes are lost that the others are no majority. While votes change hands that holds
// for the old ones as for the new ones. A member that has just woken up cannot tell.
func (n *Node) stranded() bool {
	short := func(voters []uint64) bool {
		lost := map[string]bool{} // one who answers stands for one vote, however many share an address
		for _, id := range voters {
			if n.lost(id) {
				lost[n.roster.members[id].addr] = true
			}
		}
		if slices.Contains(voters, n.meta.Raft) {
			delete(lost, n.cfg.Addr)
		}
		return len(voters) > 0 && len(voters)-len(lost) <= len(voters)/2
	}
	return !n.inContact() && n.awake() && (short(n.conf.GetVoters()) || short(n.conf.GetVotersOutgoing()))
}

// lost reports whether a member is silent and another is at its address: this one itself, or one that answered when
// this one dialled there, and that has been pledged to the group for long enough to be let in by any leader, or
// belongs to another.
func (n *Node) lost(id uint64) bool {
	m := n.member(id)
	if m == nil || n.silent(id) < lostAfter {
		return false
	}
	if m.addr == n.cfg.Addr {
		return true
	}
	for _, p := range n.peers.known { // in any order
		if p.at(m.addr) && p.card.Raft != id && (n.here(p) || n.elsewhere(p)) && n.now-p.raftAt >= lostAfter {
			return true
		}
	}
	return false
}

// present reports whether a peer has shown its card just now.
func (n *Node) present(p *peer) bool { return p.fresh(n.now) && n.now-p.carded < relayIdle }

// here reports whether a peer is present, and belongs to this member's group or is pledged to it.
func (n *Node) here(p *peer) bool { return n.present(p) && p.card.Group == n.meta.Group }

// elsewhere reports whether a peer is present, and belongs to another group, which has a leader.
func (n *Node) elsewhere(p *peer) bool {
	return n.present(p) && p.card.Contact && p.card.Group != n.meta.Group &&
		!slices.Contains(n.roster.fenced, p.card.Group)
}

// at reports whether a peer has an address, and answered there when this member dialled.
func (p *peer) at(addr string) bool { return p.addr == addr && p.greeted == addr }

// overtaken reports whether one in the place of a member of a roster belongs to another group. It was made while no
// survivor was there, or while the one that had made a new group stood still before it gave any vote.
func (n *Node) overtaken(r *roster) bool {
	return slices.ContainsFunc(n.fresh(), func(p *peer) bool {
		return n.elsewhere(p) && slices.ContainsFunc(r.ids(), func(id uint64) bool {
			return p.at(r.members[id].addr)
		})
	})
}

// foremost reports whether this member is the one to make the new group. Every other member is lost or here. All that
// hold the group's state find it stranded too, know of this one, and have applied less.
func (n *Node) foremost() bool {
	for id, m := range n.roster.members { // in any order
		p := n.peers.known[m.id]
		if id != n.meta.Raft && !n.lost(id) && (p == nil || !n.here(p) || p.card.Raft != id) {
			return false
		}
	}
	for _, p := range n.peers.known { // in any order
		c := &p.card
		if !n.here(p) || !c.Formed {
			continue
		}
		_, known := c.knows(n.meta.MyID)
		behind := cmp.Or(cmp.Compare(n.log.applied, c.Applied), cmp.Compare(c.Raft, n.meta.Raft)) < 0
		if !known || c.Applied == 0 || behind {
			return false
		}
	}
	return true
}
