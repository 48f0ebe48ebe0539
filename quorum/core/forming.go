package core

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"
)

// A group comes to be without a list of peers. One member draws an id for it and pledges itself; others that see its
// card pledge themselves too; when enough have, the one who drew the id forms the group. There are never two, because
//
//   - a pledge names one group, is durable before it is said, and replaces none: a member has one at a time;
//   - only the drawer forms its group, by one write, and gives it up by another, and does not do both;
//   - a pledge is taken back in these cases only: its group was given up, so it is never formed, or has given way or
//     is dissolved, so it is no more; the identity behind it was removed from the group, so it counts there no more;
//     another group has been put in its place; all whom it knew in the group, or most voters, have been replaced; it
//     was given to a group that was there already, which let nobody in; or nobody can form it, as the one who drew it
//     has lost its disk, or as too many belong to another group.
//
// So whoever counts for one group counts for no other. Two groups need two disjoint sets of at least Need members
// each, which a Need above half of all rules out. DESIGN.md has the argument in full, with what dies when.

// form does what this member's place in all that asks for now.
func (n *Node) form() {
	if n.switching || n.halted {
		return
	}
	fresh := n.fresh()
	if len(fresh) != n.peers.present {
		n.peers.present, n.peers.changed = len(fresh), n.now
	}
	switch {
	case n.formed():
		n.beside(fresh)
	case n.out:
	case n.meta.Group == 0:
		n.choose(fresh)
	case n.meta.Drew:
		n.lead(fresh)
	default:
		n.wait(fresh)
	}
	n.tell(fresh)
}

// tell says once in a while why there is no group yet, and what an operator can do where time does not.
func (n *Node) tell(fresh []*peer) {
	if n.formed() || n.out || n.switching || n.now-n.peers.told < waitingEvery {
		return
	}
	n.peers.told = n.now
	in := slices.DeleteFunc(slices.Clone(fresh), func(p *peer) bool { return p.card.Group != n.meta.Group })
	e := Event{Kind: EventWaiting, Group: n.meta.Group}
	switch {
	case n.meta.Group == 0 && n.ownNeed().most == 0:
		return // there is nothing to decide about
	case n.meta.Group == 0:
		known, here := n.peers.count(false)+1, len(fresh)+1
		e.Text = fmt.Sprintf("it takes %s, and of the %d that are known %d are here", n.need(), known, here)
		if here < known {
			e.Text += "; SENTINEL RESET on each of these forgets sentinels that are gone for good"
		}
	case slices.ContainsFunc(in, func(p *peer) bool { return p.card.Formed }):
		e.Text = "waits for the group's leader to let it in"
	case n.meta.Drew:
		e.Text = fmt.Sprintf("it takes %s, and %d are pledged", n.need(), len(in)+1)
	case slices.ContainsFunc(in, func(p *peer) bool { return p.id == n.meta.Proposer }):
		e.Text = "waits for " + n.meta.Proposer + " to form the group"
	default:
		e.Peer = n.meta.Proposer
		e.Text = "bound to the group that this peer drew, until it is back; if its disk is lost for ever, " +
			"SENTINEL QUORUM FORCE-NEW-GROUP here makes another"
	}
	n.event(e)
}

// need is how many pledges a group needs: at once, and when nobody has seen a new sentinel for settleFew. Both are 0
// if there is nothing to expect yet.
type need struct{ most, least int }

// String says it to an operator.
func (d need) String() string {
	if d.least < d.most {
		return fmt.Sprintf("%d sentinels, or %d when no new one was seen for %.0f s", d.most, d.least, settleFew.Seconds())
	}
	return fmt.Sprintf("%d sentinels", d.most)
}

// ownNeed is what a group needs for all that this member knows by itself: a majority of all that were ever seen, and
// what its operator expects.
func (n *Node) ownNeed() need {
	e := n.cfg.Expect
	if e.Sentinels <= 0 {
		return need{}
	}
	least := cmp.Or(e.Least, e.Sentinels)
	return need{max(e.Sentinels, n.majoritySeen()), max(min(least, e.Sentinels), n.majoritySeen())}
}

// majoritySeen is a majority of all that were ever seen, this member included.
func (n *Node) majoritySeen() int { return (n.peers.count(false)+1)/2 + 1 }

// need is the same for all of those that show their cards: the most careful of them decides.
func (n *Node) need() need {
	d := n.ownNeed()
	for _, p := range n.peers.known { // in any order
		if p.fresh(n.now) && !p.card.Formed {
			d.most, d.least = max(d.most, int(min(p.card.Need, membersMax))), max(d.least, int(min(p.card.Least, membersMax)))
		}
	}
	return d
}

