package core

import (
	"cmp"
	"slices"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"valkey/quorum/core/peers"
	"valkey/quorum/core/roster"
	"valkey/quorum/core/wire"
)

// tick advances raft's clock, except while the outcome of an election depends on a disk. paused means that the process
// did not run for longer than an election timeout.
func (c *consensus) tick(paused bool) {
	now := c.table.Now
	replaceable := c.lead != nil && len(c.state.roster.Conf.GetVoters()) > 1
	switch {
	case replaceable && paused:
		c.stepDown("did not run for longer than an election")
	case replaceable && c.outpaced(diskSlow):
		c.yieldToFaster()
	case c.rn.BasicStatus().RaftState == raft.StateCandidate && c.ballot.open(now, c.state.roster):
		for _, m := range c.ballot.due(now) {
			c.deliver(m)
		}
	case c.lead == nil && c.disk.age(now) > diskSlow:
		// A follower with a stalled disk must not campaign: it could not even store its own vote.
	default:
		c.rn.Tick()
		c.campaign()
	}
	c.requests.fail(func(r *request) bool { return now >= r.deadline+4*c.disk.took })
}

// outpaced reports whether this leader's disk is stuck, or takes longer than patience while the other members store
// entries much sooner.
func (c *consensus) outpaced(patience time.Duration) bool {
	durable, _ := c.state.LastIndex()
	lost, age := c.lead.race.lost(c.table.Now, c.last, durable, c.rn.BasicStatus().GetCommit()), c.disk.age(c.table.Now)
	return age > diskStuck || lost && age > patience
}

// yieldToFaster ends the leadership of a member whose disk is outpaced. Raft tells the heir to campaign only once it
// has every entry, and stepping down would cancel that. So an heir that lacks some gets one tick.
func (c *consensus) yieldToFaster() {
	if !c.isHandingOver() && c.handOver() {
		if status := c.rn.Status(); status.Progress[status.LeadTransferee].Match < c.last {
			return
		}
	}
	c.stepDown("the disk takes longer than an election")
}

func (c *consensus) isHandingOver() bool { return c.rn.BasicStatus().LeadTransferee != raft.None }

// handOver transfers leadership to the active voter with the longest log, and reports whether there is such a voter.
func (c *consensus) handOver() bool {
	var heir, match uint64
	c.rn.WithProgress(func(id uint64, _ raft.ProgressType, p tracker.Progress) {
		staying := c.state.roster.Votes(id) && c.state.roster.Member(id).Leaving == roster.Staying
		if id != c.state.self && staying && c.table.IsActive(id) && p.Match > match {
			heir, match = id, p.Match
		}
	})
	if heir != 0 {
		c.rn.TransferLeader(heir)
	}
	return heir != 0
}

// stepDown ends this member's leadership at once. Raft has no call for that, so it runs two quorum checks in a row: the
// second finds that no follower was heard since the first.
func (c *consensus) stepDown(why string) {
	c.out.event(EventStepDown, c.group, "", why)
	for range 2 {
		_ = c.rn.Step(&pb.Message{Type: pb.MsgCheckQuorum.Enum(), From: new(raft.LocalAppendThread)})
	}
}

// linkDown speeds up the election when the leader's connection breaks, which most likely means that its process has
// ended. Every follower forgets the leader, so that it will grant its vote, and the lowest remaining voter campaigns at
// once. If the leader is alive, PreVote protects it, and its next heartbeat restores order.
func (c *consensus) linkDown(id string) {
	if c.lead != nil || !c.state.roster.Is(c.leader, id) || c.rn.ForgetLeader() != nil {
		return
	}
	if c.succeeds(c.leader) {
		c.campaigns, c.campaignAt = 3, c.table.Now // Campaign three times, since the other followers may notice later.
		c.campaign()
	}
}

// succeeds reports whether this member has the lowest identity among the voters other than leader.
func (c *consensus) succeeds(leader uint64) bool {
	first := slices.IndexFunc(c.table.Members, func(m peers.Member) bool { return m.Voter && m.Raft != leader })
	return first >= 0 && c.table.Members[first].Raft == c.state.self
}

