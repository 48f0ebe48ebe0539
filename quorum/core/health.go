package core

import (
	"cmp"
	"slices"
	"time"
)

// silent is how long nothing was heard of a member, by any way. What was before this process started does not count.
func (n *Node) silent(id uint64) time.Duration { return n.now - max(n.heardAt(id), n.began) }

// heardAt is when a member was heard last, by any way; 0 is never.
func (n *Node) heardAt(id uint64) time.Duration {
	if id == n.meta.Raft {
		return n.now
	}
	at := n.heard[id]
	if m := n.roster.members[id]; m != nil {
		if p := n.peers.known[m.id]; p != nil && p.hasCard && p.card.Raft == id {
			at = max(at, p.carded)
		}
	}
	return at
}

// steady reports whether every voter is there, and no vote changes hands. A member that has just woken up reads what
// others said long ago, and cannot tell yet.
func (n *Node) steady() bool {
	return n.awake() && len(n.conf.GetVotersOutgoing()) == 0 &&
		!slices.ContainsFunc(n.conf.GetVoters(), func(id uint64) bool {
			at := n.heardAt(id)
			return at == 0 || n.now-at > relayIdle
		})
}

// awake reports whether this member has run without a break for long enough to know who is there.
func (n *Node) awake() bool { return n.woke == 0 || n.now-n.woke > relayIdle }

// Awaits reports whether a peer may have a snapshot for this member: it is of the group that this one is pledged to or
// belongs to, by its card.
func (n *Node) Awaits(from string) bool {
	p := n.peers.known[from]
	return n.active() && p != nil && p.card.Group == n.meta.Group
}

// majority reports whether this member heard from a majority of the voters just now, itself included.
func (n *Node) majority() bool { return hasQuorum(n.conf, n.heardNow) }

// inContact reports whether the leader was heard just now, and hears this member; as leader, whether a majority was
// heard.
func (n *Node) inContact() bool {
	if n.leader.self {
		return n.majority() && n.writes.health(n.now) != DiskStuck
	}
	return n.leader.raft != 0 && n.heardNow(n.leader.raft) && !n.unheard(n.leader.raft)
}

// unheard reports whether a member's cards say again and again that it does not hear this one, and there is no way by a
// third. Behind a firewall that lets connections through in one direction a follower hears a leader, and learns of
// nothing that is agreed, as that waits for its answers.
func (n *Node) unheard(by uint64) bool {
	p := n.peers.known[n.nameOf(by)]
	if p == nil || p.deaf == 0 || n.now-p.deaf < 3*cardEvery/2 {
		return false
	}
	return !slices.ContainsFunc(n.relays(p.id), func(id string) bool {
		relay, told := p.card.knows(id)
		return n.peers.known[id].deaf == 0 && (!told || relay.Heard)
	})
}

// Group is the one that this member belongs to or has pledged itself to, 0 for none.
func (n *Node) Group() GroupID { return n.meta.Group }

// Status gives what this member knows at a moment.
func (n *Node) Status(now time.Duration) Status {
	n.now = max(n.now, now)
	s := Status{Group: n.meta.Group, Need: n.need().least, Known: n.peers.count(false) + 1, Removed: n.out,
		Halted: n.halted, Applied: n.log.applied, Disk: n.writes.health(n.now)}
	if !n.active() {
		return s
	}
	b := n.rn.BasicStatus()
	s.Term, s.Commit = b.GetTerm(), b.GetCommit()
	s.Formed, s.Pledged = n.roster != nil, n.roster == nil
	if !s.Formed {
		return s
	}
	s.Voters, s.Learners = len(n.conf.GetVoters()), len(n.conf.GetLearners())
	s.Changing, s.Steady = len(n.conf.GetVotersOutgoing()) > 0, n.steady()
	s.Voter = slices.Contains(n.conf.GetVoters(), n.meta.Raft)
	s.Needed = s.Voter && s.Voters <= 2
	s.Leading, s.Leader, s.Foreign = n.leader.self, n.nameOf(n.leader.raft), n.ownForeign()
	s.Secret, s.Successor = n.cfg.Secret, len(n.roster.fenced) > 0 && s.Voters > 1
	s.Unwelcome = !s.Secret && s.Learners > 0 && n.unwelcome()
	s.InContact, s.Refounded = n.inContact(), n.refounded == n.meta.Group
	return s
}

// Members lists the group as this member knows it.
func (n *Node) Members(now time.Duration) []Member {
	n.now = max(n.now, now)
	if !n.formed() {
		return nil
	}
	status := n.rn.Status()
	out := make([]Member, 0, len(n.roster.members))
	for _, id := range n.roster.ids() {
		m := n.roster.members[id]
		out = append(out, Member{ID: m.id, Raft: id, Addr: m.addr, Voter: n.votes(id), Leading: id == n.leader.raft,
			Leaving: m.leaving != stays, Match: status.Progress[id].Match, Silent: n.silent(id)})
	}
	slices.SortFunc(out, func(a, b Member) int { return cmp.Or(cmp.Compare(a.ID, b.ID), cmp.Compare(a.Raft, b.Raft)) })
	return out
}