// beside looks at cards as a member of a group: it may be no more, or all that this member knew of it may have been
// replaced while it was away. Then nobody can tell it who belongs, and it comes back as a new one.
func (n *Node) beside(fresh []*peer) {
	familiar, strange := false, false
	for _, p := range fresh {
		c := p.card
		m := n.member(c.Raft)
		familiar = familiar || m != nil && m.id == p.id
		strange = strange || c.Formed && c.Contact && c.Group == n.meta.Group && !n.remembered(&c)
		switch {
		case c.Formed && c.Group != n.meta.Group && slices.Contains(c.Fenced, n.meta.Group) &&
			!slices.Contains(n.roster.fenced, c.Group):
			n.event(Event{Kind: EventFenced, Group: c.Group, Peer: p.id})
			n.pledge(c)
			return
		case n.IsMember(p.id) && slices.Contains(c.GivenUp, n.meta.Group):
			n.closed("says " + p.id)
			return
		}
	}
	if strange && !familiar && !n.leader.self && n.now-n.began >= peerFresh {
		n.release("all whom it knew have been replaced")
	}
}

// remembered reports whether a card of this group still names one of those whom this member knows in it.
func (n *Node) remembered(c *Card) bool {
	return slices.ContainsFunc(n.roster.ids(), func(raft uint64) bool {
		a, known := c.knows(n.roster.members[raft].id)
		return raft != n.meta.Raft && known && a.Raft == raft
	})
}

// ended reports whether a group is no more, as this member or one that shows its card knows. The last card of one of
// its members may still be fresh.
func (n *Node) ended(g GroupID, fresh []*peer) bool {
	return slices.Contains(n.meta.GivenUp, g) ||
		slices.ContainsFunc(fresh, func(p *peer) bool { return slices.Contains(p.card.GivenUp, g) })
}

// rank is the part of this member's card that decides which sentinel draws a group.
func (n *Node) rank() *Card { return &Card{ID: n.meta.MyID, Applied: n.left} }

// choose looks for a group to join or to help forming; failing these it draws one.
func (n *Node) choose(fresh []*peer) {
	var formed []*Card
	var best *Card
	own := n.rank()
	if n.ownNeed().most > 0 {
		best = own
	}
	for _, p := range fresh {
		c := &p.card
		switch {
		case c.Formed:
			if !n.ended(c.Group, fresh) {
				formed = append(formed, c)
			}
		case !c.Drew && (c.Group != 0 || c.Need == 0): // it is bound to another's group, or expects nothing
		case !c.Drew && len(c.Peers) == 0 && n.now-n.peers.changed >= relayIdle: // it receives no cards, so it never draws
		case best == nil || c.before(best):
			best = c
		}
	}
	switch {
	case len(formed) > 0:
		if n.now-n.peers.changed >= settleMin { // the first that shows itself may be a stranger
			n.pledge(*prevailing(formed, n.cfg.Addr))
		}
	case best != nil && best.Drew:
		n.pledge(*best)
	case best == own && n.enough(len(fresh)+1) && n.settled(len(fresh)+1):
		n.draw()
	}
}

// prevailing is the card of the group to join: one that an operator put in the place of the others, or else that of
// which most are seen. Of equals it is one that waits for newcomers: it has a member at this address, or has replaced
// a group.
func prevailing(list []*Card, addr string) *Card {
	waits := func(c *Card) int {
		placed := slices.ContainsFunc(c.Peers, func(a Acquaintance) bool { return a.Raft != 0 && a.Addr == addr })
		if placed || len(c.Fenced) > 0 {
			return 1
		}
		return 0
	}
	count := map[GroupID]int{}
	for _, c := range list {
		count[c.Group]++
	}
	return slices.MaxFunc(list, func(a, b *Card) int {
		switch {
		case slices.Contains(a.Fenced, b.Group):
			return 1
		case slices.Contains(b.Fenced, a.Group):
			return -1
		}
		return cmp.Or(cmp.Compare(count[a.Group], count[b.Group]), waits(a)-waits(b), cmp.Compare(b.Group, a.Group))
	})
}

// enough reports whether there are as many as a group needs.
func (n *Node) enough(count int) bool {
	d := n.need()
	return n.ownNeed().most > 0 &&
		(count >= d.most || count >= d.least && n.now-n.peers.news >= settleFew)
}

