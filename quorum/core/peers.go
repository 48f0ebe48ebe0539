package core

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"
)

// peers is who else there is, as discovery and the peers themselves say. Nothing of it is durable, and nothing that is
// agreed rests on it alone.
type peers struct {
	known   map[string]*peer
	changed time.Duration // when the set of those with a fresh card was another for the last time, or this member drew
	present int           // how many these were
	news    time.Duration // when this member, or one that shows its card, has seen a new sentinel
	dirty   bool          // this member's card has changed
	sent    time.Duration
	forgot  map[string]*peer  // whom an operator had discovery forget, until it shows them again
	movedAt time.Duration     // when this member's address changed
	drawer  time.Duration     // when the one who drew the group that this member waits for could have formed it last
	awaited Peer              // that one: it may be forgotten before another is found in its place
	told    time.Duration     // when it was said for the last time that there is no group
	names   map[uint64]string // who is behind an identity in the group, as far as messages showed

	stranded uint64 // what this member's card says of that
}

type peer struct {
	id      string
	addr    string
	group   GroupID // as discovery shows it
	seen    time.Duration
	card    Card
	carded  time.Duration // when the card came
	greeted string        // where it answered when this member dialled
	direct  time.Duration // when a message came on a connection of its own; 0 is never
	deaf    time.Duration // since when its cards say that it does not hear this member; 0: it does
	way     string        // by whom its messages come, where they do not come by themselves
	wayAt   time.Duration // the last of them
	told    bool          // the last card said that this member hears it
	hasCard bool
	raftAt  time.Duration // since when it has shown its identity without a break
	movedAt time.Duration // when its address changed
	barred  bool          // a static list excludes it: it is known for its group only
}

func newPeers(now time.Duration) peers {
	return peers{known: map[string]*peer{}, names: map[uint64]string{}, forgot: map[string]*peer{},
		changed: now, news: now, dirty: true,
		told: now}
}

// fresh reports whether a peer that may belong has shown its card lately.
func (p *peer) fresh(now time.Duration) bool {
	return p.hasCard && !p.barred && now-p.carded < peerFresh
}

// name notes who is behind an identity. What is known otherwise as well may be forgotten, so there is a bound.
func (ps *peers) name(raft uint64, id string) {
	if len(ps.names) >= 4*membersMax {
		clear(ps.names)
	}
	ps.names[raft] = id
}

func (p *peer) move(addr string, now time.Duration) {
	if addr != "" && addr != p.addr {
		p.addr, p.movedAt = addr, now
	}
}

// in gives a peer, making it if there is room. One that a static list excludes is met for its card: two groups that
// exclude each other have to know of each other too.
func (ps *peers) in(n *Node, id, addr string) *peer {
	barred := !n.allowed(id, addr)
	if p := ps.known[id]; p != nil {
		p.barred = p.barred && barred
		return p
	}
	room := peersMax
	if barred {
		room = barredMax
	}
	forgotten := ps.forgot[id] != nil && !n.IsMember(id) // a pledge from before may have made it a member
	if id == "" || id == n.meta.MyID || len(id) > nameMax || forgotten || ps.count(barred) >= room {
		return nil
	}
	p := &peer{id: id, addr: addr, seen: n.now, barred: barred}
	ps.known[id] = p
	if !barred {
		ps.news, ps.dirty = n.now, true
	}
	return p
}

// sweep drops the peers that are gone and at whose address another is: a sentinel with an empty folder counts once.
func (n *Node) sweep() {
	gone := func(p *peer) bool { return n.now-p.seen > peerFresh }
	taken := map[string]bool{n.cfg.Addr: true}
	for _, p := range n.peers.known {
		taken[p.addr] = taken[p.addr] || !gone(p)
	}
	maps.DeleteFunc(n.peers.known, func(_ string, p *peer) bool { return p.addr != "" && taken[p.addr] && gone(p) })
}

// makeRoom drops, from a full table, the first peer that never answered, for one that shows its card. Hellos
// alone push nobody out: they are repeated, and would take turns for ever.
func (n *Node) makeRoom(id, addr string) {
	ps := &n.peers
	if ps.known[id] != nil || id == n.meta.MyID || ps.forgot[id] != nil {
		return
	}
	if !n.allowed(id, addr) || ps.count(false) < peersMax {
		return
	}
	for _, p := range n.sortedPeers() {
		if !p.barred && !p.hasCard && p.greeted == "" && !n.IsMember(p.id) {
			delete(ps.known, p.id)
			return
		}
	}
}

