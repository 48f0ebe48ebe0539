package core

import (
	"cmp"
	"errors"
	"fmt"

	pb "go.etcd.io/raft/v3/raftpb"

	"valkey/quorum/core/lifecycle"
	"valkey/quorum/core/wire"
)

// errOutsider says that a sender may not speak under the identity that it uses.
var errOutsider = errors.New("it does not belong to the group")

// receive takes a peer's raft message or notice. An error says that no sound member sends that; it changes nothing.
func (c *consensus) receive(from string, m wire.Message) error {
	if m.Notice != nil {
		return c.receiveNotice(from, m.Notice)
	}
	if m.Group != c.group || m.Raft.GetTo() != c.state.self {
		return nil // it is for an earlier identity, or for another member that had this address
	}
	if err := c.receiveRaft(from, m.Raft); err != nil {
		return fmt.Errorf("%s: %w", m.Raft.GetType(), err)
	}
	return nil
}

func (c *consensus) receiveRaft(from string, m *pb.Message) error {
	r := c.state.roster
	switch notice := r.Departed(m.GetFrom()); {
	case m.GetType() == pb.MsgTransferLeader && r.Has(from): // raft names the heir as the sender
		if c.lead != nil {
			c.rn.TransferLeader(m.GetFrom())
		}
		return nil
	case isRequest(m) && m.GetTerm() == 0 && r.Has(from) && !r.Is(m.GetFrom(), from):
		return nil // a former leader of an earlier release forwards it; its author sends it again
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
	// Only a leader takes requests. Their authors send them again when they learn of a new one.
	if !isRequest(m) || c.lead != nil && (m.GetType() == pb.MsgProp || c.mayRead()) {
		c.deliver(m)
	}
	return nil
}

// doubt notes a heartbeat that counts on missing entries. A leader never sends acknowledged entries again, so a member
// that gets no other heartbeats has lost its promises. A single forged one is outweighed by the leader's next.
func (c *consensus) doubt() {
	c.doubtedSince = cmp.Or(c.doubtedSince, c.table.Now)
	if c.table.Now-c.doubtedSince >= rolledBackAfter {
		c.state.exit = lifecycle.RolledBack
	}
}

// receiveNotice learns that this member was removed while it was not listening.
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
