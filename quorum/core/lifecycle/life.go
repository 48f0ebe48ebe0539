package lifecycle

import (
	"slices"

	"valkey/quorum/core/peers"
	"valkey/quorum/core/roster"
	"valkey/quorum/core/wire"
)

// Life is a sentinel's lifecycle state machine. A transition that changes which group the sentinel has promised to
// belong to has two steps. [Life.Begin] returns what must be written and enters Switching, and [Life.Commit] enters the
// new state once that is durable.
type Life struct {
	State State
	// Target equals State, except while Switching, when it is the state that follows.
	Target State
	// Meta is the state on disk, mainly the sentinel's promise to belong to a group.
	Meta wire.Meta

	table     *peers.Table
	random    func() uint64
	bootstrap bootstrap
	recovery  recovery
}

// New returns a Life in the state that disk describes.
func New(disk wire.State, table *peers.Table, random func() uint64) *Life {
	state := Pledged
	switch m := disk.Meta; {
	case m.Group == 0:
		state = Unbound
	case disk.Snapshot != nil:
		state = Member
	case m.IsFounder:
		state = Founding
	case m.Late:
		state = Joining
	}
	return &Life{State: state, Target: state, Meta: disk.Meta, table: table, random: random,
		bootstrap: bootstrap{table: table}, recovery: recovery{table: table}}
}

// Is reports whether the current state is in set, a union of State bits.
func (l *Life) Is(set State) bool { return l.State&set != 0 }

// Next returns the transition that the peers' announcements call for now, or the zero Transition.
func (l *Life) Next(log Log) Transition {
	own := &wire.Announcement{ID: l.Meta.MyID, Applied: log.Applied}
	switch l.State {
	case Unbound:
		return l.bootstrap.whileUnbound(own)
	case Founding:
		return l.bootstrap.whileFounding(own)
	case Pledged, Joining:
		return l.bootstrap.whileWaiting()
	case Member:
		return l.recovery.whileMember(log, l.bootstrap.ownNeed().Least)
	default:
		return Transition{}
	}
}

// Enter makes a transition that needs no write, Admit or Halt, if [Rules] allows it.
func (l *Life) Enter(c Cause) {
	if l.Is(Rules[c].From) {
		l.State, l.Target = Rules[c].To, Rules[c].To
	}
}

// Begin starts a transition, if [Rules] allows it. It returns the Meta to write to disk and, if this sentinel forms a
// group, that group's first roster (member list).
func (l *Life) Begin(t Transition, applied uint64) (meta wire.Meta, first *roster.Roster, ok bool) {
	rule, old := Rules[t.Cause], l.Meta
	if !l.Is(rule.From) {
		return old, nil, false
	}
	meta = wire.Meta{MyID: old.MyID, Boot: old.Boot, Retired: old.Retired}
	switch {
	case rule.Retires:
		meta.Retired = slices.Concat(old.Retired[max(0, len(old.Retired)+1-wire.HistoryMax):], []wire.GroupID{old.Group})
	case t.Cause == Form:
		meta, first = old, roster.New(old.Group, l.bootstrap.pledgers()...)
		// A group that inherits applied entries declares that it replaces the retired groups. A voter that was unreachable
		// when its group dissolved thus learns of that too, even if it trusts none of the other members.
		if applied > 0 {
			first.Replaces = old.Retired
		}
	case rule.To == Pledged || rule.To == Joining:
		meta.Group = t.Group
		meta.Raft = wire.Identity(l.random())
		meta.Founder = t.Founder
		meta.Late = rule.To == Joining
	case rule.To == Founding || rule.To == Member:
		meta.Group, meta.Raft = wire.GroupID(wire.Identity(l.random())), wire.Identity(l.random())
		meta.Founder, meta.IsFounder = old.MyID, true
		if rule.To == Member {
			first = l.successor(meta)
		}
	}
	if t.Cause == Recover {
		l.recovery.recovered, l.recovery.replaced = meta.Group, l.table.Self.Roster
	}
	l.State = Switching
	l.Target = rule.To
	l.recovery.rank = 0
	return meta, first, true
}

// successor returns the roster (member list) of a new group with only this sentinel. It replaces the group that the
// sentinel belongs to, or has promised to join.
func (l *Life) successor(meta wire.Meta) *roster.Roster {
	t := l.table
	r := roster.New(meta.Group, &roster.Member{Raft: meta.Raft, ID: meta.MyID, Addr: t.Addr})
	if t.Self.Roster != nil {
		r.Succeed(t.Self.Roster)
		return r
	}
	if l.Meta.Group != 0 {
		r.Replaces = []wire.GroupID{l.Meta.Group}
	}
	for _, p := range t.Live { // Without an earlier roster to inherit trust from, trust the live peers.
		r.Trust(p.Addr)
	}
	return r
}

// Commit ends a transition whose Meta is durable.
func (l *Life) Commit(meta wire.Meta) {
	l.Meta, l.State = meta, l.Target
	l.bootstrap.founderSeen, l.bootstrap.founderAddr = l.table.Now, ""
	if l.State == Founding { // The time that the peers get to promise to join starts now.
		l.table.ChangedAt = l.table.Now
	}
}

// SetExpect changes how many sentinels it takes to form a group.
func (l *Life) SetExpect(e Expect) {
	if l.bootstrap.expect != e {
		l.bootstrap.expect = e
		l.table.ChangedAt = l.table.Now
		l.table.NewsAt = l.table.Now
	}
}

// Need is how many sentinels would have to promise to join, for a group to be formed now.
func (l *Life) Need() Expect { return l.bootstrap.need() }

// Recovered reports whether this process formed the current group to replace one that had lost its majority for good
// (the transition Recover).
func (l *Life) Recovered() bool { return l.Is(Member) && l.recovery.recovered == l.Meta.Group }

// Waiting reports whether this sentinel is trying to become a member.
func (l *Life) Waiting() bool {
	return l.Is(Founding|Pledged|Joining) || l.Is(Unbound) && l.bootstrap.expect.Sentinels > 0
}

// WaitingFor returns why this sentinel is not a member yet, and the myid of the peer concerned, if any.
func (l *Life) WaitingFor() (peer, reason string) { return l.bootstrap.waitingFor() }

// Announcement returns what this sentinel currently tells its peers about itself.
func (l *Life) Announcement(log Log) wire.Announcement {
	m, need := l.Meta, l.bootstrap.ownNeed()
	a := wire.Announcement{ID: m.MyID, Addr: l.table.Addr, Retired: m.Retired, Peers: l.table.Neighbors(),
		Need: uint64(need.Sentinels), Least: uint64(need.Least), Known: uint64(l.table.Known())}
	if !l.Is(Switching | Halted) {
		a.Group = m.Group
		a.Raft = m.Raft
		a.Founder = m.Founder
		a.IsFounder = m.IsFounder
		a.Applied = log.Applied
	}
	if l.Is(Member) {
		a.Formed = true
		a.Leading = log.Leading
		a.InContact = log.InContact
		a.Replaces, a.Applied = l.table.Self.Roster.Replaces, l.recovery.rank
	}
	return a
}