// count gives how many peers may belong, or may not.
func (ps *peers) count(barred bool) (n int) {
	for _, p := range ps.known {
		if p.barred == barred {
			n++
		}
	}
	return n
}

// forgotten lets go of peers that an operator had discovery forget: they have no link, and no card is taken from them,
// until it shows them again. Members of the group are known by their membership.
func (n *Node) forgotten(ids []string) {
	for _, id := range ids {
		if n.IsMember(id) {
			continue
		}
		if len(n.peers.forgot) < peersMax {
			n.peers.forgot[id] = cmp.Or(n.peers.known[id], n.peers.forgot[id], &peer{})
		}
		delete(n.peers.known, id)
	}
}

// allowed applies the static list.
func (n *Node) allowed(id, addr string) bool {
	return n.cfg.Static == nil || slices.ContainsFunc(n.cfg.Static, func(p Peer) bool {
		return p.ID == id || p.ID == "" && p.Addr == addr
	})
}

func (ps *peers) saw(n *Node, list []Peer) {
	for _, s := range list {
		if len(s.Addr) > nameMax {
			continue
		}
		was := ps.forgot[s.ID]
		delete(ps.forgot, s.ID)
		if p := ps.in(n, s.ID, s.Addr); p != nil {
			if was != nil { // its link may have stayed up, and then does not greet again
				p.greeted = was.greeted
			}
			p.move(s.Addr, n.now)
			p.group, p.seen = s.Group, n.now
		}
	}
}

// sortedPeers gives all known peers in the order of their myids, so that what follows is the same in every run.
func (n *Node) sortedPeers() []*peer {
	out := slices.Collect(maps.Values(n.peers.known))
	slices.SortFunc(out, func(a, b *peer) int { return cmp.Compare(a.id, b.id) })
	return out
}

// IsMember reports whether a peer belongs to this member's group.
func (n *Node) IsMember(id string) bool {
	return n.formed() && slices.ContainsFunc(slices.Collect(maps.Values(n.roster.members)), func(m *member) bool {
		return m.id == id
	})
}

// Links lists the peers that this member wants a link to: whom it knows, and the members of its group.
func (n *Node) Links() []Peer {
	known := map[string]Peer{}
	if n.roster != nil {
		for _, m := range n.roster.members {
			if m.id != n.meta.MyID {
				known[m.id] = Peer{ID: m.id, Addr: m.addr}
			}
		}
	}
	for id, p := range n.peers.known {
		if p.addr != "" {
			known[id] = Peer{ID: id, Addr: p.addr, Group: p.group}
		}
	}
	out := slices.Collect(maps.Values(known))
	slices.SortFunc(out, func(a, b Peer) int { return cmp.Compare(a.ID, b.ID) })
	return out
}

// Card gives what this member says about itself. It says only what is durable.
func (n *Node) Card() Card {
	need := n.ownNeed()
	c := Card{ID: n.meta.MyID, Addr: n.cfg.Addr, Need: uint64(need.most), Least: uint64(need.least),
		Known: uint64(n.peers.count(false) + 1), GivenUp: n.meta.GivenUp}
	if n.switching || n.halted {
		return c
	}
	c.Peers = n.acquaintances()
	c.Group, c.Raft, c.Proposer, c.Drew = n.meta.Group, n.meta.Raft, n.meta.Proposer, n.meta.Drew
	c.Applied = n.left
	if n.formed() {
		c.Formed, c.Leading, c.Fenced, c.Contact = true, n.leader.self, n.roster.fenced, n.inContact()
		c.Applied = n.peers.stranded
	}
	return c
}

func (n *Node) sendCard(to string) {
	if n.switching {
		return
	}
	c := n.Card()
	if p := n.peers.known[to]; p != nil && c.Formed && p.card.Formed && p.card.Group != c.Group {
		c.Shown = n.shown()
	}
	n.send(to, Message{Card: &c})
}