// settled reports whether all that are known are here, or for a while the same.
func (n *Node) settled(present int) bool {
	wait := time.Duration(0)
	switch {
	case present == 1:
		wait = settleAlone
	case present <= n.peers.count(false):
		wait = settleMin
	}
	return n.now-n.peers.changed >= wait
}

// draw proposes a group.
func (n *Node) draw() {
	m := n.meta
	m.Group, m.Raft, m.Proposer, m.Drew, m.Late = GroupID(n.random()), n.random(), m.MyID, true, false
	n.enter(m, nil, func() {
		n.peers.changed = n.now
		n.event(Event{Kind: EventPledged, Group: m.Group, Peer: m.Proposer})
	})
}

// pledge binds this member to the group of a card: one that is being formed, or one that it joins.
func (n *Node) pledge(c Card) {
	m := n.meta
	m.Group, m.Raft, m.Proposer, m.Drew, m.Late = c.Group, n.random(), c.Proposer, false, c.Formed
	n.enter(m, nil, func() { n.event(Event{Kind: EventPledged, Group: m.Group, Peer: m.Proposer}) })
}

// giveUp parts with a group that will not be, or is no more, and remembers it.
func (n *Node) giveUp(e Event) {
	m := n.meta
	m.GivenUp = append(slices.Clone(m.GivenUp), m.Group)
	if k := len(m.GivenUp); k > listMax {
		m.GivenUp = slices.Clone(m.GivenUp[k-listMax:])
	}
	m.Group, m.Raft, m.Proposer, m.Drew, m.Late = 0, 0, "", false, false
	n.enter(m, nil, func() { n.event(e) })
}

// release takes the pledge back.
func (n *Node) release(why string) {
	m, group := n.meta, n.meta.Group
	m.Group, m.Raft, m.Proposer, m.Drew, m.Late = 0, 0, "", false, false
	n.enter(m, nil, func() { n.event(Event{Kind: EventReleased, Group: group, Text: why}) })
}

// random draws a number that raft can use as an identity, in the middle of the range: the ends mean something to raft.
func (n *Node) random() uint64 { return n.cfg.Random()>>1 | 1<<62 }

// drawn reports whether a number can be one that random gave.
func drawn(id uint64) bool { return id>>62 == 1 }

// lead forms the group that this member drew, or gives it up for one that has the better right.
func (n *Node) lead(fresh []*peer) {
	own := n.rank()
	for _, p := range fresh {
		c := &p.card
		if c.Formed && c.Group != n.meta.Group && !n.ended(c.Group, fresh) || !c.Formed && c.Drew && c.before(own) {
			n.giveUp(Event{Kind: EventReleased, Group: n.meta.Group, Text: "given up for " + p.id})
			return
		}
	}
	r := newRoster(n.meta.Group)
	if n.left > 0 { // the silent voter of a dissolved group may have dropped the others, and takes only this from them
		r.fenced = slices.Clone(n.meta.GivenUp)
	}
	r.members[n.meta.Raft] = &member{id: n.meta.MyID, addr: n.cfg.Addr}
	for _, p := range fresh {
		if p.card.Group == n.meta.Group && len(r.members) < membersMax {
			r.members[p.card.Raft] = &member{id: p.id, addr: p.addr}
		}
	}
	missing := slices.ContainsFunc(fresh, func(p *peer) bool {
		return p.card.Group != n.meta.Group && n.now-p.carded < lostAfter
	})
	if !n.enough(len(r.members)) || missing && n.now-n.peers.changed < settleMin {
		return // who pledges before the group is there has a vote in it at once
	}
	n.found(n.meta, r, n.nextIndex(), func() {
		n.event(Event{Kind: EventFormed, Group: r.group, Text: fmt.Sprintf("%d voters", len(r.members))})
	})
}

// nextIndex is where a new group's log begins: above what the machine has applied in another.
func (n *Node) nextIndex() uint64 { return cmp.Or(n.log.applied, n.left) + 1 }

// found writes a group's first state, in which all of the roster have a vote.
func (n *Node) found(m Meta, r *roster, index uint64, done func()) {
	cs := &pb.ConfState{AutoLeave: new(false), Voters: r.ids()}
	for _, id := range cs.Voters {
		r.settle(r.members[id].addr)
	}
	s := &pb.Snapshot{
		Data:     r.encode(n.cfg.Machine.Snapshot()),
		Metadata: &pb.SnapshotMetadata{ConfState: cs, Index: new(index), Term: new(uint64(1))},
	}
	n.enter(m, s, func() {
		_ = n.rn.Campaign() // nobody else knows the group's state, so nobody else can lead it yet
		n.effects.Applied = true
		done()
	})
}

