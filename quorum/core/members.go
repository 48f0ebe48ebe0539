package core

import (
	"maps"
	"slices"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
)

// manage is the leader's care for who belongs: one change at a time, the next when the last is applied.
func (n *Node) manage() {
	l := &n.leader
	if !n.formed() || !l.self || !l.settled || len(n.conf.GetVotersOutgoing()) > 0 {
		return
	}
	n.watchLearners()
	if l.changing && n.now-l.changingAt < ElectionTimeout {
		return
	}
	for _, step := range []func() (pb.ConfChangeI, bool){
		n.removeLeaving, n.admit, n.strengthen, n.promote, n.shrink, n.forget, n.move,
	} {
		cc, wanted := step()
		if !wanted {
			continue
		}
		if cc != nil && n.rn.ProposeConfChange(cc) == nil {
			l.changing, l.changingAt = true, n.now
		}
		return
	}
}

// ids gives the members' identities in order.
func (r *roster) ids() []uint64 { return slices.Sorted(maps.Keys(r.members)) }

func (n *Node) votes(id uint64) bool { return slices.Contains(n.conf.GetVoters(), id) }

func change(kind pb.ConfChangeType, id uint64) *pb.ConfChangeSingle {
	return &pb.ConfChangeSingle{Type: kind.Enum(), NodeId: new(id)}
}

// one is a change of one member; context says who it is.
func one(kind pb.ConfChangeType, id uint64, name, addr string) *pb.ConfChange {
	var e encoder
	e.string(name)
	e.string(addr)
	return &pb.ConfChange{Type: kind.Enum(), NodeId: new(id), Context: e.b}
}

// removeLeaving removes whom an operator wants gone. A leader that is to go hands over first.
func (n *Node) removeLeaving() (pb.ConfChangeI, bool) {
	for _, id := range n.roster.ids() {
		if n.roster.members[id].leaving == stays || !n.bears(id) {
			continue
		}
		if id == n.meta.Raft {
			if next := n.heir(); next != 0 && n.roster.members[next].leaving == stays {
				n.rn.TransferLeader(next)
				n.leader.changing, n.leader.changingAt = true, n.now
				return nil, true
			}
		}
		return one(pb.ConfChangeRemoveNode, id, "", ""), true
	}
	return nil, false
}

// bears reports whether those that were heard just now are a majority of the votes that remain without a member's. If
// they are not, its removal waits: the group would have no leader any more.
func (n *Node) bears(without uint64) bool {
	heard, votes := 0, 0
	for _, id := range n.conf.GetVoters() {
		if id == without {
			continue
		}
		if votes++; n.heardNow(id) {
			heard++
		}
	}
	return heard > votes/2
}

// admit makes learners of those that have pledged themselves to the group.
func (n *Node) admit() (pb.ConfChangeI, bool) {
	for _, p := range n.fresh() {
		c := p.card
		if c.Group != n.meta.Group || c.Raft == 0 || n.roster.members[c.Raft] != nil {
			continue
		}
		_, gone := n.roster.departed(c.Raft)
		if gone || c.Formed || n.twin(p.id) || len(n.roster.members) >= membersMax {
			continue
		}
		return one(pb.ConfChangeAddLearnerNode, c.Raft, p.id, p.addr), true
	}
	return nil, false
}

// watchLearners notes since when each learner keeps up.
func (n *Node) watchLearners() {
	last, _ := n.mem.LastIndex()
	n.rn.WithProgress(func(id uint64, kind raft.ProgressType, pr tracker.Progress) {
		if kind != raft.ProgressTypeLearner || pr.Match+learnLag < last || !n.heardNow(id) {
			delete(n.leader.level, id)
		} else if _, ok := n.leader.level[id]; !ok {
			n.leader.level[id] = n.now
		}
	})
}

// strengthen gives votes at once where the group bears one more loss with them: one to an even number, two to an odd
// one. Should they go again, it bears no less than stock, which counts them from their first hello.
func (n *Node) strengthen() (pb.ConfChangeI, bool) {
	voters := n.conf.GetVoters()
	if slices.ContainsFunc(voters, func(id uint64) bool { return !n.heardNow(id) }) {
		return nil, false // a learner may be needed in its place
	}
	ready := slices.DeleteFunc(n.learners(), func(id uint64) bool {
		_, level := n.leader.level[id]
		p := n.peers.known[n.roster.members[id].id]
		return !level || p == nil || p.card.Raft != id || !p.card.Formed
	})
	want := 1 + len(voters)%2
	if len(ready) < want || !n.welcome(0, ready[:want]...) {
		return nil, false
	}
	return n.give(0, ready[:want]...), true
}

// learners gives the members that stay and have no vote. Strangers come last: they may have to wait for the others.
func (n *Node) learners() []uint64 {
	var known, strangers []uint64
	for _, id := range n.roster.ids() {
		switch {
		case n.votes(id) || n.roster.members[id].leaving != stays:
		case n.strange(id):
			strangers = append(strangers, id)
		default:
			known = append(known, id)
		}
	}
	return append(known, strangers...)
}

