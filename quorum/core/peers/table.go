// Package peers is a member's transport and failure detector: which other sentinels exist, how alive each one is, and
// by which way a message reaches it.
//
// [Table] holds what discovery and the peers themselves have said. [Table.Observe] turns that into one [Status] for
// each peer and each member of the group; the rules above this package read the status and keep no timers for peers.
// [Transport] routes messages, through a third sentinel where needed. Nothing here is durable, and nothing that is
// agreed rests on it alone.
package peers

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"valkey/quorum/core/roster"
	"valkey/quorum/core/wire"
)

const (
	// knownMax is how many peers a member remembers, and excludedMax how many more that a static list excludes.
	knownMax    = 256
	excludedMax = 64
	// identitiesMax bounds the identities that a member keeps a name and a time for.
	identitiesMax = 4 * wire.MembersMax
)

// Contact is another sentinel as discovery shows it.
type Contact struct {
	ID    string       // its myid; empty in a static list that knows addresses only
	Addr  string       // host:port of its own port, as announced
	Group wire.GroupID // the group that it says it belongs to, 0 if it says nothing
}

// Self is this member's own place, as far as it is durable.
type Self struct {
	wire.Meta
	Roster *roster.Roster // nil until it holds the group's state
	Leader uint64         // 0 if unknown
}

// Peer is another sentinel, whether a member or not.
type Peer struct {
	Contact
	Said wire.Announcement // its last announcement; zero before the first

	// Observe sets these three.
	Status  Status // Absent, Recent or Present, by its announcements
	Direct  bool   // it is heard without a relay
	Settled bool   // it has been Present under the same identity for LostAfter

	// Discovered says that discovery or the static list has shown it. Otherwise it has only introduced itself, or was
	// introduced by a peer.
	Discovered bool
	// Reached is the address at which it answered when this member dialled. Unlike Addr, a peer cannot just announce it.
	Reached string

	SaidAt  time.Duration // when Said came
	MovedAt time.Duration // when Addr changed

	excluded  bool          // by the static list: it is only shown announcements, so that two groups know of each other
	since     time.Duration // when it began to announce its present identity without a break
	seenAt    time.Duration // by discovery or by an announcement
	directAt  time.Duration // of its last message that was not relayed; 0 is never
	deafSince time.Duration // since when it says that it does not hear this member; 0 if it does
	via       string        // the relay whose messages from it are accepted
	viaAt     time.Duration // when the last of them came
}

// At reports whether the peer has an address and was reached there.
func (p *Peer) At(addr string) bool { return p.Addr == addr && p.Reached == addr }

func (p *Peer) move(addr string, now time.Duration) {
	if addr != "" && addr != p.Addr {
		p.Addr, p.MovedAt = addr, now
	}
}

// Member is a member of the group with what this one has heard from it.
type Member struct {
	*roster.Member
	Voter   bool
	Status  Status
	Silence time.Duration // since anything came from this identity by any way, or since this process started
	Peer    *Peer         // nil unless its sentinel announces this identity
}

// identity is what messages have shown about one raft identity.
type identity struct {
	name    string
	heardAt time.Duration // of its last raft message
	heard   bool
}

// Table is the set of known sentinels. A sentinel that was seen once stays, and counts towards the majority that a new
// group needs, until an operator has it forgotten or it is gone and another has its address.
type Table struct {
	Self    Self
	Addr    string        // where this member is reached
	MovedAt time.Duration // when that changed
	Now     time.Duration // of the last Observe
	Started time.Duration

	// Live are the peers that are at least Recent, in the order of their myids. Members are those of Self.Roster, in
	// its order and including this one. Observe rebuilds both.
	Live    []*Peer
	Members []Member

	// ChangedAt is when the number of live peers or what one of them needs last changed. NewsAt is when this member or
	// a peer without a group last saw a new sentinel. Bootstrap waits for both to lie in the past.
	ChangedAt time.Duration
	NewsAt    time.Duration

	static     []Contact         // nil allows all
	known      []*Peer           // in the order of their myids, so that every run is the same
	forgotten  map[string]string // to Peer.Reached: a link that stays up does not greet again
	identities map[uint64]identity
}

