// Package peers is a member's transport and failure detector. It tracks which other sentinels exist, how recently each
// was heard, and by which path a message reaches it.
//
// [Table] holds what discovery and the peers' own announcements have said. [Table.Observe] turns that into one [Status]
// for each peer and each member of the group; the packages above read the status and keep no timers for peers.
// [Transport] routes messages, through a third sentinel (a relay) where needed. Nothing here is durable, and no
// agreement depends on it alone.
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
	// knownMax is how many peers a member remembers. excludedMax is how many it remembers in addition among those that a
	// static list excludes.
	knownMax    = 256
	excludedMax = 64
	// identitiesMax limits the size of Table.identities.
	identitiesMax = 4 * wire.MembersMax
)

// Contact is another sentinel as discovery shows it.
type Contact struct {
	// ID is the sentinel's myid. It is empty for a static peer that is listed by address only.
	ID string
	// Addr is the host:port that the sentinel announces.
	Addr string
	// Group is the group that the sentinel says it belongs to, or 0 if it names none.
	Group wire.GroupID
}

// Self is what the local member knows of itself: the group that it is bound to, and that group's roster and leader.
type Self struct {
	wire.Meta
	// Roster is nil until this sentinel has the group's state.
	Roster *roster.Roster
	// Leader is the leader's Raft node id, or 0 if unknown.
	Leader uint64
}

// Peer is another sentinel, whether a member or not.
type Peer struct {
	Contact
	// Said is the peer's last announcement, or zero before the first.
	Said wire.Announcement

	// Status, Direct and Settled are computed by Observe.
	Status Status // Absent, Recent or Present, by the age of its last announcement
	Direct bool   // The peer is heard without a relay.
	// Settled is set if the peer has been Present under the same Raft node id for LostAfter.
	Settled bool

	// Discovered says that discovery or the static list has shown the peer. Otherwise it has only introduced itself, or
	// was introduced by another peer.
	Discovered bool
	// Reached is the address at which the peer answered when this member dialled. Unlike Addr, a peer cannot just announce
	// it.
	Reached string

	// SaidAt is when Said arrived.
	SaidAt time.Duration
	// MovedAt is when Addr last changed.
	MovedAt time.Duration

	// excluded is set if the static list excludes the peer. It is still sent announcements, so that two groups know of
	// each other.
	excluded bool
	// since is when the peer began to announce its current identity without a break.
	since time.Duration
	// seenAt is when discovery or an announcement last showed the peer.
	seenAt time.Duration
	// directAt is when the peer's last unrelayed message arrived, or 0 if none has.
	directAt time.Duration
	// deafSince is when the peer began to announce that it does not hear this member, or 0 if it does hear it.
	deafSince time.Duration
	// via is the myid of the relay through which the peer's messages are currently accepted.
	via string
	// viaAt is when the last message through via arrived.
	viaAt time.Duration
}

// At reports whether the peer announces addr and was also reached there.
func (p *Peer) At(addr string) bool { return p.Addr == addr && p.Reached == addr }

func (p *Peer) move(addr string, now time.Duration) {
	if addr != "" && addr != p.Addr {
		p.Addr, p.MovedAt = addr, now
	}
}

// Member is a member from the roster, together with what the local member has heard from it.
type Member struct {
	*roster.Member
	Voter  bool
	Status Status
	// Silence is the time since anything arrived from this identity by any path, or since this process started.
	Silence time.Duration
	// Peer is nil unless the sentinel with this myid currently announces this identity.
	Peer *Peer
}

// identity is what messages have shown about one raft identity.
type identity struct {
	name string
	// heardAt is when the identity's last raft message arrived.
	heardAt time.Duration
	heard   bool
}

// Table is the set of known sentinels. A sentinel that was seen once stays, and counts towards the majority that a new
// group needs, until an operator makes the table forget it, or it is gone and another has its address.
type Table struct {
	Self Self
	// Addr is the address at which this member is reached.
	Addr string
	// MovedAt is when Addr last changed.
	MovedAt time.Duration
	// Now is the time of the last Observe.
	Now     time.Duration
	Started time.Duration

	// Live are the peers that were heard within RecentFor, in the order of their myids. Members are the members in
	// Self.Roster, in the roster's order and including this one. Observe rebuilds both lists.
	Live    []*Peer
	Members []Member

	// ChangedAt is when the number of live peers, or the group size that one of them requires, last changed. NewsAt is
	// when this member or a peer without a group last saw a new sentinel. Bootstrap waits until both are old enough.
	ChangedAt time.Duration
	NewsAt    time.Duration

	// static lists the only peers that may be members; nil allows all.
	static []Contact
	// known is sorted by myid, so that every run is deterministic.
	known []*Peer
	// forgotten maps the myid of each forgotten peer to its Peer.Reached. That has to be kept, because a link that stays
	// up does not report it again.
	forgotten  map[string]string
	identities map[uint64]identity
}

