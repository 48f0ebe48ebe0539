package core

import (
	"slices"

	"go.etcd.io/raft/v3"
)

// Two sentinels that do not hear each other may both hear a third: only the leader's line is cut, or nobody but one is
// met by all. So every message to a peer that this member does not hear, or that does not hear this member, is also
// sent through those that hear it. They pass it on at once and keep nothing. A card says only
// what its owner has on its disk and does not take back lightly.

// hears reports whether a peer speaks to this member on a connection of its own.
func (n *Node) hears(p *peer) bool {
	patience := relayIdle
	if n.member(p.card.Raft) != nil && (n.leader.self || n.leader.raft == p.card.Raft) { // heartbeats are frequent
		patience = relayAfter
	}
	return p.direct != 0 && n.now-p.direct < patience
}

// cutOff reports whether messages to a peer should also go through others.
func (n *Node) cutOff(id string) bool {
	p := n.peers.known[id]
	if p == nil || !n.hears(p) {
		return true
	}
	me, known := p.card.knows(n.meta.MyID)
	return known && !me.Heard
}

// relays gives the sentinels through which a peer can be reached: best those that it says it hears.
func (n *Node) relays(to string) (out []string) {
	var second []string
	target := n.peers.known[to]
	for _, p := range n.fresh() {
		a, known := p.card.knows(to)
		if p.id == to || !n.related(p) || !n.hears(p) || !known || !a.Heard {
			continue
		}
		if target != nil && target.fresh(n.now) {
			if back, told := target.card.knows(p.id); told && !back.Heard {
				second = append(second, p.id)
				continue
			}
		}
		out = append(out, p.id)
	}
	out = append(out, second...)
	return out[:min(len(out), relaysMax)]
}

// related reports whether a peer has to do with the same group: it belongs to it, or there is none yet.
func (n *Node) related(p *peer) bool {
	return p.card.Group == n.meta.Group || !p.card.Formed && !n.formed()
}

// send gives a message to a peer, and to those who can pass it on where that is needed.
func (n *Node) send(to string, m Message) {
	if n.cutOff(to) && len(m.Raft.GetSnapshot().GetData()) <= relaySnapshotMax {
		ways := n.relays(to)
		for _, by := range ways {
			n.effects.Sends = append(n.effects.Sends, Send{To: by, Message: Message{relay: &relay{n.meta.MyID, to, m}}})
		}
		if len(ways) > 0 && m.IsSnapshot() { // nobody reports how it went: a follower without it says so
			n.rn.ReportSnapshot(m.Raft.GetTo(), raft.SnapshotFinish)
			return
		}
	}
	n.effects.Sends = append(n.effects.Sends, Send{To: to, Message: m})
}

// relayed takes a message that came through another sentinel, or passes it on.
func (n *Node) relayed(by string, r *relay) {
	p, to := n.peers.known[by], n.peers.known[r.to]
	switch {
	case p == nil || !p.fresh(n.now) || !n.related(p) || r.from == n.meta.MyID:
	case r.to == n.meta.MyID && r.from != by:
		m := n.member(p.card.Raft)
		belongs := !n.formed() || m != nil && m.id == by || n.remembered(&p.card) // it may bring the news that it joined
		if belongs && n.only(r.from, by) {
			n.take(r.from, r.message)
		}
	case r.from == by && to != nil && to.fresh(n.now) && n.related(to):
		n.effects.Sends = append(n.effects.Sends, Send{To: r.to, Message: Message{relay: r}})
	}
}

// only reports whether messages of a peer count that come by a third sentinel: one way counts at a time, and none while
// the peer is heard itself. Each append is answered, and an answer may bring the next append, so that doubles of both
// would double again with each round, without end.
func (n *Node) only(from, by string) bool {
	p := n.peers.known[from]
	switch {
	case p == nil:
		return true
	case p.direct != 0 && n.now-p.direct < relayAfter, p.way != by && p.wayAt != 0 && n.now-p.wayAt < relayAfter:
		return false
	}
	p.way, p.wayAt = by, n.now
	return true
}

// acquaintances is what this member's card says of others.
func (n *Node) acquaintances() (out []Acquaintance) {
	if n.formed() {
		for _, raft := range n.roster.ids() {
			m := n.roster.members[raft]
			p := n.peers.known[m.id]
			if raft != n.meta.Raft && len(out) < membersMax {
				out = append(out, Acquaintance{ID: m.id, Addr: m.addr, Raft: raft, Heard: p != nil && n.hears(p)})
			}
		}
	}
	for _, p := range n.fresh() {
		if n.related(p) && n.hears(p) && len(out) < membersMax &&
			!slices.ContainsFunc(out, func(a Acquaintance) bool { return a.ID == p.id }) {
			out = append(out, Acquaintance{ID: p.id, Addr: p.addr, Heard: true})
		}
	}
	return out
}

// acquaint meets those whom a peer of the same group, or one that has none as this member has none, hears.
func (n *Node) acquaint(p *peer) {
	if !n.related(p) {
		return
	}
	for _, a := range p.card.Peers {
		if a.Heard && n.peers.known[a.ID] == nil {
			n.peers.in(n, a.ID, a.Addr)
		}
	}
}