// NewTable starts a table. Static lists the only peers that may belong, by myid or by address; nil allows all.
func NewTable(addr string, static []Contact, now time.Duration) *Table {
	return &Table{Addr: addr, static: static, Now: now, Started: now, ChangedAt: now, NewsAt: now,
		forgotten: map[string]string{}, identities: map[uint64]identity{}}
}

// Get looks a peer up; nil if it is unknown.
func (t *Table) Get(id string) *Peer {
	if i, found := t.search(id); found {
		return t.known[i]
	}
	return nil
}

func (t *Table) search(id string) (i int, found bool) {
	return slices.BinarySearchFunc(t.known, id, func(p *Peer, id string) int { return cmp.Compare(p.ID, id) })
}

// Known counts the sentinels that may belong to a group, this one included.
func (t *Table) Known() int { return 1 + t.count(t.inFleet) }

// Here counts the known sentinels that are live, and this one.
func (t *Table) Here() int {
	return 1 + t.count(func(p *Peer) bool { return t.inFleet(p) && p.Status >= Recent })
}

// inFleet leaves out a member of another group that discovery has never shown: it belongs to another fleet.
func (t *Table) inFleet(p *Peer) bool {
	return !p.excluded && (p.Discovered || !p.Said.Formed || t.InGroup(p))
}

func (t *Table) count(match func(*Peer) bool) (n int) {
	for _, p := range t.known {
		if match(p) {
			n++
		}
	}
	return n
}

// add gives a peer, and makes it if it is welcome and there is room. A peer that speaks for itself may take the room
// of one that never answered. A hello may not: hellos repeat, so they would push each other out for ever.
func (t *Table) add(id, addr string, speaks bool) *Peer {
	listed := slices.ContainsFunc(t.static, func(c Contact) bool { return c.ID == id || c.ID == "" && c.Addr == addr })
	excluded := t.static != nil && !listed
	if p := t.Get(id); p != nil {
		p.excluded = p.excluded && excluded
		return p
	}
	_, forgotten := t.forgotten[id]
	forgotten = forgotten && !t.Self.Roster.Has(id) // an earlier pledge may have made it a member
	badName := id == "" || id == t.Self.MyID || max(len(id), len(addr)) > wire.NameMax
	alike := t.count(func(p *Peer) bool { return p.excluded == excluded })
	if forgotten || badName || excluded && alike >= excludedMax {
		return nil
	}
	if !excluded && alike >= knownMax {
		ghost := slices.IndexFunc(t.known, func(p *Peer) bool {
			return !p.excluded && p.Said.ID == "" && p.Reached == "" && !t.Self.Roster.Has(p.ID)
		})
		if !speaks || ghost < 0 {
			return nil
		}
		t.known = slices.Delete(t.known, ghost, ghost+1)
	}
	if !excluded {
		t.NewsAt = t.Now
	}
	p := &Peer{Contact: Contact{ID: id, Addr: addr}, seenAt: t.Now, excluded: excluded, Discovered: listed}
	i, _ := t.search(id)
	t.known = slices.Insert(t.known, i, p)
	return p
}

// Discover notes what discovery shows.
func (t *Table) Discover(c Contact) {
	reached := t.forgotten[c.ID]
	delete(t.forgotten, c.ID)
	if p := t.add(c.ID, c.Addr, false); p != nil && len(c.Addr) <= wire.NameMax {
		p.move(c.Addr, t.Now)
		p.Group = c.Group
		p.seenAt = t.Now
		p.Discovered = true
		p.Reached = cmp.Or(p.Reached, reached)
	}
}

// Forget drops a peer that is not a member, and ignores it until discovery shows it again.
func (t *Table) Forget(id string) {
	if t.Self.Roster.Has(id) {
		return
	}
	reached := t.forgotten[id]
	if i, found := t.search(id); found {
		reached = t.known[i].Reached
		t.known = slices.Delete(t.known, i, i+1)
	}
	if len(t.forgotten) < knownMax {
		t.forgotten[id] = reached
	}
}

// DropSilent drops the peers that are not members and were not seen for that long.
func (t *Table) DropSilent(limit time.Duration) {
	t.known = slices.DeleteFunc(t.known, func(p *Peer) bool { return t.Now-p.seenAt >= limit && !t.Self.Roster.Has(p.ID) })
}