// NewTable starts a table. Static lists the only peers that may belong, by myid or by address; nil allows all.
func NewTable(addr string, static []Contact, now time.Duration) *Table {
	return &Table{Addr: addr, static: static, Now: now, Started: now, ChangedAt: now, NewsAt: now,
		forgotten: map[string]string{}, identities: map[uint64]identity{}}
}

// Get returns the peer with the given myid, or nil if it is unknown.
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

// inFleet reports whether p could be a member. A member of another group that discovery has never shown belongs to
// another fleet.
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

// add returns the peer with the given myid, and creates it if it is acceptable and the table has space. If speaks is
// set (the peer sent an announcement), it may evict a peer that never answered. A peer from discovery may not: hellos
// repeat, so such peers would evict each other for ever.
func (t *Table) add(id, addr string, speaks bool) *Peer {
	listed := slices.ContainsFunc(t.static, func(c Contact) bool { return c.ID == id || c.ID == "" && c.Addr == addr })
	excluded := t.static != nil && !listed
	if p := t.Get(id); p != nil {
		p.excluded = p.excluded && excluded
		return p
	}
	_, forgotten := t.forgotten[id]
	forgotten = forgotten && !t.Self.Roster.Has(id) // A forgotten peer may have become a member since.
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

// Discover records a peer that discovery shows.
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

// Reach records that a peer has answered a dial at addr. A member is dialled from the roster, and may answer before
// anything else has shown it, so it is added here: a link that stays up is not reported again.
func (t *Table) Reach(id, addr string) {
	p := t.Get(id)
	if p == nil && t.Self.Roster.Has(id) {
		p = t.add(id, addr, true)
	}
	if p != nil {
		p.Reached = addr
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

// DropSilent drops the peers that are not members and have not been seen for limit.
func (t *Table) DropSilent(limit time.Duration) {
	t.known = slices.DeleteFunc(t.known, func(p *Peer) bool { return t.Now-p.seenAt >= limit && !t.Self.Roster.Has(p.ID) })
}

// Sweep drops the peers that are gone and whose address another sentinel has taken, so that a sentinel that comes back
// with an empty folder counts once.
func (t *Table) Sweep() {
	gone := func(p *Peer) bool { return t.Now-p.seenAt > RecentFor }
	taken := map[string]bool{t.Addr: true}
	for _, p := range t.known {
		taken[p.Addr] = taken[p.Addr] || !gone(p)
	}
	t.known = slices.DeleteFunc(t.known, func(p *Peer) bool { return p.Addr != "" && taken[p.Addr] && gone(p) })
}

// Announced records a peer's valid announcement, and adds the sentinels that the peer hears. It returns the peer, or
// nil if the table does not accept it.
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

// Heard records a valid raft message from the peer id under the identity raft.
func (t *Table) Heard(id string, raft uint64) { t.note(raft, identity{id, t.Now, true}) }

// note stores what is known of a Raft node id. If the map is full it first drops all non-members, which are added again
// with their next message.
func (t *Table) note(raft uint64, who identity) {
	if len(t.identities) >= identitiesMax {
		maps.DeleteFunc(t.identities, func(raft uint64, _ identity) bool { return t.Self.Roster.Member(raft) == nil })
	}
	t.identities[raft] = who
}

// NameOf returns the myid of the sentinel with the Raft node id raft in this group, or "" if it is unknown.
func (t *Table) NameOf(raft uint64) string {
	if m := t.Self.Roster.Member(raft); m != nil {
		return m.ID
	}
	return t.identities[raft].name
}

// InGroup reports whether a peer belongs to this member's group, or has pledged to join it.
func (t *Table) InGroup(p *Peer) bool { return p.Said.Group != 0 && p.Said.Group == t.Self.Group }

// related reports whether p announces the same group as this member, or may yet end up in it because neither of the two
// is a member of any group.
func (t *Table) related(p *Peer) bool {
	return p.Said.Group == t.Self.Group || !p.Said.Formed && t.Self.Roster == nil
}

// Links lists the peers to keep a link to, sorted by myid: all known ones, and the members of the group.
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

// Neighbors returns the list of other sentinels for this member's announcement.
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

// Unheard returns the myids of the members that m does not hear directly, by its last announcement.
func (t *Table) Unheard(m Member) (ids []string) {
	var neighbors []wire.Neighbor
	if m.Raft == t.Self.Raft {
		neighbors = t.Neighbors()
	} else if m.Peer != nil {
		neighbors = m.Peer.Said.Peers
	}
	for _, n := range neighbors {
		if !n.Heard && t.Self.Roster.Is(n.Raft, n.ID) {
			ids = append(ids, n.ID)
		}
	}
	return ids
}
