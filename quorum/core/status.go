package core

import (
	"cmp"
	"slices"
	"time"

	"valkey/quorum/core/lifecycle"
	"valkey/quorum/core/membership"
	"valkey/quorum/core/peers"
	"valkey/quorum/core/roster"
)

// Status is what a member knows of its group now.
type Status struct {
	Group GroupID
	// Pledged is set while this sentinel is bound to Group but does not have the group's state yet.
	Pledged bool
	// Formed is set once this sentinel is a member, and has the group's state.
	Formed bool
	// Removed is set if an operator has removed this sentinel. It rejoins when its process restarts.
	Removed bool
	// Halted is set if the log holds data that this version cannot read, so this sentinel takes no part.
	Halted bool
	// Need is how many sentinels must pledge (bind themselves) to a new group for it to form.
	Need int
	// Known counts the sentinels seen that could be members, including this one.
	Known int
	// Disk says how well the disks keep up.
	Disk Disk

	Term, Commit, Applied uint64

	// Leader and all later fields are set only if Formed is.
	Leader           string // the leader's myid, "" if unknown
	Voters, Learners int
	// Leading is set if this member is the leader.
	Leading bool
	// InContact is set if this member has lately heard the leader (or, as leader, a majority), and its disk is not stuck.
	InContact bool
	// Behind is set if this member's disk keeps it from applying what the group agrees.
	Behind bool
	// Voter is set if this member has a vote.
	Voter bool
	// Needed is set if the group has no majority without this member.
	Needed bool
	// Changing is set during a joint configuration, when decisions need a majority of the old voters too.
	Changing bool
	// Steady is set if all voters are present and the configuration is not changing, so that it is safe to replace one.
	Steady bool
	// Secret is set if every connected peer has proved that it knows a password.
	Secret bool
	// Unwelcome is set if learners are denied votes because untrusted addresses would then have a majority.
	Unwelcome bool
	// Successor is set if Group has replaced another group, and has more than one voter.
	Successor bool
	// Refounded is set if this process formed Group to replace a group that had lost its quorum.
	Refounded bool
	// Foreign is another formed group that this member sees, or 0 if there is none.
	Foreign GroupID
}

// Member describes one member of the group.
type Member struct {
	// ID is the member's myid.
	ID string
	// Raft is the member's identity, its Raft node id. It is random, and never reused.
	Raft uint64
	// Addr is the member's address as the group has agreed it.
	Addr string
	// Voter is false for a learner, which follows the log but has no vote.
	Voter bool
	// Leading is set for the leader.
	Leading bool
	// Leaving is set while the member's agreed removal is under way.
	Leaving bool
	// Match is the last log index that the member is known to have. Only the leader knows it; elsewhere it is 0.
	Match uint64
	// Silent is the time since the member was last heard here. It is 0 for the local member.
	Silent time.Duration
	// Unheard has the myids of the members that this one last said it hears only through a relay, or not at all.
	Unheard []string
}

// Status returns this member's view of its group at the time now.
func (n *Node) Status(now time.Duration) Status {
	n.observe(now)
	life, log := n.life, n.logView()
	s := Status{Group: life.Meta.Group, Need: life.Need().Least, Known: n.table.Known(), Disk: n.disk.health(n.table.Now),
		Pledged: life.Is(lifecycle.Founding | lifecycle.Pledged | lifecycle.Joining), Formed: life.Is(lifecycle.Member),
		Removed: life.Target == lifecycle.Removed, Halted: life.Is(lifecycle.Halted)}
	if !s.Formed {
		return s
	}
	r := n.table.Self.Roster
	s.Term = n.log.term
	s.Commit = n.log.rn.BasicStatus().GetCommit()
	s.Applied = log.Applied
	s.Leader = n.table.NameOf(n.log.leader)
	s.Leading = log.Leading
	s.InContact = log.InContact && s.Disk != DiskStuck // Heartbeats need no disk, but without one no decision is applied.
	s.Behind = s.Disk == DiskStuck || s.Applied < s.Commit && n.table.Now-n.log.progressAt > diskSlow
	s.Voters = len(r.Conf.GetVoters())
	s.Learners = len(r.Conf.GetLearners())
	s.Voter = r.Votes(life.Meta.Raft)
	s.Needed, s.Changing = s.Voter && s.Voters <= 2, r.Joint()
	away := func(m peers.Member) bool { return m.Voter && m.Status < peers.Present }
	s.Steady = log.Awake && !s.Changing && !slices.ContainsFunc(n.table.Members, away)
	s.Secret, s.Unwelcome = n.policy.Secret, s.Learners > 0 && membership.Blocked(n.table, n.policy)
	s.Successor = len(r.Replaces) > 0 && s.Voters > 1
	s.Refounded = life.Recovered()
	s.Foreign = n.table.Foreign()
	if s.Disk == DiskOK && (s.InContact || s.Steady) && n.log.stalled() {
		s.Disk = DiskOthersStuck
	}
	return s
}

// Members lists the group's members as this member knows them, sorted by myid.
func (n *Node) Members(now time.Duration) (out []Member) {
	n.observe(now)
	if !n.life.Is(lifecycle.Member) {
		return nil
	}
	progress := n.log.rn.Status().Progress
	for _, m := range n.table.Members {
		out = append(out, Member{ID: m.ID, Raft: m.Raft, Addr: m.Addr, Voter: m.Voter, Leading: m.Raft == n.log.leader,
			Leaving: m.Leaving != roster.Staying, Match: progress[m.Raft].Match, Silent: m.Silence,
			Unheard: n.table.Unheard(m)})
	}
	slices.SortStableFunc(out, func(a, b Member) int { return cmp.Compare(a.ID, b.ID) })
	return out
}

// Group returns the group that this sentinel belongs to or has pledged to join, or 0 if there is none.
func (n *Node) Group() GroupID { return n.life.Meta.Group }

// IsMember reports whether a peer belongs to this member's group.
func (n *Node) IsMember(id string) bool { return n.table.Self.Roster.Has(id) }

// Links lists the peers that this member wants a link to.
func (n *Node) Links() []Peer { return n.table.Links() }

// Awaits reports whether to accept a snapshot from the peer from, which it does if the peer announces the same group.
func (n *Node) Awaits(from string) bool {
	p := n.table.Get(from)
	return n.log != nil && p != nil && n.table.InGroup(p)
}
