package core

import (
	"cmp"
	"fmt"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"valkey/quorum/core/lifecycle"
	"valkey/quorum/core/membership"
	"valkey/quorum/core/peers"
	"valkey/quorum/core/wire"
)

// Peer is another sentinel as discovery shows it.
type Peer = peers.Contact

// Expect says how many sentinels it takes to form a group. As an Input it replaces the earlier value.
type Expect lifecycle.Expect

// Config holds the initial settings of a Node.
type Config struct {
	Machine Machine
	Addr    string
	// Expect says how many distinct sentinels form a group; a majority of all that were seen is also needed.
	Expect Expect
	// Static lists the only peers that may belong, by address or id; nil allows all.
	Static []Peer
	// Secret says that every linked peer has proved that it knows a secret.
	Secret bool
	// Forget is how long a member may be silent before it is removed; 0 means no such limit.
	Forget time.Duration
	// Random returns random numbers. Identities and group ids are drawn from it, so it must not repeat in the life of a
	// fleet.
	Random func() uint64
}

// Input is something that happens to a Node.
type Input interface{ happen(n *Node) }

// Node is one sentinel's part in the group. It connects the parts and holds no rules of its own. It is not safe for
// concurrent use.
//
// Every step has the same order: the peers' statuses are updated, the input goes to the part that it concerns, and raft
// processes the result. After a tick or an announcement the lifecycle may make one transition, and a leader may propose
// one change of membership. Take adds this sentinel's announcement if it has changed.
type Node struct {
	services
	machine Machine
	life    *lifecycle.Life
	// log is nil unless the lifecycle's state is Pledged, Joining or Member.
	log *consensus

	// applied is the last log index that the state machine applied while this sentinel was in an earlier group. It is used
	// until this sentinel has the current group's state.
	applied uint64
	// knewLeader is set once this process has known any leader.
	knewLeader bool

	tickAt time.Duration
	// resumedAt is when the process last resumed from a pause, or 0 if it never paused.
	resumedAt time.Duration
	// waitingAt is when EventWaiting was last logged.
	waitingAt time.Duration
}

func (e Expect) happen(n *Node) {
	n.life.SetExpect(lifecycle.Expect(e))
	n.policy.Voters = e.Sentinels
}

// New returns a node for the state on disk. The caller must have incremented Meta.Boot and made that durable.
func New(cfg Config, disk wire.State, now time.Duration) (*Node, error) {
	table := peers.NewTable(cfg.Addr, cfg.Static, now)
	policy := &membership.Policy{Secret: cfg.Secret, Forget: cfg.Forget}
	n := &Node{services: services{table, &peers.Transport{Table: table}, &diskQueue{}, policy, &Effects{}},
		machine: cfg.Machine, life: lifecycle.New(disk, table, cfg.Random), tickAt: now, waitingAt: now}
	if err := n.resume(disk, false); err != nil {
		return nil, err
	}
	cfg.Expect.happen(n)
	n.finishStep()
	return n, nil
}

// Step passes one input to the node. now must come from a monotonic clock.
func (n *Node) Step(now time.Duration, in Input) {
	n.observe(now)
	in.happen(n)
	n.finishStep()
}

// Take returns the effects that have accumulated since the last Take.
func (n *Node) Take() Effects {
	if a := n.Announcement(); !n.life.Is(lifecycle.Switching) && n.transport.Due(a) {
		for _, p := range n.table.Links() {
			n.announce(p.ID, a)
		}
	}
	out := *n.out
	out.Write, out.Sends = n.disk.next(n.table.Now), n.transport.Outbox
	*n.out, n.transport.Outbox = Effects{}, nil
	return out
}

// Announcement returns what this sentinel currently tells its peers about itself.
func (n *Node) Announcement() wire.Announcement { return n.life.Announcement(n.logView()) }

// announce sends an announcement. If the peer belongs to another group, it adds the state machine's claims, from which
// the two groups decide which of them gives way.
func (n *Node) announce(to string, a wire.Announcement) {
	if p := n.table.Get(to); a.Formed && p != nil && p.Said.Formed && !n.table.InGroup(p) {
		a.Claims = n.log.state.claims()
	}
	n.transport.Send(to, wire.Message{Announcement: &a})
}

// observe brings the status of every peer up to date.
func (n *Node) observe(now time.Duration) {
	self := peers.Self{Meta: n.life.Meta}
	if n.log != nil {
		self.Roster, self.Leader = n.log.state.roster, n.log.leader
	}
	n.table.Observe(max(now, n.table.Now), self)
}

// paused reports whether the process has gone without a tick for longer than an election timeout. Messages that it
// reads before the next tick may be stale.
func (n *Node) paused() bool { return n.table.Now-n.tickAt > ElectionTimeout }

func (n *Node) logView() lifecycle.Log {
	view := lifecycle.Log{Applied: n.applied, Awake: n.resumedAt == 0 || n.table.Now-n.resumedAt > peers.PresentFor}
	if n.life.Is(lifecycle.Member) {
		view.Applied = n.log.state.applied
		view.Leading = n.log.lead != nil
		view.InContact = n.log.inContact()
	}
	return view
}

