package lifecycle

import (
	"cmp"
	"slices"

	"valkey/quorum/core/peers"
	"valkey/quorum/core/roster"
	"valkey/quorum/core/wire"
)

// recovery gets a member out of a group that will never decide again, in the cases where stock Sentinel would carry
// on without an operator.
//
// A group has lost its quorum when the voters that are not [peers.Lost] are no majority. A member that finds this
// announces how much it has applied. The survivor that has applied most forms a new group in the place of the old one,
// as FORCE-NEW-GROUP would, and the others join it.
//
// The old group decides nothing more, because each of its majorities needs a lost vote. Two survivors do not both
// recover: each needs the other's announcement and must be ahead of it, and without a leader neither applies more.
//
// A member that is merely silent may know more, so the others wait for it, but only for [peers.GiveUpAfter]. From then
// on it counts like a lost one, provided that such voters are a minority: they cannot decide without the survivors.
//
// A group of one or two votes tolerates no failure, however many sentinels belong to it. It is dissolved when the vote
// that it needs is silent and most sentinels are present. They then bootstrap again, which takes a majority's pledges.
type recovery struct {
	table *peers.Table

	rank      uint64         // what this member has applied, while it finds the quorum lost; otherwise 0
	recovered wire.GroupID   // the last group that this process has formed by recovery
	replaced  *roster.Roster // the group that was lost then
}

// whileMember looks for a reason to leave or replace the group. Least is how many sentinels a new group would need.
func (r *recovery) whileMember(log Log, least int) Transition {
	if next := r.leftBehind(log); next.Cause != None {
		return next
	}
	self, stalled := r.table.Self, !log.InContact && log.Awake
	conf := self.Roster.Conf
	r.rank = 0
	if stalled && (r.quorumLost(conf.GetVoters()) || r.quorumLost(conf.GetVotersOutgoing())) {
		r.rank = log.Applied
	}
	stillAlone := r.recovered == self.Group && len(conf.GetVoters()) == 1
	switch {
	case r.rank != 0 && r.overtaken(self.Roster), stillAlone && r.overtaken(r.replaced):
		return Transition{Cause: Overtaken}
	case r.rank != 0 && r.firstSurvivor():
		return Transition{Cause: Recover}
	case stalled:
		return r.dissolve(least)
	}
	return Transition{}
}

// leftBehind finds out from announcements that the group has moved on without this member.
func (r *recovery) leftBehind(log Log) Transition {
	t, self := r.table, r.table.Self
	familiar, unfamiliar := false, false
	for _, p := range t.Live {
		a := &p.Said
		replacesOurs := a.Formed && !t.InGroup(p) && slices.Contains(a.Replaces, self.Group)
		switch {
		case replacesOurs && !slices.Contains(self.Roster.Replaces, a.Group):
			return Transition{Superseded, p.ID, a.Group, a.Founder}
		case self.Roster.Has(p.ID) && slices.Contains(a.Retired, self.Group):
			return Transition{Cause: GroupEnded, Peer: p.ID}
		case self.Roster.Is(a.Raft, p.ID):
			familiar = true
		case t.InGroup(p) && a.InContact && !t.Vouches(a):
			unfamiliar = true
		}
	}
	// All the members that this one knows were replaced while it was away, so it believes none that could tell it.
	if unfamiliar && !familiar && !log.Leading && t.Now-t.Started >= peers.RecentFor {
		return Transition{Cause: Estranged}
	}
	return Transition{}
}

// quorumLost reports whether the voters that are neither lost nor given up are no majority. A sentinel that answers at
// an address stands for one vote, however many voters had that address.
func (r *recovery) quorumLost(voters []uint64) bool {
	lost, givenUp := map[string]bool{}, 0
	for _, m := range r.table.Members {
		switch {
		case !slices.Contains(voters, m.Raft):
		case m.Status == peers.Lost:
			lost[m.Addr] = true
		case r.givenUp(m):
			givenUp++
		}
	}
	if slices.Contains(voters, r.table.Self.Raft) {
		delete(lost, r.table.Addr)
	}
	return len(lost) > 0 && len(voters)-len(lost)-givenUp <= len(voters)/2
}