// wait is the part of one that is pledged to another's group.
func (n *Node) wait(fresh []*peer) {
	formed, elsewhere := false, 0
	for _, p := range fresh {
		c := p.card
		formed = formed || c.Formed && c.Group == n.meta.Group
		if c.Group != 0 && c.Group != n.meta.Group {
			elsewhere++
		}
		switch {
		case c.Formed && slices.Contains(c.Fenced, n.meta.Group):
			n.event(Event{Kind: EventFenced, Group: c.Group, Peer: p.id})
			n.pledge(c)
			return
		case slices.Contains(c.GivenUp, n.meta.Group):
			n.release("given up by " + c.ID)
			return
		}
	}
	d := n.peers.known[n.meta.Proposer]
	if d != nil {
		n.peers.awaited = Peer{ID: d.id, Addr: d.addr}
	}
	here := d != nil && d.fresh(n.now)
	replaced := !here && n.peers.awaited.ID == n.meta.Proposer &&
		slices.ContainsFunc(fresh, func(p *peer) bool { return p.addr == n.peers.awaited.Addr })
	if !here && !replaced || here && d.card.Group == n.meta.Group {
		n.peers.drawer = n.now
	}
	switch {
	case formed, n.now-n.began < peerFresh:
	case n.meta.Late:
		n.release("no member is left that could admit it")
	case n.now-n.peers.drawer >= peerFresh:
		n.release("the disk is lost of the one who drew it")
	case !here && elsewhere >= n.majoritySeen():
		n.release("so many belong to another group that this one cannot form")
	}
}

// removed ends this member's part in its group. A process that has known no leader began after the removal, for all
// that it can tell: it is the new start that lets a removed member join again.
func (n *Node) removed(final bool) {
	n.out = n.out || final && n.led
	why := "it was silent for too long, or has been replaced"
	if final {
		why = "by an operator"
	}
	n.event(Event{Kind: EventRemoved, Group: n.meta.Group, Text: why})
	n.release("removed")
}

// force is an operator's wish for a new group.
func (n *Node) force(token any) {
	if n.switching || n.halted {
		n.answer(token, nil, ErrNoQuorum)
		return
	}
	n.replace(func() {
		n.event(Event{Kind: EventForced, Group: n.meta.Group})
		n.answer(token, nil, nil)
	})
}

// replace makes a group of this member alone, with what it has applied, in the place of the one that it was in or bound
// to, and of those that had been replaced by that. Other groups are none of its business.
func (n *Node) replace(done func()) {
	m := n.meta
	m.Group, m.Raft, m.Proposer, m.Drew, m.Late = GroupID(n.random()), n.random(), m.MyID, true, false
	r, index := newRoster(m.Group), n.nextIndex()
	if n.meta.Group != 0 {
		r.fenced = append(r.fenced, n.meta.Group)
	}
	if n.formed() {
		r.fenced, r.places = append(r.fenced, n.roster.fenced...), slices.Clone(n.roster.places)
	}
	for _, p := range n.fresh() {
		if !n.formed() { // nobody else can say who belongs
			r.settle(p.addr)
		}
	}
	r.fenced = r.fenced[:min(len(r.fenced), listMax)]
	r.members[m.Raft] = &member{id: m.MyID, addr: n.cfg.Addr}
	n.out = false
	n.found(m, r, index, done)
}

// enter changes who this member is. From here until that is durable it neither speaks nor listens; then it is the new
// one, and done is called.
func (n *Node) enter(m Meta, s *pb.Snapshot, done func()) {
	n.failAll()
	n.switching, n.peers.stranded = true, 0
	n.left = cmp.Or(n.log.applied, n.left)
	n.rn, n.mem, n.roster, n.conf, n.leader = nil, nil, nil, nil, lead{}
	b := Batch{Meta: &m, Fresh: true, Snapshot: s}
	if s != nil {
		b.Hard = &pb.HardState{Term: new(uint64(1)), Vote: new(uint64(0)), Commit: new(s.GetMetadata().GetIndex())}
	}
	n.writes.put(pending{batch: b, done: func() {
		n.meta, n.switching = m, false
		n.peers.dirty = true
		if m.Group != 0 {
			if err := n.start(State{Meta: m, Hard: b.Hard, Snapshot: s}); err != nil {
				n.halt(err)
				return
			}
		}
		done()
	}})
}
