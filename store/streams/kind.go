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

// Outside counts all but the reference to the root.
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
	s.root().groups.free(s.a)
	s.a.Free(s.ref, rootBytes)
	return false
}

func (s Stream) drain(n int) bool {
	defer s.measure(s.a.Used())
	r := s.root()
	for left := n; r.groups.n > 0; r.groups.n-- {
		g := s.GroupAt(int(r.groups.n) - 1)
		cost := 1 + g.Consumers() + g.Pending()
		if left <= 0 || g.drain(left) {
			return true
		}
		left -= cost
	}
	sp := s.spine()
	return sp.Drain(n)
}

// Copy copies everything.
func (Kind) Copy(v store.Value) {
	from := Of(v)
	used := from.a.Used()
	s := Stream{from.a, from.limits, nil, clone(from.a, from.ref, rootBytes)}
	binary.LittleEndian.PutUint64(v.Body, uint64(s.ref))
	r, sp := s.root(), from.spine()
	r.nodes = sp.Copy()
	r.groups = r.groups.copied(s.a)
	for i := range int(r.groups.n) {
		*r.groups.at(s.a, i) = uint64(from.GroupAt(i).copyTo(s))
	}
	r.bytes = uint64(s.a.Used() - used)
}

// clone copies an allocation.
func clone(a *mem.Arena, r mem.Ref, size int) mem.Ref {
	to := a.Alloc(size)
	copy(a.Bytes(to, size), a.Bytes(r, size))
	return to
}

func (g Group) copyTo(s Stream) mem.Ref {
	a := s.a
	to := Group{s, clone(a, g.ref, groupBytes+int(g.rec().name))}
	r, q := to.rec(), g.queue()
	r.pending = q.Copy()
	r.consumers, r.numbers = r.consumers.copied(a), r.numbers.copied(a)
	for i := range g.Consumers() {
		c := g.ConsumerAt(i)
		q := c.queue()
		fresh := Consumer{to, clone(a, c.ref, consumerBytes+int(c.rec().name))}
		fresh.rec().pending = q.Copy()
		to.refer(i, fresh)
	}
	return to.ref
}

// refer puts a consumer in the place of another that was a copy of it.
func (g Group) refer(i int, c Consumer) {
	r := g.rec()
	*r.consumers.at(g.s.a, i) = uint64(c.ref)
	*r.numbers.at(g.s.a, int(c.rec().number)) = uint64(c.ref)
}

// Compact moves the nodes of entries. What groups have pending stays: it is rewritten run by run anyway.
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
