package core

import (
	"errors"
	"fmt"
	"math"

	pb "go.etcd.io/raft/v3/raftpb"
)

// receive takes a message from a peer that came on a connection of its own.
func (n *Node) receive(from string, m Message) {
	if m.relay != nil {
		n.relayed(from, m.relay)
	} else {
		n.take(from, m)
	}
	if p := n.peers.known[from]; p != nil {
		p.direct = n.now
	}
}

// take takes a message of a peer. Whatever is wrong with it, it changes nothing.
func (n *Node) take(from string, m Message) {
	switch {
	case m.Card != nil:
		n.takeCard(from, m.Card)
	case m.Raft != nil:
		n.receiveRaft(from, m)
	case m.notice != nil:
		n.noticed(from, m.notice)
	}
}

func (n *Node) refuse(from, format string, args ...any) {
	n.event(Event{Kind: EventRefused, Peer: from, Group: n.meta.Group, Text: fmt.Sprintf(format, args...)})
}

func (n *Node) receiveRaft(from string, m Message) {
	r := m.Raft
	if !n.active() || m.Group != n.meta.Group || r.GetTo() != n.meta.Raft {
		return // for an identity of another time, or of another member at this address
	}
	if r.GetType() == pb.MsgTransferLeader {
		n.handOver(from, r.GetFrom())
		return
	}
	request := r.GetType() == pb.MsgProp || r.GetType() == pb.MsgReadIndex
	if m := n.member(r.GetFrom()); request && r.GetTerm() == 0 && n.IsMember(from) && (m == nil || m.id != from) {
		return // forwarded by a former leader; its author sends it again to the new one
	}
	if !drawn(r.GetFrom()) || r.GetFrom() == n.meta.Raft {
		n.refuse(from, "%s: from the identity %x", r.GetType(), r.GetFrom())
		return
	}
	if final, found := n.roster.departed(r.GetFrom()); found && n.member(r.GetFrom()) == nil {
		n.notify(from, notice{n.meta.Group, r.GetFrom(), final, math.MaxUint64})
		return
	}
	if !n.speaks(from, r.GetFrom()) {
		n.refuse(from, "%s: it does not belong to the group", r.GetType())
		return
	}
	s := screen{group: n.meta.Group, self: n.meta.Raft, term: n.rn.BasicStatus().GetTerm(), leader: n.leader.raft,
		last: n.log.last, reads: n.leader.reads}
	if err := s.check(r); err != nil {
		n.refuse(from, "%s: %v", r.GetType(), err)
		if errors.Is(err, errPutBack) {
			n.putBack()
		}
		return
	}
	if r.GetType() == pb.MsgHeartbeat {
		n.leader.doubted = 0
	}
	if _, known := n.heard[r.GetFrom()]; known || len(n.heard) < 2*membersMax {
		n.heard[r.GetFrom()] = n.now
	}
	n.peers.name(r.GetFrom(), from)
	if request && !n.leader.self || r.GetType() == pb.MsgReadIndex && n.lone() {
		return // its author sends it again
	}
	n.leader.ballot.answered(r)
	_ = n.rn.Step(r) // what raft does not want, it drops: a retry is the sender's
}

// putBack notes such a heartbeat. A leader never sends acknowledged entries again, so a member that gets no other
// heartbeats has lost its promises, and joins under a new identity. A forged one does not end a leader's sound ones.
func (n *Node) putBack() {
	switch l := &n.leader; {
	case l.self:
	case l.doubted == 0:
		l.doubted = n.now
	case n.now-l.doubted >= replaceAfter:
		n.release("its log lacks entries that it had acknowledged")
	}
}

// handOver takes a member's request that a voter is to lead. Raft names the voter as its sender, whoever asks. Only a
// leader takes one: in a follower raft would panic, as it forwards no peer's request.
func (n *Node) handOver(from string, to uint64) {
	if !n.IsMember(from) {
		n.refuse(from, "%s: it does not belong to the group", pb.MsgTransferLeader)
		return
	}
	if n.leader.self {
		n.rn.TransferLeader(to)
	}
}

// speaks reports whether an identity in the group is a peer's. One that joined after the last change that this member
// has applied is in the cards of those whom it knows. To one that is only pledged those speak that show by their cards
// that they have formed the group, and the one that drew it.
func (n *Node) speaks(from string, raft uint64) bool {
	if !drawn(raft) {
		return false // cards name those without an identity who are only heard
	}
	if m := n.member(raft); m != nil {
		return m.id == from
	}
	for _, p := range n.fresh() {
		if p.card.Group != n.meta.Group || !p.card.Formed && p.id != n.meta.Proposer {
			continue
		}
		if p.id == from && p.card.Raft == raft && !n.formed() {
			return true
		}
		a, known := p.card.knows(from)
		if m := n.member(p.card.Raft); known && a.Raft == raft && (!n.formed() || m != nil && m.id == p.id) {
			return true
		}
	}
	return false
}

// sendRaft gives a message of raft to the peer behind its addressee.
func (n *Node) sendRaft(m *pb.Message) {
	if to := n.nameOf(m.GetTo()); to != "" && to != n.meta.MyID {
		n.send(to, Message{Group: n.meta.Group, Raft: m})
	}
}

// notify tells a peer that an identity of its is gone.
func (n *Node) notify(to string, c notice) {
	n.send(to, Message{notice: &c})
}

// noticed learns that this member has been removed while it did not listen.
func (n *Node) noticed(from string, c *notice) {
	if !n.active() || c.group != n.meta.Group || c.raft != n.meta.Raft || c.term < n.rn.BasicStatus().GetTerm() {
		return
	}
	if p := n.peers.known[from]; !n.IsMember(from) && (p == nil || !n.speaks(from, p.card.Raft)) {
		n.refuse(from, "a removal: it does not belong to the group")
		return
	}
	n.removed(c.final)
}
