package rollcall

import (
	"slices"
	"strconv"

	"valkey/sentinel/monitor/env"
	"valkey/sentinel/warning"
)

// Decision is what a failure asks of the sentinels.
type Decision uint8

// The values of Decision.
const (
	Failover Decision = iota
	NewSet            // In strict mode a lost replica has to leave the in-sync set. That takes votes, but no reports.
)

// Shortfall says that Left sentinels could do a part of a decision that takes Needed. The zero value means that there
// are enough.
type Shortfall struct {
	Left, Needed int
	// votes is set if the part is voting.
	votes bool
}

// Found reports whether the sentinels are too few.
func (s Shortfall) Found() bool { return s.Left < s.Needed }

// Obstacle returns why the group, with which this sentinel is in contact, could not fail the primary over now.
func (r *Roll) Obstacle() (none warning.Warning) {
	// Being in contact is proof of a majority's links, and newer than the list of silent members.
	all := r.take()
	isProven := !slices.ContainsFunc(all, func(s sentinel) bool { return s.member && !s.stores() })
	short := r.inGroup(Failover, r.fleet.Standing.Learners)
	if short.votes && !isProven {
		return warning.NoMajority.With(strconv.Itoa(short.Left), strconv.Itoa(short.Needed))
	}
	// As in stock Sentinel, this sentinel's own quorum has to be met even if another has a lower one.
	if own := (Shortfall{Left: r.count(mayReport), Needed: r.fleet.Config.Quorum}); own.Found() || short.votes {
		short = own
	}
	if short.Found() {
		return warning.BelowQuorum.With(strconv.Itoa(short.Needed), strconv.Itoa(short.Left))
	}
	if r.count(func(s *sentinel) bool { return mayReport(s) && s.watch.Blind }) >= r.fleet.Config.Quorum {
		return warning.NoNewLinks.With("a quorum of the sentinels reaches no replica, and would find the successor down")
	}
	return none
}

func mayReport(s *sentinel) bool { return s.listed && s.watches() }

// Without returns what the sentinels would lack for the decision d once those that match lost are gone.
func (r *Roll) Without(lost func(id string) bool, d Decision) Shortfall {
	all, standing := r.take(), &r.fleet.Standing
	for i := range all {
		all[i].lost = lost(all[i].id)
	}
	if !standing.Formed || slices.ContainsFunc(all, func(s sentinel) bool { return s.answers && !s.member }) {
		return r.amongOutsiders(d)
	}
	if len(standing.Members)-len(standing.Learners) <= 2 {
		// If one of only two voters falls silent, a majority of all sentinels forms a new group.
		return r.inGroup(d, nil)
	}
	return r.inGroup(d, standing.Learners)
}

// amongOutsiders counts as stock Sentinel does, since the links of sentinels outside the group are unknown.
func (r *Roll) amongOutsiders(d Decision) Shortfall {
	f := r.fleet
	voting := r.count(func(s *sentinel) bool { return s.answers && !s.absent && (s.stores() || !f.Standing.Formed) })
	short := Shortfall{Left: voting, Needed: (len(f.Peers)+1)/2 + 1, votes: true}
	if short.Found() || d != Failover {
		return short
	}
	return Shortfall{Left: r.count(func(s *sentinel) bool { return s.answers && s.watches() }), Needed: f.Config.Quorum}
}

// inGroup tries each voter as the leader, and returns the shortfall of the one that gets furthest.
func (r *Roll) inGroup(d Decision, learners []string) Shortfall {
	mayVote := func(s *sentinel) bool { return s.heard && !s.lost && s.stores() && !slices.Contains(learners, s.id) }
	majority := (len(r.fleet.Standing.Members)-len(learners))/2 + 1
	best := Shortfall{Needed: majority, votes: true}
	for i := range r.sentinels {
		leader := &r.sentinels[i]
		if !mayVote(leader) {
			continue
		}
		votes := r.count(func(s *sentinel) bool { return mayVote(s) && r.linked(leader, s) })
		if votes >= majority {
			best = r.under(leader, d)
		} else if best.votes {
			best.Left = max(best.Left, votes)
		}
		if !best.Found() {
			return Shortfall{}
		}
	}
	return best
}

// under returns what the watchers that reach leader would lack for d: one that drives, or the reports that it needs.
func (r *Roll) under(leader *sentinel, d Decision) Shortfall {
	reports := r.count(func(s *sentinel) bool { return mayReport(s) && (!s.member || r.linked(leader, s)) })
	quorum := 0
	for i := range r.sentinels {
		s := &r.sentinels[i]
		mayDrive := s.listed && s.isFit() && r.linked(leader, s)
		if mayDrive && (quorum == 0 || s.watch.Quorum < quorum) {
			quorum = s.watch.Quorum
		}
	}
	switch {
	case quorum == 0:
		return Shortfall{Needed: r.fleet.Config.Quorum}
	case d == NewSet:
		return Shortfall{}
	}
	return Shortfall{Left: reports, Needed: quorum}
}

// linked reports whether the members a and b would exchange messages, directly or through one relay.
func (r *Roll) linked(a, b *sentinel) bool {
	return r.direct(a, b) || r.count(func(relay *sentinel) bool { return r.direct(a, relay) && r.direct(relay, b) }) > 0
}

func (r *Roll) direct(a, b *sentinel) bool {
	return a.heard && !a.lost && b.heard && !b.lost &&
		!r.caller.lasts(env.Gap{From: a.id, To: b.id}) && !r.caller.lasts(env.Gap{From: b.id, To: a.id})
}

// count counts the sentinels that are not lost, and match.
func (r *Roll) count(matches func(*sentinel) bool) (n int) {
	for i := range r.sentinels {
		if s := &r.sentinels[i]; !s.lost && matches(s) {
			n++
		}
	}
	return n
}
