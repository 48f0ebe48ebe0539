package core

import (
	"errors"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"valkey/quorum/core/lifecycle"
	"valkey/quorum/core/membership"
	"valkey/quorum/core/peers"
	"valkey/quorum/core/roster"
	"valkey/quorum/core/wire"
)

// services are the parts of a Node that last across changes of group and Raft identity.
type services struct {
	table     *peers.Table
	transport *peers.Transport
	disk      *diskQueue
	policy    *membership.Policy
	out       *Effects
}

// consensus runs raft under one identity in one group. It is discarded whenever the sentinel's group or Raft identity
// changes.
//
// Raft is etcd's RawNode with asynchronous storage. A message that depends on a write, such as a vote or an
// acknowledgement, waits in the disk queue until that write is durable. Ticks and heartbeats never wait for the disk.
type consensus struct {
	services
	rn       *raft.RawNode
	group    wire.GroupID
	state    replicated
	requests requests
	ballot   ballot

	// last, term and vote are the last log index, the term and the vote, as most recently queued for the disk.
	last, term, vote uint64

	// leader is the current leader's identity, or 0 if unknown.
	leader uint64
	// leaderResigned is set if that leader's last message asked for votes. Raft still names it for a while.
	leaderResigned bool
	// lead is nil unless this member leads.
	lead *leadership
	// reads is the highest count of begun ReadIndex requests that this leader has sent in a heartbeat; see readPosition.
	reads uint64

	// lastLeader is the last leader that this member has known, and its term.
	lastLeader struct{ id, term uint64 }

	// progressAt is the latest of three times: when entries were last applied, when entries began to wait to be applied,
	// and when the leader changed.
	progressAt time.Duration
	// doubtedSince is the time since which every heartbeat has had a commit index beyond the end of this log, or 0 if the
	// last heartbeat did not; see doubt.
	doubtedSince time.Duration
	// campaigns is how many more elections to start without waiting for a timeout, after the leader's connection broke.
	// The next one is due at campaignAt.
	campaigns  int
	campaignAt time.Duration
}

// leadership is what a member keeps for one term as leader.
type leadership struct {
	planner *membership.Planner
	race    diskRace
	// changeAt is the earliest time at which the leader may next propose a membership change. yieldAt is the same for a
	// proposal that this group give way to a rival group.
	changeAt, yieldAt time.Duration
}

// newConsensus resumes raft from the state on disk. It restores the state machine from the snapshot, unless founded is
// set: the snapshot was then just taken from that state machine to create the group. The group's creator or a sole
// voter campaigns at once.
func newConsensus(s services, machine Machine, disk wire.State, founded bool) (c *consensus, err error) {
	meta := disk.Meta
	c = &consensus{services: s, group: meta.Group, term: disk.Hard.GetTerm(), vote: disk.Hard.GetVote(),
		state:    replicated{MemoryStorage: raft.NewMemoryStorage(), machine: machine, out: s.out, self: meta.Raft},
		requests: requests{out: s.out, seq: meta.Boot << roster.BootShift, try: meta.Boot << roster.BootShift}}
	if disk.Snapshot != nil {
		if err := c.state.restore(disk.Snapshot, !founded); err != nil {
			return nil, err
		}
	}
	c.state.store(disk.Whole())
	c.last = c.state.applied + uint64(len(disk.Entries))
	c.rn, err = raft.NewRawNode(&raft.Config{
		ID:                        meta.Raft,
		ElectionTick:              electionTicks,
		HeartbeatTick:             heartbeatTicks,
		Storage:                   &c.state,
		Applied:                   c.state.applied,
		AsyncStorageWrites:        true,
		MaxSizePerMsg:             wire.AppendMax,
		MaxCommittedSizePerReady:  wire.AppendMax * 4,
		MaxUncommittedEntriesSize: uncommittedMax,
		MaxInflightMsgs:           inflightMax,
		CheckQuorum:               true,
		PreVote:                   true,
		ReadOnlyOption:            raft.ReadOnlySafe,
		StepDownOnRemoval:         true,
		Logger:                    eventLogger{s.out, meta.Group},
	})
	if err == nil && (founded || len(disk.Snapshot.GetMetadata().GetConfState().GetVoters()) == 1) {
		err = c.rn.Campaign()
	}
	return c, err
}

