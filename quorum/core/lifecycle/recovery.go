package lifecycle

import (
	"cmp"
	"slices"

	"valkey/quorum/core/peers"
	"valkey/quorum/core/roster"
	"valkey/quorum/core/wire"
)

// recovery gets a member out of a group that will never decide again, in the cases where stock Sentinel would carry on
// without an operator.
//
// A group has lost its quorum when the voters that are not [peers.Lost] are no majority. A member that detects this
// announces how much of the log it has applied. The survivor that has applied most forms a new group to replace the old
// one, as FORCE-NEW-GROUP would, and the others join it.
//
// The old group decides nothing more, because each of its majorities needs a lost vote. Two survivors cannot both
// recover: each needs the other's announcement and must be ahead of it, and without a leader neither applies more.
//
// A member that is merely silent may know more, so the others wait for it, but only for [peers.GiveUpAfter]. From then
// on it counts as lost, provided that such voters are a minority: they cannot decide without the survivors.
//
// A group of one or two voters tolerates no failure, however many learners it has. It is dissolved when a voter is
// silent and most sentinels are present. They then bootstrap again, which takes a majority's pledges.
type recovery struct {
	table *peers.Table

	// rank is this member's applied index while it finds the quorum lost, and otherwise 0. The survivor with the highest
	// rank forms the replacement group.
	rank uint64
	// recovered is the last group that this process formed by recovery.
	recovered wire.GroupID
	// replaced is the roster of the group that lost its quorum, and that the group in recovered was formed to replace.
	replaced *roster.Roster
}

// whileMember returns the transition, if any, by which a member should leave or replace its group. least is how many
// sentinels a new group would need.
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

// leftBehind returns a transition if the peers' announcements show that the group has moved on without this member.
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
	// The group replaced every member that this sentinel knows while it was away, so no trusted peer is left to tell it.
	if unfamiliar && !familiar && !log.Leading && t.Now-t.Started >= peers.RecentFor {
		return Transition{Cause: Estranged}
	}
	return Transition{}
}

// quorumLost reports whether the voters that remain are no majority, after leaving out those replaced by a newcomer and
// those silent for too long. A sentinel that answers at an address stands for one vote, however many voters had that
// address.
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

// givenUp reports whether recovery no longer waits for the silent member m. That requires that no reachable sentinel
// hears m, and that a majority of the voters either answers or has been replaced by newcomers.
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

// overtaken reports whether a sentinel at the address of a member of old, the group that lost its quorum, belongs to
// another group that has a leader. That other group was formed while no survivor of old was present, or while the
// recovering survivor was stalled and had not yet added any voter.
func (r *recovery) overtaken(old *roster.Roster) bool {
	return slices.ContainsFunc(r.table.Live, func(p *peers.Peer) bool {
		inItsPlace := func(m *roster.Member) bool { return p.At(m.Addr) }
		return r.table.InRivalGroup(p) && slices.ContainsFunc(old.Members, inItsPlace)
	})
}

// firstSurvivor reports whether this member is the one to form the replacement group. Every other member must be
// present, lost, or silent for so long that it counts as lost. Every present one must also find the quorum lost, know
// this member, and rank below it.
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
		// Members of other groups count only once the voter has been silent for longer than a restart would explain.
		counts := t.InGroup(p) || p.Said.Group != 0 && gone.Silence >= peers.RecentFor
		if counts && p.Settled && p.Addr != "" {
			present[p.Addr] = true
		}
	}
	// Ignore a newcomer at the silent voter's address: the voter then counts as Lost, and the Recover transition applies.
	delete(present, gone.Addr)
	if len(present) > len(all)/2 && len(present) >= least {
		return Transition{Cause: Dissolve, Peer: gone.ID}
	}
	return Transition{}
}
