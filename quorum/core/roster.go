package core

import (
	"fmt"
	"maps"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"
)

// roster is the part of the agreed state that is not the machine's: who belongs to the group, and what has been applied
// for whom. Like the machine it changes only as entries are applied, so that it is the same at equal indexes.
type roster struct {
	group   GroupID
	fenced  []GroupID // groups in whose place an operator put this one
	places  []string  // addresses of those with whom it was formed, that took their places, or that RESET found
	members map[uint64]*member
	gone    []departed // the last listMax that left
}

// member is one that belongs.
type member struct {
	id      string
	addr    string
	leaving leaving
	window  window
}

// leaving says whether an operator wants a member gone.
type leaving byte

const (
	stays   leaving = iota
	removed         // for good: it stays out until its process starts anew
	pruned          // because nobody heard it: it may come back
)

// departed is an identity that left, so that its owner can be told.
type departed struct {
	raft  uint64
	final bool
}

// member gives a member of this member's group, nil for none.
func (n *Node) member(raft uint64) *member {
	if n.roster == nil {
		return nil
	}
	return n.roster.members[raft]
}

func newRoster(group GroupID) *roster {
	return &roster{group: group, members: map[uint64]*member{}}
}

func (r *roster) remove(raft uint64) {
	m := r.members[raft]
	if m == nil {
		return
	}
	delete(r.members, raft)
	r.gone = append(r.gone, departed{raft, m.leaving == removed})
	if n := len(r.gone); n > listMax {
		r.gone = slices.Delete(r.gone, 0, n-listMax)
	}
}

// departed looks an identity up among those that left.
func (r *roster) departed(raft uint64) (final, found bool) {
	if r == nil {
		return false, false
	}
	i := slices.IndexFunc(r.gone, func(d departed) bool { return d.raft == raft })
	if i < 0 {
		return false, false
	}
	return r.gone[i].final, true
}

// settle notes an address as one that a voter had from the beginning, or took over.
func (r *roster) settle(addr string) {
	if !slices.Contains(r.places, addr) {
		r.places = append(r.places, addr)
		r.places = r.places[max(0, len(r.places)-placesMax):]
	}
}

// moved gives a member another address.
func (r *roster) moved(m *member, addr string) {
	if slices.Contains(r.places, m.addr) {
		r.settle(addr)
	}
	m.addr = addr
}

// succeed has one that gets the vote of another identity of its own be no more of a stranger than that was.
func (r *roster) succeed(changes []*pb.ConfChangeSingle) {
	for _, add := range changes {
		for _, drop := range changes {
			m, old := r.members[add.GetNodeId()], r.members[drop.GetNodeId()]
			if add.GetType() == pb.ConfChangeAddNode && drop.GetType() == pb.ConfChangeRemoveNode && m != nil && old != nil &&
				m.id == old.id && slices.Contains(r.places, old.addr) {
				r.settle(m.addr)
			}
		}
	}
}

// rosterVersion is the first byte of a group's snapshot.
const rosterVersion = 2

// encode gives a group's snapshot: the roster, then the machine's state.
func (r *roster) encode(machine []byte) []byte {
	e := encoder{make([]byte, 0, len(machine)+256*(1+len(r.members)))}
	e.byte(rosterVersion)
	e.fixed(uint64(r.group))
	e.groups(r.fenced)
	e.uint(uint64(len(r.places)))
	for _, addr := range r.places {
		e.string(addr)
	}
	e.uint(uint64(len(r.members)))
	for _, raft := range slices.Sorted(maps.Keys(r.members)) {
		m := r.members[raft]
		e.fixed(raft)
		e.string(m.id)
		e.string(m.addr)
		e.byte(byte(m.leaving))
		e.uint(m.window.top)
		for _, w := range m.window.bits {
			e.fixed(w)
		}
	}
	e.uint(uint64(len(r.gone)))
	for _, g := range r.gone {
		e.fixed(g.raft)
		e.bool(g.final)
	}
	e.b = append(e.b, machine...)
	return e.b
}

// decodeRoster reads a group's snapshot.
func decodeRoster(b []byte) (r *roster, machine []byte, err error) {
	d := decoder{b: b}
	version := d.byte()
	if d.err == nil && (version < 1 || version > rosterVersion) {
		return nil, nil, fmt.Errorf("quorum: snapshot of version %d, this one knows %d", version, rosterVersion)
	}
	r = newRoster(GroupID(d.fixed()))
	r.fenced = d.groups()
	if version > 1 {
		for range d.count(1) {
			r.settle(d.name())
		}
	}
	for range d.count(8 + 8*proposalsMax/64) {
		raft := d.fixed()
		m := &member{id: d.name(), addr: d.name(), leaving: leaving(d.byte()), window: window{top: d.uint()}}
		for i := range m.window.bits {
			m.window.bits[i] = d.fixed()
		}
		if m.leaving > pruned {
			d.fail()
		}
		if r.members[raft] = m; version == 1 {
			r.settle(m.addr)
		}
	}
	for range d.count(9) {
		r.gone = append(r.gone, departed{d.fixed(), d.bool()})
	}
	return r, d.b, d.err
}