// Sweep drops the peers that are gone and whose address another has, so that a sentinel that comes back with an empty
// folder counts once.
func (t *Table) Sweep() {
	gone := func(p *Peer) bool { return t.Now-p.seenAt > RecentFor }
	taken := map[string]bool{t.Addr: true}
	for _, p := range t.known {
		taken[p.Addr] = taken[p.Addr] || !gone(p)
	}
	t.known = slices.DeleteFunc(t.known, func(p *Peer) bool { return p.Addr != "" && taken[p.Addr] && gone(p) })
}

// Announced notes a peer's valid announcement, and meets the sentinels that it hears. It gives nil for a peer that
// the table does not take.
func (t *Table) Announced(a *wire.Announcement) *Peer {
	p := t.add(a.ID, a.Addr, true)
	if p == nil {
		return nil
	}
	if a.Need != p.Said.Need || a.Least != p.Said.Least {
		t.ChangedAt = t.Now
	}
	if !a.Formed && a.Known > p.Said.Known {
		t.NewsAt = t.Now
	}
	if a.Raft != p.Said.Raft || p.Status < Present {
		p.since = t.Now
	}
	p.deafSince = cmp.Or(p.deafSince, t.Now)
	if !a.DeafTo(t.Self.MyID) {
		p.deafSince = 0
	}
	p.Said = *a
	p.SaidAt = t.Now
	p.seenAt = t.Now
	p.move(a.Addr, t.Now)
	if _, known := t.identities[a.Raft]; !known && t.InGroup(p) {
		t.note(a.Raft, identity{name: p.ID})
	}
	for _, n := range a.Peers {
		if n.Heard && t.related(p) && t.Get(n.ID) == nil {
			t.add(n.ID, n.Addr, false)
		}
	}
	return p
}

// Heard notes a sound raft message.
func (t *Table) Heard(id string, raft uint64) { t.note(raft, identity{id, t.Now, true}) }

// note keeps the members' entries when the map is full; the others come again with their next message.
func (t *Table) note(raft uint64, who identity) {
	if len(t.identities) >= identitiesMax {
		maps.DeleteFunc(t.identities, func(raft uint64, _ identity) bool { return t.Self.Roster.Member(raft) == nil })
	}
	t.identities[raft] = who
}

// NameOf gives the myid behind an identity in the group, or "".
func (t *Table) NameOf(raft uint64) string {
	if m := t.Self.Roster.Member(raft); m != nil {
		return m.ID
	}
	return t.identities[raft].name
}

// InGroup reports whether a peer belongs or is pledged to this member's group.
func (t *Table) InGroup(p *Peer) bool { return p.Said.Group != 0 && p.Said.Group == t.Self.Group }

// related reports whether a peer has to do with the same group, or may yet: neither of the two holds a group's state.
func (t *Table) related(p *Peer) bool {
	return p.Said.Group == t.Self.Group || !p.Said.Formed && t.Self.Roster == nil
}

// Links lists the peers to keep a link to, in order: all known ones, and the members of the group.
func (t *Table) Links() (out []Contact) {
	for _, p := range t.known {
		if p.Addr != "" {
			out = append(out, p.Contact)
		}
	}
	for _, m := range t.Members {
		if m.ID != t.Self.MyID {
			out = append(out, Contact{ID: m.ID, Addr: m.Addr})
		}
	}
	slices.SortStableFunc(out, func(a, b Contact) int { return cmp.Compare(a.ID, b.ID) })
	return slices.CompactFunc(out, func(a, b Contact) bool { return a.ID == b.ID })
}

// Neighbors gives what this member's announcement says about others.
func (t *Table) Neighbors() []wire.Neighbor {
	out := make([]wire.Neighbor, 0, len(t.Live))
	for _, m := range t.Members {
		p := t.Get(m.ID)
		if m.Raft != t.Self.Raft {
			out = append(out, wire.Neighbor{ID: m.ID, Addr: m.Addr, Raft: m.Raft, Heard: p != nil && p.Direct})
		}
	}
	for _, p := range t.Live {
		if t.related(p) && p.Direct && !t.Self.Roster.Has(p.ID) {
			out = append(out, wire.Neighbor{ID: p.ID, Addr: p.Addr, Heard: true})
		}
	}
	return out[:min(len(out), wire.MembersMax)]
}
