package lifecycle

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"valkey/quorum/core/peers"
	"valkey/quorum/core/roster"
	"valkey/quorum/core/wire"
)

const (
	// settleMin is how long the set of live peers must be stable before a sentinel joins a group, or founds one while some
	// known peers are missing. It is also how long a founder waits for live peers to promise to join, before it forms the
	// group without them.
	settleMin = time.Second
	// settleFew is how long no new sentinel must have appeared before Expect.Least sentinels are enough to form a group.
	settleFew = 5 * time.Second
	// settleAlone is how long a sentinel waits before it forms a group by itself: several rounds of discovery.
	settleAlone = 7 * time.Second
)

// Expect says how many sentinels it takes to form a group. With Sentinels of them a group forms at once, and with Least
// once no new sentinel has appeared for settleFew. If Sentinels is 0, no group is founded yet. If Least is 0, it equals
// Sentinels.
type Expect struct{ Sentinels, Least int }

// String describes e for an operator.
func (e Expect) String() string {
	if e.Least < e.Sentinels {
		return fmt.Sprintf("%d sentinels, or %d when no new one was seen for %v", e.Sentinels, e.Least, settleFew)
	}
	return fmt.Sprintf("%d sentinels", e.Sentinels)
}

// bootstrap forms a group without a list of peers, from announcements alone.
//
// When enough sentinels see each other, the one that ranks first draws a group id and becomes its founder. The others
// pledge themselves to it: they promise to join. When enough pledges are announced, the founder writes the group's
// first state, in which the pledgers are the voters.
//
// No two groups count the same pledge, because
//
//   - a pledge names one group, and is durable before it is announced;
//   - only the founder's own disk can form the group, and it either forms or abandons it, never both;
//   - a pledge is taken back only when its group can no longer count it, as the rows of [Rules] say.
//
// A group needs a majority of all the sentinels that any of its pledgers has seen. So two groups can form only from
// sets of sentinels that have not met.
type bootstrap struct {
	table  *peers.Table
	expect Expect

	// founderSeen and founderAddr are used while this sentinel waits for a group that it has promised to join. founderSeen
	// is the last time at which the founder could still have formed the group. founderAddr is the founder's address, which
	// is kept even after the peer table drops the founder.
	founderSeen time.Duration
	founderAddr string
}

// ownNeed returns the group size that this sentinel announces as necessary: the configured expectation, raised to a
// majority of all sentinels that it has ever seen.
func (b *bootstrap) ownNeed() Expect {
	e := b.expect
	if e.Sentinels <= 0 {
		return Expect{}
	}
	majority := b.table.Known()/2 + 1
	return Expect{max(e.Sentinels, majority), max(min(cmp.Or(e.Least, e.Sentinels), e.Sentinels), majority)}
}

// need returns the group size required to form a group: the highest that this sentinel or any live peer without a group
// announces.
func (b *bootstrap) need() Expect {
	need := b.ownNeed()
	for _, p := range b.table.Live {
		if !p.Said.Formed {
			need.Sentinels = max(need.Sentinels, int(min(p.Said.Need, wire.MembersMax)))
			need.Least = max(need.Least, int(min(p.Said.Least, wire.MembersMax)))
		}
	}
	return need
}

func (b *bootstrap) enough(count int) bool {
	need := b.need()
	return b.expect.Sentinels > 0 && (count >= need.Sentinels || count >= need.Least && b.noNewcomers())
}

func (b *bootstrap) noNewcomers() bool { return b.table.Now-b.table.NewsAt >= settleFew }

func (b *bootstrap) stableFor(d time.Duration) bool { return b.table.Now-b.table.ChangedAt >= d }

// outranks reports whether a comes before b as the founder of a group. A group begins with its founder's state, so the
// sentinel that has applied most goes first, and then the lowest myid.
func outranks(a, b *wire.Announcement) bool {
	return cmp.Or(cmp.Compare(b.Applied, a.Applied), cmp.Compare(a.ID, b.ID)) < 0
}