// givenUp reports whether recovery no longer waits for a silent member. No sentinel in reach may hear it, and the
// voters that answer, or in whose place a newcomer does, have to be a majority.
func (r *recovery) givenUp(m peers.Member) bool {
	t := r.table
	hearsIt := func(p *peers.Peer) bool {
		n, _ := p.Said.Neighbor(m.ID)
		return p.Status == peers.Present && n.Heard
	}
	seatTaken := func(raft uint64) bool {
		return slices.ContainsFunc(t.Members, func(v peers.Member) bool {
			return v.Raft == raft && (v.Status == peers.Lost || v.Status >= peers.Present)
		})
	}
	silent := m.Status == peers.Absent && m.Silence >= peers.GiveUpAfter
	return silent && !slices.ContainsFunc(t.Live, hearsIt) && t.Self.Roster.HasQuorum(seatTaken)
}

// overtaken reports whether a sentinel at a member's address belongs to a working other group. That group was formed
// while no survivor was there, or while the survivor stood still before it had given out votes.
func (r *recovery) overtaken(old *roster.Roster) bool {
	return slices.ContainsFunc(r.table.Live, func(p *peers.Peer) bool {
		inItsPlace := func(m *roster.Member) bool { return p.At(m.Addr) }
		return r.table.InRivalGroup(p) && slices.ContainsFunc(old.Members, inItsPlace)
	})
}

// firstSurvivor reports whether recovery falls to this member: every other member is lost, given up or present, and
// all that hold the group's state find the quorum lost too, know this member, and rank behind it.
func (r *recovery) firstSurvivor() bool {
	t := r.table
	here := func(p *peers.Peer) bool { return p != nil && p.Status == peers.Present && t.InGroup(p) }
	unaccounted := func(m peers.Member) bool {
		return m.Raft != t.Self.Raft && m.Status != peers.Lost && !here(m.Peer) && !r.givenUp(m)
	}
	objects := func(p *peers.Peer) bool {
		_, knowsUs := p.Said.Neighbor(t.Self.MyID)
		ahead := cmp.Or(cmp.Compare(p.Said.Applied, r.rank), cmp.Compare(t.Self.Raft, p.Said.Raft)) > 0
		agrees := knowsUs && p.Said.Applied != 0 && !ahead
		return here(p) && p.Said.Formed && !agrees
	}
	return !slices.ContainsFunc(t.Members, unaccounted) && !slices.ContainsFunc(t.Live, objects)
}

// dissolve ends a group of one or two votes whose only silent member is a voter, if a majority of all sentinels is
// present and they are enough for a new group. Sentinels are counted by address.
func (r *recovery) dissolve(least int) Transition {
	t := r.table
	silent := slices.DeleteFunc(slices.Clone(t.Members), func(m peers.Member) bool { return m.Silence < peers.LostAfter })
	if len(t.Self.Roster.Conf.GetVoters()) > 2 || len(silent) != 1 || !silent[0].Voter {
		return Transition{}
	}
	gone := silent[0]
	all, present := map[string]bool{t.Addr: true}, map[string]bool{t.Addr: true}
	for _, c := range t.Links() {
		all[c.Addr] = true
	}
	for _, p := range t.Live {
		// Members of other groups count only once a restart cannot explain the silence.
		counts := t.InGroup(p) || p.Said.Group != 0 && gone.Silence >= peers.RecentFor
		if counts && p.Settled && p.Addr != "" {
			present[p.Addr] = true
		}
	}
	delete(present, gone.Addr) // a newcomer there makes the voter Lost, which is a matter for Recover
	if len(present) > len(all)/2 && len(present) >= least {
		return Transition{Cause: Dissolve, Peer: gone.ID}
	}
	return Transition{}
}
