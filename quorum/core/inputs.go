package core

import (
	"fmt"
	"slices"
	"time"

	"go.etcd.io/raft/v3"

	"valkey/quorum/core/lifecycle"
	"valkey/quorum/core/peers"
	"valkey/quorum/core/roster"
	"valkey/quorum/core/wire"
)

// Tick says that about TickEvery has passed.
type Tick struct{}

func (Tick) happen(n *Node) {
	now, paused := n.table.Now, n.paused()
	n.tickAt, n.disk.ticked = now, true
	if paused {
		n.resumedAt = now
	}
	if n.log != nil {
		n.log.tick(paused)
	}
	n.table.Sweep()
	n.decide()
	if n.life.Waiting() && now-n.waitingAt >= waitingEvery {
		peer, reason := n.life.WaitingFor()
		n.waitingAt = now
		n.out.event(EventWaiting, n.life.Meta.Group, peer, reason)
	}
}

// Written says that the last Write is durable.
type Written struct{}

func (Written) happen(n *Node) { n.disk.written(n.table.Now, n.paused() || n.resumedAt > n.disk.since) }

// Received is a message from a peer, whose myid the link has established.
type Received struct {
	From    string
	Message wire.Message
}

func (in Received) happen(n *Node) {
	n.transport.Receive(in.From, in.Message, func(from string, m wire.Message) {
		var err error
		if m.Announcement != nil {
			err = n.takeAnnouncement(from, m.Announcement)
		} else if n.log != nil {
			err = n.log.receive(from, m)
		}
		if err != nil {
			n.out.event(EventRefused, n.life.Meta.Group, from, err.Error())
		}
	})
}

func (n *Node) takeAnnouncement(from string, a *wire.Announcement) error {
	if a.ID != from {
		return nil
	}
	if self := n.life.Meta; !a.Valid() || a.Group != 0 && a.Group == self.Group && a.Raft == self.Raft {
		return fmt.Errorf("an announcement with the identity %x in group %s", a.Raft, a.Group)
	}
	if p := n.table.Announced(a); p != nil {
		n.decide()
		if n.log != nil && n.log.leaderCaughtUp() {
			n.log.answerOutsider(p)
		}
	}
	return nil
}

// Saw reports peers that discovery shows.
type Saw struct{ Peers []Peer }

func (in Saw) happen(n *Node) {
	for _, p := range in.Peers {
		n.table.Discover(p)
	}
}

// Forgot names peers that an operator has made discovery forget. They no longer count toward the size of a new group.
type Forgot struct{ IDs []string }

func (in Forgot) happen(n *Node) {
	for _, id := range in.IDs {
		n.table.Forget(id)
	}
}

// Moved says that this member is reached at another address from now on.
type Moved struct{ Addr string }

func (in Moved) happen(n *Node) {
	if n.table.Addr != in.Addr {
		n.table.Addr, n.table.MovedAt = in.Addr, n.table.Now
	}
}

// Secret says whether, from now on, every connected peer has authenticated with a shared secret.
type Secret bool

func (in Secret) happen(n *Node) { n.policy.Secret = bool(in) }

// LinkUp says that a peer has answered at an address, and that messages reach it.
type LinkUp struct{ ID, Addr string }

func (in LinkUp) happen(n *Node) {
	n.table.Reach(in.ID, in.Addr)
	if !n.life.Is(lifecycle.Switching) {
		n.announce(in.ID, n.Announcement())
	}
}

// LinkDown says that a peer closed its connection to this member: its process may have ended.
type LinkDown struct{ ID string }

func (in LinkDown) happen(n *Node) {
	if n.log != nil {
		n.log.linkDown(in.ID)
	}
}

// Hurry says that a decision is urgent, so a silent leader is replaced without waiting for an election timeout. The
// caller repeats it, because the other members may become ready to vote only later.
type Hurry struct{}

func (Hurry) happen(n *Node) {
	if n.life.Is(lifecycle.Member) && !n.paused() {
		n.log.hurry()
	}
}

// Unreachable says that a message to a peer was lost.
type Unreachable struct{ ID string }

func (in Unreachable) happen(n *Node) {
	for _, m := range n.identitiesOf(in.ID) {
		n.log.rn.ReportUnreachable(m.Raft)
	}
}