// whileUnbound returns the next transition for a sentinel that is committed to no group. It joins a formed group if
// there is one. Otherwise it promises to join the highest-ranking founder of a group, or founds one if it ranks first
// itself.
func (b *bootstrap) whileUnbound(own *wire.Announcement) Transition {
	t := b.table
	switch best, undecided := b.groupToJoin(); {
	case best != nil && b.stableFor(settleMin):
		return Transition{Join, best.Founder, best.Group, best.Founder}
	case best != nil || undecided:
		return Transition{}
	}
	var first *wire.Announcement
	if b.expect.Sentinels > 0 {
		first = own
	}
	for _, p := range t.Live {
		a := &p.Said
		hearsNobody := len(a.Peers) == 0 && b.stableFor(peers.PresentFor) // Such a peer will never found a group.
		mayFound := a.Group == 0 && a.Need > 0 && !hearsNobody
		if (mayFound || a.IsFounder && !a.Formed) && (first == nil || outranks(a, first)) {
			first = a
		}
	}
	present, wait := t.Here(), time.Duration(0)
	if present == 1 {
		wait = settleAlone
	} else if present < t.Known() {
		wait = settleMin
	}
	switch {
	case first != nil && first.IsFounder:
		return Transition{Pledge, first.Founder, first.Group, first.Founder}
	case first == own && b.enough(present) && b.stableFor(wait):
		return Transition{Cause: Found, Peer: own.ID}
	}
	return Transition{}
}

// groupToJoin picks one of the formed groups that live peers announce, or returns nil.
//
// A sentinel that starts at a reused address gets announcements from a fleet that is not its own. So it joins a group
// only if its own discovery has found one of that group's members, and is undecided about other groups until discovery
// has had time. The exception is a sentinel that has reached no server and knows no peer: it joins a group that lists a
// member at this sentinel's address.
func (b *bootstrap) groupToJoin() (best *wire.Announcement, undecided bool) {
	t := b.table
	var formed []*wire.Announcement
	seen := map[wire.GroupID]int{}
	waits := map[wire.GroupID]int{}
	discovered := map[wire.GroupID]bool{}
	isSeat := func(n wire.Neighbor) bool { return n.Raft != 0 && n.Addr == t.Addr }
	for _, p := range t.Live {
		a := &p.Said
		if p.Discovered {
			discovered[a.Group] = true
		}
		if a.Formed && !b.hasEnded(a.Group) {
			formed = append(formed, a)
			seen[a.Group]++
		}
		if len(a.Replaces) > 0 || slices.ContainsFunc(a.Peers, isSeat) {
			waits[a.Group] = 1
		}
	}
	blind := len(discovered) == 0 && b.expect.Sentinels <= 0
	foreign := func(a *wire.Announcement) bool {
		return !discovered[a.Group] && !(blind && slices.ContainsFunc(a.Peers, isSeat))
	}
	formed = slices.DeleteFunc(formed, foreign)
	if len(formed) == 0 {
		return nil, len(seen) > 0 && !b.noNewcomers()
	}
	// The group with the most live members wins, then one that is waiting for newcomers, then the lowest id.
	return slices.MaxFunc(formed, func(x, y *wire.Announcement) int {
		return cmp.Or(seen[x.Group]-seen[y.Group], waits[x.Group]-waits[y.Group], cmp.Compare(y.Group, x.Group))
	}), false
}

// hasEnded reports whether this sentinel or a live peer knows that group g is retired or replaced. The check is needed
// because a stale announcement from one of its members may still count as live.
func (b *bootstrap) hasEnded(g wire.GroupID) bool {
	knows := func(p *peers.Peer) bool {
		return slices.Contains(p.Said.Retired, g) || slices.Contains(p.Said.Replaces, g)
	}
	return slices.Contains(b.table.Self.Retired, g) || slices.ContainsFunc(b.table.Live, knows)
}

// whileFounding returns the next transition for the sentinel that is founding a group. It forms the group once enough
// sentinels have promised to join, and abandons it for a formed group or a founder of higher rank.
func (b *bootstrap) whileFounding(own *wire.Announcement) Transition {
	t := b.table
	formed, undecided := b.groupToJoin()
	if formed != nil {
		return Transition{Cause: Abandon, Peer: formed.ID}
	}
	awaited := false // Waiting is worthwhile: a peer that promises to join before the group forms is a voter at once.
	for _, p := range t.Live {
		if p.Said.IsFounder && !p.Said.Formed && outranks(&p.Said, own) {
			return Transition{Cause: Abandon, Peer: p.ID}
		}
		awaited = awaited || !t.InGroup(p) && p.Status == peers.Present && !b.stableFor(settleMin)
	}
	if awaited || undecided || !b.enough(len(b.pledgers())) {
		return Transition{}
	}
	return Transition{Cause: Form}
}

