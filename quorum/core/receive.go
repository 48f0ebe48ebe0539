package core

import (
	"cmp"
	"errors"
	"fmt"

	pb "go.etcd.io/raft/v3/raftpb"

	"valkey/quorum/core/lifecycle"
	"valkey/quorum/core/wire"
)

// errOutsider says that a sender is not entitled to the Raft identity that its message uses.
var errOutsider = errors.New("it does not belong to the group")

// receive handles a peer's raft message or removal notice. It returns an error, and ignores the message, if no correct
// member could have sent it.
func (c *consensus) receive(from string, m wire.Message) error {
	if m.Notice != nil {
		return c.receiveNotice(from, m.Notice)
	}
	if m.Group != c.group || m.Raft.GetTo() != c.state.self {
		return nil // The message is for an earlier identity, or for another member that had this address.
	}
	if err := c.receiveRaft(from, m.Raft); err != nil {
		return fmt.Errorf("%s: %w", m.Raft.GetType(), err)
	}
	return nil
}

func (c *consensus) receiveRaft(from string, m *pb.Message) error {
	r := c.state.roster
	switch notice := r.Departed(m.GetFrom()); {
	case m.GetType() == pb.MsgTransferLeader && r.Has(from): // In this message, raft puts the new leader in From.
		if c.lead != nil {
			c.rn.TransferLeader(m.GetFrom())
		}
		return nil
	case isRequest(m) && m.GetTerm() == 0 && r.Has(from) && !r.Is(m.GetFrom(), from):
		return nil // Forwarded by an older release's ex-leader. The author will resend it.
	case notice != nil:
		c.transport.Send(from, wire.Message{Notice: notice})
		return nil
	case m.GetType() == pb.MsgTransferLeader, m.GetFrom() == c.state.self, !c.table.Owns(from, m.GetFrom()):
		return errOutsider
	}
	s := screen{group: c.group, self: c.state.self, term: c.term, leader: c.leader, last: c.last, reads: c.reads}
	if err := s.check(m); err != nil {
		if errors.Is(err, errRolledBack) && c.lead == nil {
			c.doubt()
		}
		return err
	}
	if m.GetType() == pb.MsgHeartbeat {
		c.doubtedSince = 0
	}
	c.table.Heard(from, m.GetFrom())
	if m.GetFrom() == c.leader {
		c.leaderResigned = m.GetType() == pb.MsgPreVote
	}
	// Only a leader accepts requests. Their authors resend them when they learn of a new leader.
	if !isRequest(m) || c.lead != nil && (m.GetType() == pb.MsgProp || c.mayRead()) {
		c.deliver(m)
	}
	return nil
}

// doubt handles a heartbeat whose commit index is beyond the end of this log. A leader never resends acknowledged
// entries, so if all heartbeats are like that for rolledBackAfter, this member has lost durable state and must leave. A
// single forged heartbeat is cancelled by the leader's next one.
func (c *consensus) doubt() {
	c.doubtedSince = cmp.Or(c.doubtedSince, c.table.Now)
	if c.table.Now-c.doubtedSince >= rolledBackAfter {
		c.state.exit = lifecycle.RolledBack
	}
}

// receiveNotice handles a notice that this member was removed while it was not listening.
func (c *consensus) receiveNotice(from string, n *wire.Notice) error {
	if n.Group != c.group || n.Raft != c.state.self || n.Term < c.term {
		return nil
	}
	if p := c.table.Get(from); !c.state.roster.Has(from) && (p == nil || !c.table.Owns(from, p.Said.Raft)) {
		return fmt.Errorf("a removal: %w", errOutsider)
	}
	c.state.exit = removal(n.Final)
	return nil
}