// leaderCaughtUp reports whether this member leads and has applied an entry of its own term, and therefore everything
// agreed in earlier terms.
func (c *consensus) leaderCaughtUp() bool { return c.lead != nil && c.state.appliedTerm >= c.term }

// mayRead reports whether it is safe to ask raft for a ReadIndex. Raft itself delays reads until a new leader has
// caught up, except when that leader is the only voter; mayRead covers that case.
func (c *consensus) mayRead() bool {
	return c.lead == nil || c.leaderCaughtUp() || len(c.state.roster.Conf.GetVoters()) > 1 || c.state.roster.Joint()
}

// inContact reports whether this member can get decisions: the leader is active and hears this member, or this member
// leads, a majority is active and its disk is not stuck.
func (c *consensus) inContact() bool {
	if c.lead != nil {
		return c.state.roster.HasQuorum(c.table.IsActive) && c.disk.health(c.table.Now) != DiskStuck
	}
	leads := c.leader != 0 && !c.leaderResigned
	return leads && c.table.IsActive(c.leader) && !c.transport.Unreachable(c.table.NameOf(c.leader))
}

// stalled reports whether entries have waited for diskStuck without any being applied.
func (c *consensus) stalled() bool {
	return c.state.applied < c.last && c.table.Now-c.progressAt > diskStuck
}

// propose queues an entry.
func (c *consensus) propose(token any, at time.Time, kind byte, data []byte) {
	r := &c.requests
	if r.full() {
		c.out.answer(token, nil, ErrNoQuorum)
		return
	}
	r.seq++
	e := roster.Entry{Kind: kind, Raft: c.state.self, Seq: r.seq, At: uint64(at.UnixNano()), Data: data}
	deadline := c.table.Now + requestPatience
	r.proposals = append(r.proposals, &request{token: token, deadline: deadline, seq: r.seq, entry: e.Encode()})
}

// confirm queues a confirmed read (a ReadIndex request).
func (c *consensus) confirm(token any) {
	if r := &c.requests; len(r.reads) < readsMax {
		r.reads = append(r.reads, &request{token: token, deadline: c.table.Now + requestPatience, try: r.try + 1})
	} else {
		c.out.answer(token, nil, ErrNoQuorum)
	}
}

// drain processes raft's output and sends pending requests, until neither has more work or this member has left the
// group.
func (c *consensus) drain() {
	for r := &c.requests; c.state.exit == lifecycle.None; c.handle(c.rn.Ready()) {
		if c.rn.HasReady() {
			continue
		}
		r.end(&r.reads, func(read *request) bool { return read.index != 0 && read.index <= c.state.applied }, nil, nil)
		r.sendProposals(c.rn, c.table.Now, proposalRetry+2*c.disk.took, c.lead != nil)
		if c.mayRead() {
			r.sendReads(c.rn, c.table.Now, c.state.self)
		}
		if !c.rn.HasReady() {
			return
		}
	}
}

func (c *consensus) handle(rd raft.Ready) {
	if rd.SoftState != nil && rd.Lead != c.leader {
		c.follow(rd.Lead)
	}
	for _, answer := range rd.ReadStates {
		c.requests.confirmed(answer)
	}
	for _, m := range rd.Messages {
		switch {
		case c.state.exit != lifecycle.None:
		case m.GetTo() == raft.LocalAppendThread:
			c.persist(m)
		case m.GetTo() == raft.LocalApplyThread:
			c.apply(m)
		default:
			position, _ := readPosition(m)
			if m.GetType() == pb.MsgHeartbeat {
				c.reads = max(c.reads, position)
			}
			c.ballot.sent(c.table.Now, m)
			c.deliver(m)
		}
	}
}

