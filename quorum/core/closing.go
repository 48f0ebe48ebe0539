package core

import (
	"slices"
	"time"
)

// Two groups may have formed where a part of the sentinels did not see the other from the first second on. When they
// meet, the one whose state allows it gives way by an entry of its own log, after which nothing of it counts: so it
// cannot have decided anything more. Its members are free and join the other one; a member that has not seen the entry
// leaves when one that has says so.

// shown is what this member's machine shows to other groups.
func (n *Node) shown() string {
	y, ok := n.cfg.Machine.(Yielder)
	if !ok {
		return ""
	}
	b := y.Show()
	if len(b) > shownMax {
		return ""
	}
	return string(b)
}

// close proposes, as leader, that the group gives way to another whose members show that they have a leader.
func (n *Node) close() {
	if !n.formed() || !n.leader.self || !n.leader.settled || n.now < n.leader.closeAt {
		return
	}
	for _, p := range n.fresh() {
		c := p.card
		if !c.Formed || c.Group == n.meta.Group || !c.Contact || n.now-p.carded >= closeFresh ||
			slices.Contains(n.roster.fenced, c.Group) {
			continue
		}
		var e encoder
		e.fixed(uint64(c.Group))
		e.b = append(e.b, c.Shown...)
		if n.yields(e.b) {
			n.leader.closeAt = n.now + proposalPatience
			n.propose(closing{}, time.Time{}, entryClose, e.b)
			return
		}
	}
}

// closing is the token of a proposal that nobody waits for.
type closing struct{}

// yields reports whether the group in its present state gives way to the other of an entry.
func (n *Node) yields(data []byte) bool {
	d := decoder{b: data}
	other := GroupID(d.fixed())
	y, ok := n.cfg.Machine.(Yielder)
	return ok && d.err == nil && other != n.meta.Group && y.Yields(d.b, other < n.meta.Group)
}

// closed ends this member's part in a group that is no more.
func (n *Node) closed(why string) {
	n.giveUp(Event{Kind: EventClosed, Group: n.meta.Group, Text: why})
}

// dissolve ends a group of one or two votes that cannot do without its only silent member, where a majority of all
// sentinels is here, and enough for a new group: stock ones would elect a leader. They form a group as at first boot,
// or join one that is here.
func (n *Node) dissolve() {
	if !n.formed() || len(n.conf.GetVoters()) > 2 || n.inContact() || !n.awake() {
		return
	}
	silent := slices.DeleteFunc(n.roster.ids(), func(id uint64) bool { return n.silent(id) < lostAfter })
	if len(silent) != 1 || !n.votes(silent[0]) {
		return
	}
	counts := func(p *peer) bool {
		foreign := p.card.Group != 0 && n.silent(silent[0]) >= peerFresh // a restart is no reason to join another group
		return n.present(p) && n.now-p.raftAt >= lostAfter && (p.card.Group == n.meta.Group || foreign)
	}
	all, here := map[string]bool{n.cfg.Addr: true}, map[string]bool{n.cfg.Addr: true}
	for _, l := range n.Links() {
		all[l.Addr] = true
		if p := n.peers.known[l.ID]; p != nil && counts(p) {
			here[l.Addr] = true
		}
	}
	gone := n.roster.members[silent[0]]
	delete(here, gone.addr) // a newcomer at that address is handled by refound
	if len(here) > len(all)/2 && len(here) >= n.ownNeed().least {
		n.giveUp(Event{Kind: EventDissolved, Group: n.meta.Group, Peer: gone.id})
	}
}