// hurry starts an election early, as linkDown does, if the leader has been silent for hurryAfter. It does nothing once
// another term has begun, or while this member's disk is slow, since it would then disturb an election that is under
// way. A leader has less patience with its own disk instead, since it applies no entry before that has it.
func (c *consensus) hurry() {
	if c.lead != nil && c.outpaced(diskSlowInHurry) && !c.isHandingOver() {
		c.handOver()
	}
	last := c.lastLeader
	silent := func(m peers.Member) bool { return m.Raft == last.id && m.Silence >= hurryAfter }
	undisturbed := c.rn.BasicStatus().GetTerm() == last.term && c.disk.age(c.table.Now) <= diskSlow
	if !undisturbed || !slices.ContainsFunc(c.table.Members, silent) || c.rn.ForgetLeader() != nil {
		return
	}
	if c.succeeds(last.id) {
		_ = c.rn.Campaign() // Raft ignores the campaign of a member that may not lead.
	}
}

func (c *consensus) campaign() {
	if c.campaigns == 0 || c.table.Now < c.campaignAt {
		return
	}
	c.campaigns, c.campaignAt = c.campaigns-1, c.table.Now+2*TickEvery
	if c.rn.BasicStatus().Lead == raft.None {
		_ = c.rn.Campaign() // Raft ignores the campaign of a member that may not lead.
	}
}

// changeMembers proposes the next planned change of the Raft membership, once the last one is applied or has timed out.
// A leader that is to be removed transfers its leadership first.
func (c *consensus) changeMembers() {
	if c.state.roster.Joint() {
		return
	}
	durable, _ := c.state.LastIndex()
	c.rn.WithProgress(func(id uint64, _ raft.ProgressType, p tracker.Progress) {
		c.lead.planner.Track(id, p.Match+learnerLag >= durable)
	})
	if c.table.Now < c.lead.changeAt {
		return
	}
	cc := c.lead.planner.Next()
	if cc == nil {
		return
	}
	removesSelf := slices.ContainsFunc(cc.AsV2().GetChanges(), func(s *pb.ConfChangeSingle) bool {
		return s.GetType() == pb.ConfChangeRemoveNode && s.GetNodeId() == c.state.self
	})
	if removesSelf && c.handOver() || c.rn.ProposeConfChange(cc) == nil {
		c.lead.changeAt = c.table.Now + ElectionTimeout
	}
}

// yield proposes that this group dissolve in favour of a rival group, if the state machine decides so from the list of
// primaries that the rival claims. Two groups can form if their sentinels did not see each other at first. A group
// dissolves by an entry in its own log, so it cannot decide anything afterwards.
func (c *consensus) yield() {
	for _, p := range c.table.Live {
		if !c.table.InRivalGroup(p) || c.table.Now < c.lead.yieldAt {
			continue
		}
		var data wire.Codec
		data.Group(&p.Said.Group)
		data.Buf = append(data.Buf, p.Said.Claims...)
		if c.state.yields(data.Buf) {
			c.lead.yieldAt = c.table.Now + requestPatience
			c.propose(nil, time.Time{}, roster.KindYield, data.Buf)
		}
	}
}

// answerOutsider handles a peer that claims to belong to this group, but whose Raft identity is not among the members.
// If that identity has left the group, or the peer believes that it is a member, the peer is told to start over. If the
// peer shares its myid with an active member, that is logged.
func (c *consensus) answerOutsider(p *peers.Peer) {
	notice := c.state.roster.Departed(p.Said.Raft)
	switch {
	case !c.table.InGroup(p) || c.state.roster.Member(p.Said.Raft) != nil:
	case notice != nil || p.Said.Formed:
		notice = cmp.Or(notice, &wire.Notice{Group: c.group, Raft: p.Said.Raft, Term: c.term})
		c.transport.Send(p.ID, wire.Message{Notice: notice})
	case p.Settled && c.lead.planner.HasTwin(p):
		c.out.event(EventDuplicate, c.group, p.ID, p.Addr)
	}
}