// sendCards shows the card to everyone, every cardEvery and when it changed. A peer that falls silent learns so at
// once: its answers have to take another way.
func (n *Node) sendCards() {
	for _, p := range n.peers.known {
		n.peers.dirty = n.peers.dirty || p.told && !n.hears(p)
	}
	if n.switching || !n.peers.dirty && n.now-n.peers.sent < cardEvery {
		return
	}
	n.peers.dirty, n.peers.sent = false, n.now
	for _, p := range n.peers.known {
		p.told = n.hears(p)
	}
	for _, p := range n.Links() {
		n.sendCard(p.ID)
	}
}

// takeCard notes what a peer says about itself.
func (n *Node) takeCard(from string, c *Card) {
	n.makeRoom(from, c.Addr)
	p := n.peers.in(n, from, c.Addr)
	if c.ID != from || p == nil || len(c.Shown) > shownMax {
		return
	}
	if !c.sound() || c.Group == n.meta.Group && c.Group != 0 && c.Raft == n.meta.Raft {
		n.refuse(from, "a card with the identity %x in group %s", c.Raft, c.Group)
		return
	}
	p.move(c.Addr, n.now)
	if c.Need != p.card.Need || c.Least != p.card.Least {
		n.peers.changed = n.now
	}
	if !c.Formed && c.Known > p.card.Known {
		n.peers.news = n.now
	}
	if c.Raft != p.card.Raft || n.now-p.carded >= relayIdle {
		p.raftAt = n.now
	}
	advanced := c.Raft != p.card.Raft || c.Formed != p.card.Formed
	p.card, p.carded, p.hasCard, p.seen = *c, n.now, true, n.now
	if me, told := c.knows(n.meta.MyID); !told || me.Heard {
		p.deaf = 0
	} else if p.deaf == 0 {
		p.deaf = n.now
	}
	if c.Raft != 0 && c.Group == n.meta.Group {
		n.peers.name(c.Raft, from)
	}
	n.acquaint(p)
	n.judge(p)
	n.form()
	if advanced { // a newcomer does not wait for a tick at each step to its vote
		n.manage()
	}
}

// judge answers, as leader, a peer whose identity in the group is none, or not yet one.
func (n *Node) judge(p *peer) {
	c := p.card
	if !n.formed() || !n.leader.settled || c.Group != n.meta.Group || n.roster.members[c.Raft] != nil {
		return
	}
	if final, found := n.roster.departed(c.Raft); found {
		n.notify(p.id, notice{c.Group, c.Raft, final, math.MaxUint64})
	} else if c.Formed {
		n.notify(p.id, notice{c.Group, c.Raft, false, n.leader.term})
	} else if n.twin(p.id) && n.now-p.raftAt > twinAfter {
		n.event(Event{Kind: EventDuplicate, Peer: p.id, Group: n.meta.Group, Text: p.addr})
	}
}

// twin reports whether a member of that myid is alive under another identity.
func (n *Node) twin(id string) bool {
	return slices.ContainsFunc(n.roster.ids(), func(raft uint64) bool {
		return n.roster.members[raft].id == id && n.heardNow(raft)
	})
}

// fresh gives the peers whose cards count now, in order.
func (n *Node) fresh() []*peer {
	return slices.DeleteFunc(n.sortedPeers(), func(p *peer) bool { return !p.fresh(n.now) })
}

// nameOf gives the myid behind an identity in the group, or "".
func (n *Node) nameOf(raft uint64) string {
	if raft == n.meta.Raft {
		return n.meta.MyID
	}
	if n.roster != nil {
		if m := n.roster.members[raft]; m != nil {
			return m.id
		}
	}
	return n.peers.names[raft]
}

// ownForeign gives another formed group that this member sees by itself.
func (n *Node) ownForeign() GroupID {
	for _, p := range n.sortedPeers() {
		g, formed, at := p.card.Group, p.card.Formed, p.carded
		if !p.hasCard || n.now-p.carded >= foreignFresh {
			g, formed, at = p.group, p.group != 0, p.seen
		}
		if formed && g != n.meta.Group && n.now-at < foreignFresh && !slices.Contains(n.roster.fenced, g) {
			return g
		}
	}
	return 0
}