// pledgers returns this sentinel and the live peers that have promised to join its group.
func (b *bootstrap) pledgers() []*roster.Member {
	t := b.table
	members := []*roster.Member{{Raft: t.Self.Raft, ID: t.Self.MyID, Addr: t.Addr}}
	for _, p := range t.Live {
		taken := slices.ContainsFunc(members, func(m *roster.Member) bool { return m.Raft == p.Said.Raft })
		if t.InGroup(p) && !taken && len(members) < wire.MembersMax {
			members = append(members, &roster.Member{Raft: p.Said.Raft, ID: p.ID, Addr: p.Addr})
		}
	}
	return members
}

// whileWaiting returns the transition by which a Pledged or Joining sentinel withdraws its promise to join a group,
// once that promise can no longer lead to membership.
func (b *bootstrap) whileWaiting() Transition {
	t := b.table
	elsewhere := 0
	for _, p := range t.Live {
		switch {
		case p.Said.Formed && slices.Contains(p.Said.Replaces, t.Self.Group):
			return Transition{Superseded, p.ID, p.Said.Group, p.Said.Founder}
		case slices.Contains(p.Said.Retired, t.Self.Group):
			return Transition{Cause: GroupRetired, Peer: p.ID}
		case p.Discovered && p.Said.Group != 0 && !t.InGroup(p):
			elsewhere++
		}
	}
	// The founder (the sentinel that started the group) may be silent and yet have formed the group with others. That is
	// ruled out only once the founder, or another sentinel at its address, announces that it does not know the group.
	founder := t.Get(t.Self.Founder)
	if founder != nil {
		b.founderAddr = founder.Addr
	}
	founderLive := founder != nil && founder.Status >= peers.Recent
	displaced := slices.ContainsFunc(t.Live, func(p *peers.Peer) bool { return p.Addr == b.founderAddr })
	if founderLive && t.InGroup(founder) || !founderLive && !displaced {
		b.founderSeen = t.Now
	}
	switch {
	case b.seesMember() || t.Now-t.Started < peers.RecentFor:
	case t.Self.Late:
		return Transition{Cause: NotAdmitted}
	case t.Now-b.founderSeen >= peers.RecentFor:
		return Transition{Cause: FounderWiped}
	case !founderLive && elsewhere > t.Known()/2:
		return Transition{Cause: Outnumbered}
	}
	return Transition{}
}

// seesMember reports whether a live peer is already a member of the group that this sentinel has promised to join.
func (b *bootstrap) seesMember() bool {
	return slices.ContainsFunc(b.table.Live, func(p *peers.Peer) bool { return p.Said.Formed && b.table.InGroup(p) })
}

// waitingFor explains why there is no group yet, and what an operator can do if waiting will not help.
func (b *bootstrap) waitingFor() (peer, reason string) {
	t := b.table
	switch founder := t.Get(t.Self.Founder); {
	case t.Self.Group == 0:
		known, here := t.Known(), t.Here()
		reason = fmt.Sprintf("it takes %s, and of the %d that are known %d are here", b.need(), known, here)
		if here < known {
			reason += "; SENTINEL RESET on each of these forgets sentinels that are gone for good"
		}
		return "", reason
	case b.seesMember():
		return "", "waits for the group's leader to let it in"
	case t.Self.IsFounder:
		return "", fmt.Sprintf("it takes %s, and %d are pledged", b.need(), len(b.pledgers()))
	case founder != nil && founder.Status >= peers.Recent && t.InGroup(founder):
		return "", "waits for " + founder.ID + " to form the group"
	}
	return t.Self.Founder, "bound to the group that this peer drew, until it is back; if its disk is lost for good, " +
		"SENTINEL QUORUM FORCE-NEW-GROUP here makes another"
}