// promote gives a vote in the place of one that nobody casts any more, in the same step, or one more where the quorum
// asks for it.
func (n *Node) promote() (pb.ConfChangeI, bool) {
	if n.now-n.leader.since < replaceAfter {
		return nil, false // not every live member has been heard yet
	}
	var ready []uint64
	for _, id := range n.learners() {
		since, level := n.leader.level[id]
		if !level {
			continue
		}
		if old := n.predecessor(id); old != 0 {
			return n.give(old, id), true
		}
		if n.now-since >= learnStable {
			ready = append(ready, id)
		}
	}
	if len(ready) == 0 {
		return nil, false
	}
	if old := n.quietest(silentVoter); old != 0 {
		return n.give(old, ready[0]), n.welcome(old, ready[0])
	}
	if n.quietest(replaceAfter) != 0 || len(n.leader.level) > 1 || len(n.conf.GetVoters()) >= n.cfg.Expect.Sentinels {
		return nil, false // where there are two they come together
	}
	return n.give(0, ready[0]), n.welcome(0, ready[0])
}

// give is the change by which learners get votes, and one loses its own.
func (n *Node) give(old uint64, learners ...uint64) *pb.ConfChangeV2 {
	v2 := &pb.ConfChangeV2{}
	for _, id := range learners {
		v2.Changes = append(v2.Changes, change(pb.ConfChangeAddNode, id))
	}
	if old != 0 {
		v2.Changes = append(v2.Changes, change(pb.ConfChangeRemoveNode, old))
	}
	return v2
}

// predecessor is the silent member in whose place a learner is: of the same myid, as its disk was lost, or at the same
// address, where the leader itself reached the learner; 0 is none.
func (n *Node) predecessor(id uint64) (found uint64) {
	m := n.roster.members[id]
	p := n.peers.known[m.id]
	for _, old := range n.roster.ids() {
		o := n.roster.members[old]
		if old != id && o.id == m.id && n.silent(old) >= replaceAfter {
			return old
		}
		if old == id || !n.votes(old) || p == nil || p.greeted == "" || o.addr != p.greeted {
			continue
		}
		if found != 0 {
			return 0 // several at one address: it says nothing
		}
		found = old
	}
	if found != 0 && n.silent(found) < replaceAfter {
		return 0
	}
	return found
}

// quietest is the voter that has been silent longest, if it has been for that long; 0 is none.
func (n *Node) quietest(least time.Duration) (found uint64) {
	for _, id := range n.conf.GetVoters() {
		if d := n.silent(id); d >= least {
			found, least = id, d
		}
	}
	return found
}

// welcome reports whether learners may have votes. Where no secret is asked for anybody can join; those that come from
// addresses where no voter was are never given a majority. The others are always welcome.
func (n *Node) welcome(old uint64, learners ...uint64) bool {
	if n.cfg.Secret || !slices.ContainsFunc(learners, n.strange) {
		return true
	}
	strangers, voters := 0, 0
	for _, id := range slices.Concat(n.conf.GetVoters(), learners) {
		if m := n.roster.members[id]; m != nil && id != old {
			voters++
			if n.strange(id) {
				strangers++
			}
		}
	}
	return 2*strangers <= voters
}

// unwelcome reports whether learners go without votes only because they are strangers.
func (n *Node) unwelcome() bool {
	learners := slices.DeleteFunc(n.learners(), func(id uint64) bool { return n.silent(id) >= silentVoter })
	old, want := n.quietest(silentVoter), 1
	if old == 0 {
		want += len(n.conf.GetVoters()) % 2
	}
	return len(learners) >= want && !n.welcome(old, learners[:want]...)
}

// strange tells whether no founder was ever at a member's address, and no operator has vouched for it.
func (n *Node) strange(id uint64) bool {
	return !slices.Contains(n.roster.places, n.roster.members[id].addr)
}

// shrink takes votes that nobody casts, where one less bears as much and where there are more than the quorum asks for,
// and ends the membership of learners that are gone.
func (n *Node) shrink() (pb.ConfChangeI, bool) {
	for _, id := range n.roster.ids() {
		if !n.votes(id) && n.silent(id) >= silentLearner {
			return one(pb.ConfChangeRemoveNode, id, "", ""), true
		}
	}
	voters := len(n.conf.GetVoters())
	if !n.majority() || n.now-n.leader.since < replaceAfter {
		return nil, false
	}
	old := uint64(0)
	switch {
	case voters > votersMin && voters%2 == 0:
		old = n.quietest(silentEven)
	case voters > max(votersMin, n.cfg.Expect.Sentinels):
		old = n.quietest(silentVoter)
	}
	return one(pb.ConfChangeRemoveNode, old, "", ""), old != 0
}

// forget removes one that has been silent for long. Voters stay as long as it would leave fewer than three, or a
// majority of them does not answer.
func (n *Node) forget() (pb.ConfChangeI, bool) {
	if n.cfg.Forget <= 0 {
		return nil, false
	}
	for _, id := range n.roster.ids() {
		if n.silent(id) < n.cfg.Forget || n.heardNow(id) {
			continue
		}
		if n.votes(id) && (len(n.conf.GetVoters()) <= votersMin || !n.majority()) {
			continue
		}
		return one(pb.ConfChangeRemoveNode, id, "", ""), true
	}
	return nil, false
}

// move notes a member's new address, once it has kept it for a while.
func (n *Node) move() (pb.ConfChangeI, bool) {
	for _, id := range n.roster.ids() {
		m := n.roster.members[id]
		addr, since := n.cfg.Addr, n.peers.movedAt
		if id != n.meta.Raft {
			p := n.peers.known[m.id]
			if p == nil || p.card.Raft != id || !n.present(p) { // hellos alone move no member
				continue
			}
			addr, since = p.addr, p.movedAt
		}
		if addr != "" && addr != m.addr && n.now-since >= learnStable {
			return one(pb.ConfChangeUpdateNode, id, m.id, addr), true
		}
	}
	return nil, false
}
