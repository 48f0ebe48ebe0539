package core

import (
	"errors"
	"fmt"
	"math"
	"slices"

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
	if err := n.sound(r); err != nil {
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
	if r.GetType() == pb.MsgReadIndex && n.lone() {
		return // as in ask: it is asked again
	}
	_ = n.rn.Step(r) // what raft does not want, it drops: a retry is the sender's
}

// errPutBack says that the leader counts on entries that this member has acknowledged and does not have.
var errPutBack = errors.New("has its folder been restored from a copy?")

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

// sound keeps from raft what it would take for a broken promise of its own. Members are trusted to follow the protocol;
// a disk that was put back, or bytes that went wrong, are not.
func (n *Node) sound(m *pb.Message) error {
	if forwarded := m.GetType() == pb.MsgProp || m.GetType() == pb.MsgReadIndex; forwarded != (m.GetTerm() == 0) {
		return fmt.Errorf("term %d", m.GetTerm()) // raft takes one without for its own, and forwards none with a term
	}
	term := n.rn.BasicStatus().GetTerm()
	if m.GetTerm() > min(term+termStep, termMax) {
		return fmt.Errorf("term %d, and the group is at %d", m.GetTerm(), term)
	}
	if err := n.soundRole(m, term); err != nil {
		return err
	}
	switch m.GetType() {
	case pb.MsgVote, pb.MsgVoteResp, pb.MsgPreVote, pb.MsgPreVoteResp, pb.MsgReadIndexResp, pb.MsgTimeoutNow:
	case pb.MsgAppResp, pb.MsgHeartbeatResp:
		if last := n.last(); m.GetTerm() == term && n.leader.self &&
			(m.GetIndex() > last && !m.GetReject() || m.GetRejectHint() > termMax) {
			return fmt.Errorf("it has entries up to %d, and this log ends at %d", m.GetIndex(), last)
		}
	case pb.MsgProp:
		for _, e := range m.GetEntries() {
			if !plain(e) {
				return fmt.Errorf("a proposal of type %s and %d bytes", e.GetType(), len(e.GetData()))
			}
		}
		if len(m.GetEntries()) == 0 {
			return errShort
		}
	case pb.MsgReadIndex:
		if len(m.GetEntries()) != 1 {
			return errShort
		}
	case pb.MsgHeartbeat:
		last, _ := n.mem.LastIndex()
		if m.GetCommit() > max(last, n.rn.BasicStatus().GetCommit()) && !n.unstable(m.GetCommit()) {
			return fmt.Errorf("entries up to %d are agreed, and this log ends at %d: %w", m.GetCommit(), last, errPutBack)
		}
	case pb.MsgApp:
		return n.soundEntries(m)
	case pb.MsgSnap:
		meta := m.GetSnapshot().GetMetadata()
		if meta.GetIndex() == 0 || meta.GetTerm() == 0 || meta.GetTerm() > m.GetTerm() {
			return errShort
		}
		r, _, err := decodeRoster(m.GetSnapshot().GetData())
		if err != nil {
			return err
		}
		cs := meta.GetConfState()
		now := slices.Sorted(slices.Values(slices.Concat(cs.GetVoters(), cs.GetLearners())))
		if len(cs.GetVoters()) == 0 || len(slices.Compact(slices.Clone(now))) < len(now) {
			return fmt.Errorf("a snapshot with the members %v", cs)
		}
		in := slices.Concat(now, cs.GetVotersOutgoing())
		if slices.ContainsFunc(in, func(id uint64) bool { return !drawn(id) }) {
			return fmt.Errorf("a snapshot with the members %v", cs)
		}
		if r.group != n.meta.Group || !slices.Contains(in, n.meta.Raft) {
			return fmt.Errorf("a snapshot of group %s without this member", r.group)
		}
	default:
		return errors.New("not a message for another member")
	}
	return nil
}

// soundRole refuses, of the present term, what only a leader says where another leads, and what only a leader is told.
func (n *Node) soundRole(m *pb.Message, term uint64) error {
	switch m.GetType() {
	case pb.MsgApp, pb.MsgSnap, pb.MsgHeartbeat, pb.MsgTimeoutNow, pb.MsgReadIndexResp:
		if l := n.leader.raft; m.GetTerm() == term && l != 0 && l != m.GetFrom() {
			return fmt.Errorf("%s leads in term %d", n.nameOf(l), term)
		}
	case pb.MsgProp, pb.MsgReadIndex:
		if n.formed() && n.member(m.GetFrom()) == nil {
			return errors.New("it is no member yet")
		}
	default:
	}
	return nil
}

// last is where this log ends, as raft knows it.
func (n *Node) last() uint64 {
	last, _ := n.mem.LastIndex()
	for _, list := range [][]pending{n.writes.flying, n.writes.waiting} {
		for _, p := range list {
			if k := len(p.batch.Entries); k > 0 && p.rn == n.rn {
				last = max(last, p.batch.Entries[k-1].GetIndex())
			}
		}
	}
	return last
}

// plain reports whether an entry may be proposed by a follower.
func plain(e *pb.Entry) bool {
	return e.GetType() == pb.EntryNormal && len(e.GetData()) > 0 && len(e.GetData()) <= EntryMax+64
}

// unstable reports whether an index may be in raft's memory though it is not durable yet.
func (n *Node) unstable(index uint64) bool {
	for _, list := range [][]pending{n.writes.flying, n.writes.waiting} {
		for _, p := range list {
			if k := len(p.batch.Entries); k > 0 && p.batch.Entries[k-1].GetIndex() >= index {
				return true
			}
			if p.batch.Snapshot.GetMetadata().GetIndex() >= index {
				return true
			}
		}
	}
	return false
}

// soundEntries checks that entries follow each other, and do not contradict what is agreed.
func (n *Node) soundEntries(m *pb.Message) error {
	index, term, status := m.GetIndex(), m.GetLogTerm(), n.rn.BasicStatus()
	if m.GetTerm() < status.GetTerm() {
		return nil // of a leader that was replaced: raft takes nothing from it, and tells it so
	}
	commit := status.GetCommit()
	for _, e := range m.GetEntries() {
		index++
		if e.GetIndex() != index || e.GetTerm() < term || e.GetTerm() > m.GetTerm() {
			return fmt.Errorf("entry %d of term %d is out of order", e.GetIndex(), e.GetTerm())
		}
		term = e.GetTerm()
		if index > commit {
			continue
		}
		if have, err := n.mem.Term(index); err == nil && have != term && index <= n.log.applied {
			return fmt.Errorf("entry %d is agreed with term %d and came with term %d", index, have, term)
		}
	}
	return nil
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