// SnapshotSent reports whether a snapshot reached the peer with the myid ID.
type SnapshotSent struct {
	ID string
	OK bool
}

func (in SnapshotSent) happen(n *Node) {
	status := raft.SnapshotFailure
	if in.OK {
		status = raft.SnapshotFinish
	}
	for _, m := range n.identitiesOf(in.ID) {
		n.log.rn.ReportSnapshot(m.Raft, status)
	}
}

func (n *Node) identitiesOf(id string) []peers.Member {
	return slices.DeleteFunc(slices.Clone(n.table.Members), func(m peers.Member) bool { return m.ID != id })
}

// serves reports whether this node is a member, and so can take a request. If not, it answers token with ErrNoQuorum.
func (n *Node) serves(token any) bool {
	if !n.life.Is(lifecycle.Member) {
		n.out.answer(token, nil, ErrNoQuorum)
	}
	return n.life.Is(lifecycle.Member)
}

// Propose asks for Data to be agreed on and applied. It is answered with the machine's result.
type Propose struct {
	Token any
	At    time.Time
	Data  []byte
}

func (in Propose) happen(n *Node) { n.propose(in.Token, in.At, roster.KindData, in.Data) }

func (n *Node) propose(token any, at time.Time, kind byte, data []byte) {
	if len(data) > wire.EntryMax {
		n.out.answer(token, nil, ErrTooLarge)
	} else if n.serves(token) {
		n.log.propose(token, at, kind, data)
	}
}

// Remove asks for the member with the myid ID to be removed. It is answered when that is agreed.
type Remove struct {
	Token any
	At    time.Time
	ID    string
}

func (in Remove) happen(n *Node) { n.propose(in.Token, in.At, roster.KindRemove, []byte(in.ID)) }

// Prune asks for the removal of the members that this member has not heard lately; they may rejoin. The addresses of
// the other members are trusted from then on. It is answered when that is agreed.
type Prune struct {
	Token any
	At    time.Time
}

func (in Prune) happen(n *Node) {
	n.table.DropSilent(pruneAfter)
	if !n.serves(in.Token) {
		return
	}
	var silent wire.Codec
	allTrusted := true
	for _, m := range n.table.Members {
		allTrusted = allTrusted && n.table.Self.Roster.Trusts(m.Addr)
		if m.Silence >= pruneAfter {
			silent.Fixed(&m.Raft)
		}
	}
	if len(silent.Buf) == 0 && allTrusted {
		n.out.answer(in.Token, nil, nil)
	} else {
		n.log.propose(in.Token, in.At, roster.KindPrune, silent.Buf)
	}
}

// Confirm is a read barrier: it is answered once everything that was agreed before it has been applied here.
type Confirm struct{ Token any }

func (in Confirm) happen(n *Node) {
	if n.serves(in.Token) {
		n.log.confirm(in.Token)
	}
}

// Cancel aborts the Propose, Remove, Prune or Confirm with the same Token, which is answered with an error at once.
type Cancel struct{ Token any }

func (in Cancel) happen(n *Node) {
	if n.log != nil {
		n.log.requests.fail(func(r *request) bool { return r.token == in.Token })
	}
}

// Transfer asks for leadership to pass to the voter with the myid ID. It is answered when the request is on its way.
type Transfer struct {
	Token any
	ID    string
}

func (in Transfer) happen(n *Node) {
	heir := slices.IndexFunc(n.table.Members, func(m peers.Member) bool { return m.Voter && m.ID == in.ID })
	switch {
	case !n.life.Is(lifecycle.Member) || n.log.leader == 0:
		n.out.answer(in.Token, nil, ErrNoQuorum)
	case heir < 0:
		n.out.answer(in.Token, nil, ErrNoMember)
	default:
		n.log.rn.TransferLeader(n.table.Members[heir].Raft)
		n.out.answer(in.Token, nil, nil)
	}
}

// Force replaces this sentinel's group with a new one that has only this sentinel, starting from the entries that it
// has applied.
type Force struct{ Token any }

func (in Force) happen(n *Node) { n.transit(lifecycle.Transition{Cause: lifecycle.Force}, in.Token) }