// follow notes a change of leader.
func (c *consensus) follow(leader uint64) {
	c.leader, c.leaderResigned = leader, false
	c.lead = nil
	c.reads = 0
	if leader == raft.None {
		c.out.event(EventNoLeader, c.group, "", "")
		return
	}
	c.lastLeader.id, c.lastLeader.term = leader, c.rn.BasicStatus().GetTerm()
	if leader == c.state.self {
		c.lead = &leadership{planner: membership.NewPlanner(c.table, c.policy)}
	}
	c.campaigns, c.progressAt = 0, c.table.Now
	c.requests.resend()
	c.out.event(EventLeader, c.group, c.table.NameOf(leader), "")
}

// deliver passes m to the local raft if it is addressed to this member, and otherwise sends it to the peer.
func (c *consensus) deliver(m *pb.Message) {
	if m.GetTo() == c.state.self {
		c.ballot.received(m)
		_ = c.rn.Step(m) // Raft drops messages that it does not want; retrying is up to the sender.
		return
	}
	to := c.table.NameOf(m.GetTo())
	if to != "" && to != c.table.Self.MyID && c.transport.Send(to, wire.Message{Group: c.group, Raft: m}) {
		c.rn.ReportSnapshot(m.GetTo(), raft.SnapshotFinish) // If the snapshot is lost, the follower rejects the next append.
	}
}

// persist queues the write that raft requests in m. The responses attached to m are delivered once it is durable.
func (c *consensus) persist(m *pb.Message) {
	b := wire.Batch{Entries: m.GetEntries(), Snapshot: m.GetSnapshot()}
	promises := len(b.Entries) > 0 || b.Snapshot != nil
	if m.Term != nil { // Raft sets Term, Vote and Commit together or not at all.
		b.Hard = &pb.HardState{Term: new(m.GetTerm()), Vote: new(m.GetVote()), Commit: new(m.GetCommit())}
		promises = promises || m.GetTerm() != c.term || m.GetVote() != c.vote
		c.term, c.vote = m.GetTerm(), m.GetVote()
	}
	if c.last == c.state.applied {
		c.progressAt = c.table.Now
	}
	if b.Snapshot != nil {
		if err := c.state.restore(b.Snapshot, true); err != nil {
			// Nothing has been written yet, so a release that can read the snapshot will find the disk unchanged.
			c.state.halt(err)
			return
		}
		c.last = c.state.applied // Raft applies nothing more until the snapshot is durable.
		self := c.state.roster.Member(c.state.self)
		// The snapshot may cover proposals of this member, but their results are not in it.
		c.requests.fail(func(p *request) bool { return p.entry != nil && self != nil && self.Applied.Has(p.seq) })
	}
	if n := len(b.Entries); n > 0 {
		c.last = b.Entries[n-1].GetIndex()
	}
	if promises || b.Hard != nil {
		c.disk.put(write{batch: b, lazy: !promises, then: []func(){func() { c.state.store(b) }}})
	}
	c.disk.afterDurable(func() {
		for _, answer := range m.GetResponses() {
			if c.state.exit == lifecycle.None {
				c.deliver(answer)
			}
		}
	})
}

// apply executes committed entries.
func (c *consensus) apply(m *pb.Message) {
	if c.state.roster == nil {
		c.state.halt(errors.New("the log begins without a snapshot"))
		return
	}
	c.progressAt = c.table.Now
	r := &c.requests
	for _, e := range m.GetEntries() {
		c.state.apply(c.rn, e, func(seq uint64, result any, err error) {
			r.end(&r.proposals, func(p *request) bool { return p.seq == seq }, result, err)
		})
		if c.state.exit != lifecycle.None {
			return
		}
		if c.lead != nil && e.GetType() != pb.EntryNormal {
			c.lead.changeAt = 0
		}
	}
	for _, answer := range m.GetResponses() {
		c.deliver(answer)
	}
	if snap := c.state.compact(); snap != nil {
		c.disk.put(write{batch: wire.Batch{Snapshot: snap}})
	}
}
