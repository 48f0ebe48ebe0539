// Package membership is the leader's policy for who belongs to the group and who votes.
//
// It only proposes. Every proposal is one of raft's configuration changes, which a majority of the old voters and of
// the new ones must agree to. So a wrong guess about who is dead can cost availability, but never agreement.
package membership

import (
	"cmp"
	"math"
	"slices"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"valkey/quorum/core/peers"
	"valkey/quorum/core/roster"
	"valkey/quorum/core/wire"
)

const (
	// succeedAfter is how long a voter must be silent before the learner that has replaced it gets its vote. A new leader
	// waits as long before it judges silence at all: as a follower it heard the others only once a second.
	succeedAfter = time.Second
	// stableAfter is how long a learner that replaces no voter must keep up with the log before it may get a vote without
	// a second learner. It is also how long a member must keep a new address before the roster (member list) records it.
	stableAfter = 10 * time.Second
	// silentVoter is how long a voter may be silent before it can lose its vote. silentEven applies instead if the number
	// of voters is even, since that tolerates no more failures than one voter fewer. A learner is dropped after
	// silentLearner.
	silentEven    = 2 * time.Second
	silentVoter   = 5 * time.Second
	silentLearner = time.Minute
	// votersMin is the fewest voters that may remain after unresponsive voters lose their votes.
	votersMin = 3
)

// Policy is what the operator has set.
type Policy struct {
	// Voters is the number of voters that the configured quorum calls for.
	Voters int
	// Secret is set if every peer has proved that it knows the password.
	Secret bool
	// Forget is how long a member may be silent before it is removed; 0 means no such limit.
	Forget time.Duration
}

// Planner plans the membership changes of one leader, one at a time.
//
// A sentinel that has promised to join the group is admitted as a learner. [Planner.Voters] then says who should vote.
// The difference from the current voters is proposed as one change, through a joint configuration if it affects several
// members.
type Planner struct {
	table  *peers.Table
	policy *Policy
	// since is when this member became leader.
	since time.Duration
	// caughtUp maps each learner that keeps up with the log to the time since which it has.
	caughtUp map[uint64]time.Duration
}

// NewPlanner makes the planner of a leadership that begins now.
func NewPlanner(table *peers.Table, policy *Policy) *Planner {
	return &Planner{table, policy, table.Now, map[uint64]time.Duration{}}
}

// Track records whether the member with the identity raft keeps up, that is, has nearly all of the log.
func (p *Planner) Track(raft uint64, keepsUp bool) {
	if !keepsUp || !p.table.IsActive(raft) || p.table.Self.Roster.Votes(raft) {
		delete(p.caughtUp, raft)
	} else if _, known := p.caughtUp[raft]; !known {
		p.caughtUp[raft] = p.table.Now
	}
}

// Next returns the next change to propose, or nil. The roster must not be in a joint configuration.
func (p *Planner) Next() pb.ConfChangeI {
	t, r := p.table, p.table.Self.Roster
	for _, peer := range t.Live {
		unknown := r.Member(peer.Said.Raft) == nil && r.Departed(peer.Said.Raft) == nil
		if t.InGroup(peer) && !peer.Said.Formed && unknown && !p.HasTwin(peer) && len(r.Members) < wire.MembersMax {
			return roster.Change(pb.ConfChangeAddLearnerNode, peer.Said.Raft, peer.ID, peer.Addr)
		}
	}
	if cc := difference(r.Conf.GetVoters(), p.Voters()); len(cc.Changes) > 0 {
		return cc
	}
	for _, m := range t.Members {
		if !m.Voter && (m.Leaving != roster.Staying || m.Silence >= p.patience(silentLearner)) {
			return roster.Change(pb.ConfChangeRemoveNode, m.Raft, "", "")
		}
		addr, since := m.Addr, t.Now
		if m.Raft == t.Self.Raft {
			addr, since = t.Addr, t.MovedAt
		} else if m.Peer != nil && m.Peer.Status == peers.Present {
			// Take a new address only from a peer that is being heard, never from a Pub/Sub hello alone.
			addr, since = m.Peer.Addr, m.Peer.MovedAt
		}
		if addr != "" && addr != m.Addr && t.Now-since >= stableAfter {
			return roster.Change(pb.ConfChangeUpdateNode, m.Raft, m.ID, addr)
		}
	}
	return nil
}

// HasTwin reports whether another process with a peer's myid is an active member.
func (p *Planner) HasTwin(peer *peers.Peer) bool {
	twin := func(m peers.Member) bool { return m.ID == peer.ID && m.Status == peers.Active }
	return slices.ContainsFunc(p.table.Members, twin)
}

// difference returns the configuration change that turns the voter set have into want. A dropped voter leaves the
// group.
func difference(have, want []uint64) *pb.ConfChangeV2 {
	cc := &pb.ConfChangeV2{}
	add := func(kind pb.ConfChangeType, in, notIn []uint64) {
		for _, raft := range without(in, notIn...) {
			cc.Changes = append(cc.Changes, &pb.ConfChangeSingle{Type: kind.Enum(), NodeId: new(raft)})
		}
	}
	add(pb.ConfChangeAddNode, want, have)
	add(pb.ConfChangeRemoveNode, have, want)
	return cc
}

func without(list []uint64, drop ...uint64) []uint64 {
	return slices.DeleteFunc(slices.Clone(list), func(raft uint64) bool { return slices.Contains(drop, raft) })
}

