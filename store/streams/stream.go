// Package streams is the kind of streams: entries under growing IDs, and groups of consumers that read them.
//
// Entries lie in nodes, under a spine that finds them by ID. A node is a listpack in the form that Valkey gives it
// (node.go), and ends where Valkey would end it, as XTRIM ~, XINFO and RDB files show the nodes. What a group has
// delivered and nobody has acknowledged lies in packed runs of some ten bytes for each entry (queue.go), once in the
// order of the group and once in that of the consumer.
//
// All of it is in the arena; the body of the value is one reference to the root. A view, such as Stream or Group, is
// good until what it shows is deleted. A reader starts with stream.go, then node.go and group.go.
package streams

import (
	"bytes"
	"encoding/binary"
	"slices"
	"unsafe"

	"valkey/store"
	"valkey/store/mem"
	"valkey/store/spine"
)

// root is what a stream is, in the arena.
type root struct {
	length  uint64 // entries that are not deleted
	added   uint64 // entries that there ever were
	last    ID     // of the entry that was added last, or what XSETID made of it
	first   ID     // of the first entry, zero if there is none
	deleted ID     // the highest that XDEL deleted
	bytes   uint64 // of everything, the root too
	nodes   mem.Ref
	groups  directory[group]
	dedup   mem.Ref // or 0
}

const (
	rootBytes = int(unsafe.Sizeof(root{}))
	bodyBytes = 8
)

// Stream is a view of a stream.
type Stream struct {
	a      *mem.Arena
	limits *store.Limits
	cuts   *cuts // that go through it in pieces, or nil
	ref    mem.Ref
}

// Of returns the stream that a value is.
func Of(v store.Value) Stream {
	c, _ := v.Cuts.(*cuts)
	return Stream{v.Arena, &v.Limits, c, mem.Ref(binary.LittleEndian.Uint64(v.Body))}
}

// Open returns the stream that an Edit changes, and makes it if there is none yet.
func Open(ed *store.Edit) Stream {
	v := ed.Value()
	if len(v.Body) > 0 {
		return Of(v)
	}
	s := create(v.Arena, &v.Limits)
	binary.LittleEndian.PutUint64(ed.Resize(store.StreamNodes, bodyBytes).Body, uint64(s.ref))
	return s
}

// create makes an empty stream.
func create(a *mem.Arena, limits *store.Limits) Stream {
	s := Stream{a, limits, nil, a.AllocZero(rootBytes)}
	s.root().bytes = uint64(mem.Cap(rootBytes))
	used := a.Used()
	s.root().nodes = spine.New(a, true)
	s.measure(used)
	return s
}

func (s Stream) root() *root { return mem.At[root](s.a, s.ref) }

func (s Stream) spine() spine.Spine {
	sp := spine.At(s.a, s.root().nodes)
	if s.cuts != nil {
		sp.Cuts = &s.cuts.nodes
	}
	return sp
}

// measure counts what a change has allocated: it is deferred with what was in use before.
func (s Stream) measure(used int) { s.root().bytes += uint64(s.a.Used() - used) }

// Len returns how many entries there are.
func (s Stream) Len() int { return int(s.root().length) }

// Nodes returns how many nodes the entries lie in.
func (s Stream) Nodes() int {
	sp := s.spine()
	return sp.Nodes()
}

// Added returns how many entries there ever were.
func (s Stream) Added() int64 { return int64(s.root().added) }

// LastID returns the ID below which none can be added.
func (s Stream) LastID() ID { return s.root().last }

// FirstID returns the ID of the first entry, zero if there is none.
func (s Stream) FirstID() ID { return s.root().first }

// MaxDeletedID returns the highest ID that was deleted, zero if there is none.
func (s Stream) MaxDeletedID() ID { return s.root().deleted }

// SetID is XSETID: the last ID, and, unless negative or zero, the number of entries ever added and the highest deleted
// ID.
func (s Stream) SetID(last ID, added int64, deleted ID) {
	r := s.root()
	s.setLast(last)
	if added >= 0 {
		r.added = uint64(added)
	}
	if deleted != (ID{}) {
		r.deleted = deleted
	}
}

// setLast sets the last ID. No node may begin above it, or a later node would lie before that one. Such nodes are
// removed and their entries added again: after XSETID, Valkey appends lower IDs to a node of tombstones. It returns
// false if an entry was out of order and had to be dropped, which takes a forged payload.
func (s Stream) setLast(last ID) (ok bool) {
	r := s.root()
	sp := s.spine()
	used := s.a.Used()
	var taken []spine.Piece
	for sp.Nodes() > 0 && nodeID(&sp, sp.Last()).Compare(last) > 0 {
		n := sp.Last()
		taken = append(taken, spine.Piece{ID: sp.ID(n), Run: bytes.Clone(sp.Run(n))})
		r.length -= uint64(readHead(sp.Run(n)).live)
		sp.Remove(n)
	}
	s.measure(used)
	r.last = (ID{})
	if sp.Nodes() > 0 {
		r.last = nodeID(&sp, sp.Last())
	}
	added, ok := r.added, true
	for _, p := range slices.Backward(taken) {
		eachEntry(ID{p.ID[0], p.ID[1]}, p.Run, func(id ID, pairs [][]byte) {
			if ok = ok && id.Compare(r.last) > 0 && id.Compare(last) <= 0; ok {
				s.Add(id, pairs)
			}
		})
	}
	r.added, r.last = added, last
	return ok
}

// Top returns the ID of the last entry that is not deleted; false if there is none.
func (s Stream) Top() (ID, bool) { return s.edge(MaxID, true, false) }

// Edge returns the ID of the first entry, a deleted one included if its place is still there; MaxID if there is none.
func (s Stream) Edge() ID {
	id, ok := s.edge(MaxID, false, true)
	if !ok {
		return MaxID
	}
	return id
}

func (s Stream) edge(to ID, backward, tombstones bool) (ID, bool) {
	r := s.Range(ID{}, to, backward)
	r.tombstones = tombstones
	if !r.Next() {
		return ID{}, false
	}
	return r.ID, true
}

// Has reports whether there is an entry with an ID.
func (s Stream) Has(id ID) bool {
	r := s.Range(id, id, false)
	return r.Next()
}

// findFirst sets the first ID after entries went.
func (s Stream) findFirst() { s.root().first, _ = s.edge(MaxID, false, false) }
