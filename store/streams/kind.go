package streams

import (
	"encoding/binary"
	"strconv"

	"valkey/store"
	"valkey/store/mem"
)

// Kind is the store.Kind of streams.
type Kind struct{}

// Type is store.Stream.
func (Kind) Type() store.Type { return store.Stream }

// DropsEmpty is false: an empty stream has a last ID and groups.
func (Kind) DropsEmpty() bool { return false }

// Len counts the entries.
func (Kind) Len(v store.Value) int {
	if len(v.Body) == 0 {
		return 0
	}
	return Of(v).Len()
}

// Outside returns the arena bytes of the whole stream; the body is only a reference to its root.
func (Kind) Outside(v store.Value) int {
	if len(v.Body) == 0 {
		return 0
	}
	return int(Of(v).root().bytes)
}

// Free frees groups, then nodes, then the root.
func (Kind) Free(v store.Value, n int) bool {
	if len(v.Body) == 0 {
		return false
	}
	s := Of(v)
	if s.drain(n) {
		return true
	}
	s.a.Free(s.ref, rootBytes)
	return false
}

func (s Stream) drain(n int) bool {
	defer s.measure(s.a.Used())
	budget := n
	drainGroup := func(g mem.Ref) bool { return Group{s, g}.drain(&budget) }
	if s.root().groups.drain(s.a, &budget, drainGroup) || s.drainDedup(&budget) {
		return true
	}
	sp := s.spine()
	return sp.Drain(n)
}

// Copy duplicates the stream's nodes, its groups, and its record of recent messages for XADD IDMP.
func (Kind) Copy(v store.Value) {
	from := Of(v)
	used := from.a.Used()
	s := Stream{from.a, from.limits, nil, from.a.Alloc(rootBytes)}
	binary.LittleEndian.PutUint64(v.Body, uint64(s.ref))
	r, sp := s.root(), from.spine()
	*r = *from.root()
	r.nodes = sp.Copy()
	r.groups = directory[group]{}
	r.dedup = 0
	s.copyDedup(from)
	for g := range from.EachGroup {
		r.groups.add(s.a, g.Name(), g.copied())
	}
	r.bytes = uint64(s.a.Used() - used)
}

// copied returns the group's record, with a copy of all that it refers to.
func (g Group) copied() group {
	a := g.s.a
	to := *g.rec()
	all := g.queue()
	to.pending = all.Copy()
	to.consumers = directory[consumer]{}
	to.numbers = to.numbers.copied(a, to.numbers.room)
	to.deliveries, to.indexed = directory[delivery]{}, false
	for c := range g.EachConsumer {
		fresh, own := *c.rec(), c.queue()
		fresh.pending = own.Copy()
		*to.numbers.at(a, int(fresh.number)) = uint64(to.consumers.add(a, c.Name(), fresh))
	}
	return to
}

// Compact moves the nodes that hold the stream's entries. Pending entries lists (PELs) are left alone, since normal use
// rewrites them block by block anyway.
func (Kind) Compact(v store.Value, at uint64, n int) (next uint64) {
	sp := Of(v).spine()
	return sp.Compact(at, n)
}

// Digest mixes the entries in order; groups do not count.
func (Kind) Digest(v store.Value, d *store.Digest) {
	var text []byte
	for r := Of(v).Range(ID{}, MaxID, false); r.Next(); {
		text = strconv.AppendUint(append(strconv.AppendUint(text[:0], r.ID.Ms, 10), '.'), r.ID.Seq, 10)
		d.Mix(text)
		for range r.Fields {
			field, value := r.Pair()
			text = field.Append(text[:0])
			d.Mix(text)
			text = value.Append(text[:0])
			d.Mix(text)
		}
	}
}
