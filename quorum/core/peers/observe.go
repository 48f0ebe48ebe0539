package peers

import (
	"slices"
	"time"

	"valkey/quorum/core/roster"
	"valkey/quorum/core/wire"
)

// Observe advances the clock and recomputes the Status of every peer and member. It is the only place that turns the
// time since a message into a verdict. Call it again after the table or Self has changed.
func (t *Table) Observe(now time.Duration, self Self) {
	if self.Raft != t.Self.Raft {
		clear(t.identities)
	}
	t.Now, t.Self = now, self
	live := len(t.Live)
	t.Live = t.Live[:0]
	for _, p := range t.known {
		patience := PresentFor
		if self.Roster.Member(p.Said.Raft) != nil && (self.Leader == self.Raft || self.Leader == p.Said.Raft) {
			patience = relayAfter
		}
		p.Direct = p.directAt != 0 && now-p.directAt < patience
		p.Status = t.byAge(p.Said.ID != "" && !p.excluded, p.SaidAt)
		if p.Status >= Recent {
			t.Live = append(t.Live, p)
		}
		p.Settled = p.Status == Present && now-p.since >= LostAfter
	}
	if len(t.Live) != live {
		t.ChangedAt = now
	}
	t.Members = t.Members[:0]
	if self.Roster != nil {
		for _, m := range self.Roster.Members {
			t.Members = append(t.Members, t.member(m))
		}
	}
}

func (t *Table) byAge(ever bool, at time.Duration) Status {
	switch {
	case !ever || t.Now-at >= RecentFor:
		return Absent
	case t.Now-at >= PresentFor:
		return Recent
	}
	return Present
}

func (t *Table) member(listed *roster.Member) Member {
	m := Member{Member: listed, Voter: t.Self.Roster.Votes(listed.Raft), Status: Active}
	if m.Raft == t.Self.Raft {
		return m
	}
	id := t.identities[m.Raft]
	heardAt := id.heardAt
	if p := t.Get(m.ID); p != nil && p.Said.Raft == m.Raft {
		m.Peer, heardAt = p, max(heardAt, p.SaidAt)
	}
	m.Silence = t.Now - max(heardAt, t.Started)
	switch {
	case t.IsActive(m.Raft):
	case m.Silence >= LostAfter && t.displaced(listed):
		m.Status = Lost
	default:
		m.Status = t.byAge(id.heard || m.Peer != nil, heardAt)
	}
	return m
}

// displaced reports whether another sentinel has taken over m's address or myid. That is either the local sentinel, or
// a peer that has been there for LostAfter, has answered a dial, and either waits to join this group or belongs to
// another group that has a leader.
func (t *Table) displaced(m *roster.Member) bool {
	for _, p := range t.Live {
		succeeds := p.At(m.Addr) || p.ID == m.ID && p.At(p.Addr)
		if p.Settled && succeeds && p.Said.Raft != m.Raft && (t.InGroup(p) || t.InRivalGroup(p)) {
			return true
		}
	}
	return m.Addr == t.Addr
}

// IsActive reports whether the Raft node id raft is this member's own, or has sent a raft message within ActiveFor. It
// need not be in the roster: the leader may have joined after the last configuration change applied here, and an
// outgoing voter has already left the roster.
func (t *Table) IsActive(raft uint64) bool {
	id := t.identities[raft]
	return raft == t.Self.Raft || id.heard && t.Now-id.heardAt < ActiveFor
}

// InRivalGroup reports whether a peer is present and belongs to another group that has a leader, and that this
// member's group has not replaced.
func (t *Table) InRivalGroup(p *Peer) bool {
	return p.Status == Present && p.Said.InContact && t.foreign(p.Said.Group)
}

func (t *Table) foreign(g wire.GroupID) bool {
	return g != 0 && g != t.Self.Group && !slices.Contains(t.Self.Roster.Replaces, g)
}

// foreignFor is how long Foreign keeps reporting another sentinel group after it was last seen.
const foreignFor = 30 * time.Second

// Foreign returns another formed group that this member sees, even among peers that a static list excludes, or 0 if
// there is none.
func (t *Table) Foreign() wire.GroupID {
	for _, p := range t.known {
		group, formed := p.Said.Group, p.Said.Formed
		if p.Said.ID == "" || t.Now-p.SaidAt >= foreignFor {
			group, formed = p.Group, t.Now-p.seenAt < foreignFor
		}
		if formed && t.foreign(group) {
			return group
		}
	}
	return 0
}

// Vouches reports whether an announcement names one of the other members in the local roster. Its sender then shares
// this group's history, even if it joined after the last configuration change applied here.
func (t *Table) Vouches(a *wire.Announcement) bool {
	return slices.ContainsFunc(a.Peers, func(n wire.Neighbor) bool {
		return n.Raft != t.Self.Raft && t.Self.Roster.Is(n.Raft, n.ID)
	})
}

// Owns reports whether the peer with the myid id may use the Raft node id raft in this group. The roster decides. For a
// node id that is not in the roster yet, a member's announcement decides. A sentinel without a roster believes the
// group's founder, and any peer that has the group's state.
func (t *Table) Owns(id string, raft uint64) bool {
	r := t.Self.Roster
	if m := r.Member(raft); m != nil {
		return m.ID == id
	}
	// The founder's last announcement may predate the group: a peer's two streams can overtake each other.
	if r == nil && id == t.Self.Founder {
		return wire.IsIdentity(raft)
	}
	return wire.IsIdentity(raft) && slices.ContainsFunc(t.Live, func(p *Peer) bool {
		credible := t.InGroup(p) && p.Said.Formed && (r == nil || r.Is(p.Said.Raft, p.ID))
		n, _ := p.Said.Neighbor(id)
		return credible && (n.Raft == raft || p.ID == id && p.Said.Raft == raft)
	})
}