// finishStep lets raft finish its work, and brings the other parts up to date with it.
func (n *Node) finishStep() {
	if n.log != nil {
		n.log.drain()
		n.followLog(n.log)
	}
	n.observe(n.table.Now)
}

// followLog makes the lifecycle transitions that the log has caused, such as admission and removal.
func (n *Node) followLog(log *consensus) {
	n.knewLeader = n.knewLeader || log.leader != 0
	if log.state.roster != nil && !n.life.Is(lifecycle.Member) {
		n.life.Enter(lifecycle.Admit)
		n.out.event(EventJoined, log.group, "", "")
	}
	switch exit := log.state.exit; {
	case exit == lifecycle.Halt:
		n.halt(log.state.fault)
	case exit == lifecycle.Remove && !n.knewLeader:
		// The removal from the group may predate this process. A removed sentinel may rejoin once it has restarted, so
		// rejoin.
		n.transit(lifecycle.Transition{Cause: lifecycle.Evict}, nil)
	case exit != lifecycle.None:
		n.transit(lifecycle.Transition{Cause: exit}, nil)
	}
}

// decide makes the lifecycle transition, or proposes the change of membership, that the peers' statuses call for.
func (n *Node) decide() {
	n.finishStep()
	if n.paused() {
		return
	}
	if next := n.life.Next(n.logView()); next.Cause != lifecycle.None {
		n.transit(next, nil)
	} else if n.log != nil && n.log.leaderCaughtUp() {
		n.log.changeMembers()
		n.log.yield()
	}
}

// transit makes a lifecycle transition that changes which group this sentinel has promised to be in (its pledge). It
// answers the request identified by token once the change is durable.
func (n *Node) transit(t lifecycle.Transition, token any) {
	from := n.life.Meta.Group
	meta, first, ok := n.life.Begin(t, n.logView().Applied)
	if !ok {
		n.out.answer(token, nil, ErrNoQuorum)
		return
	}
	n.leaveLog()
	disk, reason := wire.State{Meta: meta}, lifecycle.Rules[t.Cause].Reason
	if first != nil { // The new group's log begins after the last index that the machine has applied.
		index, term := n.applied+1, uint64(1)
		disk.Hard = &pb.HardState{Term: &term, Vote: new(uint64(0)), Commit: &index}
		disk.Snapshot = &pb.Snapshot{Data: first.Encode(n.machine.Snapshot()),
			Metadata: &pb.SnapshotMetadata{ConfState: first.Conf, Index: &index, Term: &term}}
	}
	if t.Cause == lifecycle.Form {
		reason = fmt.Sprintf("%d voters", len(first.Members))
	}
	n.disk.put(write{batch: disk.Whole(), then: []func(){func() {
		n.life.Commit(meta)
		n.out.event(eventOf(t.Cause), cmp.Or(meta.Group, from), t.Peer, reason)
		n.out.answer(token, nil, nil)
		if err := n.resume(disk, first != nil); err != nil {
			n.halt(err)
		}
	}}})
}

// resume starts raft if this sentinel has promised to join a group, is joining one, or is a member.
func (n *Node) resume(disk wire.State, founded bool) (err error) {
	if n.life.Is(lifecycle.Pledged | lifecycle.Joining | lifecycle.Member) {
		n.log, err = newConsensus(n.services, n.machine, disk, founded)
	}
	n.observe(n.table.Now)
	return err
}

// leaveLog discards the raft instance of this sentinel's current Raft id, and fails its pending requests.
func (n *Node) leaveLog() {
	if log := n.log; log != nil {
		log.requests.fail(func(*request) bool { return true })
		// Setting exit suppresses the responses that still wait for the disk.
		log.state.exit = cmp.Or(log.state.exit, lifecycle.Halt)
		n.applied, n.log = cmp.Or(log.state.applied, n.applied), nil
	}
}

// halt stops this sentinel's participation after an error from which it cannot safely continue.
func (n *Node) halt(err error) {
	n.leaveLog()
	n.life.Enter(lifecycle.Halt)
	n.out.event(EventHalted, n.life.Meta.Group, "", err.Error())
}

// eventOf returns the kind of event with which a transition is logged.
func eventOf(c lifecycle.Cause) EventKind {
	return cmp.Or(map[lifecycle.Cause]EventKind{
		lifecycle.Found: EventPledged, lifecycle.Pledge: EventPledged, lifecycle.Join: EventPledged,
		lifecycle.Form: EventFormed, lifecycle.Recover: EventRefounded, lifecycle.Force: EventForced,
		lifecycle.Yield: EventClosed, lifecycle.GroupEnded: EventClosed, lifecycle.Dissolve: EventDissolved,
		lifecycle.Superseded: EventFenced, lifecycle.Evict: EventRemoved, lifecycle.Remove: EventRemoved,
	}[c], EventReleased)
}