// Voters computes the wanted set of voters. The first rule that applies decides, so the set differs from the current
// one by one step:
//
//  1. A voter that an operator removed goes, if the active ones remain a majority.
//  2. While all voters are active, learners get votes at once if the group then tolerates one more failure.
//  3. A learner takes the vote of its silent predecessor.
//  4. A stable learner takes the vote of the voter that has been silent longest.
//  5. A single stable learner gets an extra vote while there are fewer voters than Policy.Voters.
//  6. A silent voter goes if the group has votes to spare.
//
// A learner is stable once it has kept up for stableAfter. Rules 2, 4 and 5 apply only if [Planner.permits] the result.
func (p *Planner) Voters() []uint64 {
	t, r := p.table, p.table.Self.Roster
	voters := r.Conf.GetVoters()
	for _, m := range t.Members {
		if rest := without(voters, m.Raft); m.Voter && m.Leaving != roster.Staying && roster.Majority(rest, t.IsActive) {
			return rest
		}
	}

	caughtUp := func(m peers.Member) bool { _, ok := p.caughtUp[m.Raft]; return ok }
	ready := p.learners(func(m peers.Member) bool { return caughtUp(m) && m.Peer != nil && m.Peer.Said.Formed })
	allActive := !slices.ContainsFunc(voters, func(raft uint64) bool { return !t.IsActive(raft) })
	if gain := nextOdd(voters); allActive && len(ready) >= gain && p.permits(voters, ready[:gain]) {
		return slices.Concat(voters, ready[:gain])
	}

	if t.Now-p.since < succeedAfter {
		return voters
	}
	for _, raft := range p.learners(caughtUp) {
		if old := p.predecessor(r.Member(raft)); old.Silence >= succeedAfter {
			return append(without(voters, old.Raft), raft)
		}
	}

	quietest := p.quietest()
	others := without(voters, quietest.Raft)
	stable := p.learners(func(m peers.Member) bool { return caughtUp(m) && t.Now-p.caughtUp[m.Raft] >= stableAfter })
	if len(stable) > 0 {
		if quietest.Silence >= silentVoter && p.permits(others, stable[:1]) {
			return append(others, stable[0])
		}
		alone := len(p.caughtUp) == 1 // Two learners get their votes together, by rule 2.
		if alone && quietest.Silence < succeedAfter && len(voters) < p.policy.Voters && p.permits(voters, stable[:1]) {
			return slices.Concat(voters, stable[:1])
		}
	}

	limit := time.Duration(math.MaxInt64)
	if len(voters)%2 == 0 {
		limit = silentEven
	} else if len(voters) > p.policy.Voters {
		limit = silentVoter
	}
	if len(voters) > votersMin && quietest.Silence >= p.patience(limit) && r.HasQuorum(t.IsActive) {
		return others
	}
	return voters
}

// nextOdd is how many more votes it takes to tolerate one more failure.
func nextOdd(voters []uint64) int { return 1 + len(voters)%2 }

// patience returns the silence timeout limit, lowered to Policy.Forget if that is shorter, but at least
// peers.ActiveFor.
func (p *Planner) patience(limit time.Duration) time.Duration {
	return max(peers.ActiveFor, min(limit, cmp.Or(p.policy.Forget, limit)))
}

// learners lists the learners that satisfy match and are not leaving. Those at trusted addresses come first, because an
// untrusted learner may be refused a vote until enough trusted ones have theirs.
func (p *Planner) learners(match func(peers.Member) bool) []uint64 {
	var trusted, untrusted []uint64
	for _, m := range p.table.Members {
		switch {
		case m.Voter || m.Leaving != roster.Staying || !match(m):
		case p.table.Self.Roster.Trusts(m.Addr):
			trusted = append(trusted, m.Raft)
		default:
			untrusted = append(untrusted, m.Raft)
		}
	}
	return append(trusted, untrusted...)
}

// predecessor returns the voter that learner has replaced: one with the same myid, whose disk was lost, or else the
// only one at the address where the leader reached the learner. It returns the zero Member if there is no such voter.
func (p *Planner) predecessor(learner *roster.Member) peers.Member {
	var sameAddr []peers.Member
	peer := p.table.Get(learner.ID)
	for _, m := range p.table.Members {
		switch {
		case !m.Voter:
		case m.ID == learner.ID:
			return m
		case peer != nil && peer.Reached != "" && peer.Reached == m.Addr:
			sameAddr = append(sameAddr, m)
		}
	}
	if len(sameAddr) != 1 {
		return peers.Member{}
	}
	return sameAddr[0]
}

// quietest is the voter that has been silent longest.
func (p *Planner) quietest() peers.Member {
	voters := slices.DeleteFunc(slices.Clone(p.table.Members), func(m peers.Member) bool { return !m.Voter })
	return slices.MaxFunc(voters, func(a, b peers.Member) int { return cmp.Compare(a.Silence, b.Silence) })
}

// permits reports whether learners may become voters alongside voters. Without a password anyone can join, so members
// at untrusted addresses are never given a majority. A learner at a trusted address is always permitted.
func (p *Planner) permits(voters, learners []uint64) bool {
	r := p.table.Self.Roster
	untrusted := func(raft uint64) bool { return !r.Trusts(r.Member(raft).Addr) }
	takeover := slices.ContainsFunc(learners, untrusted) && roster.Majority(slices.Concat(voters, learners), untrusted)
	return p.policy.Secret || !takeover
}

// Blocked reports whether learners lack votes only because their addresses are untrusted (see [Planner.permits]). It
// works on any member, not just the leader.
func Blocked(table *peers.Table, policy *Policy) bool {
	p := Planner{table: table, policy: policy}
	learners := p.learners(func(m peers.Member) bool { return m.Silence < silentVoter })
	voters := p.table.Self.Roster.Conf.GetVoters()
	gain := nextOdd(voters)
	if quietest := p.quietest(); quietest.Silence >= silentVoter {
		voters, gain = without(voters, quietest.Raft), 1
	}
	return len(learners) >= gain && !p.permits(voters, learners[:gain])
}
