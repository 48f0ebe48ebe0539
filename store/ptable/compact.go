package ptable

import "valkey/store/mem"

// Compact looks at about n elements from a bucket on, and moves blocks and what their elements have elsewhere to fuller
// memory where that pays (mem.Arena.Move). It returns the bucket to go on with, 0 after the last.
func (t *Table) Compact(from uint64, n int) (next uint64) {
	rt := t.root()
	for ; from < rt.buckets; from++ {
		if n <= 0 {
			return from
		}
		s := t.slot(rt, from)
		n -= s.few() + 1
		if s.ref() == 0 {
			continue
		}
		k := t.block(rt, *s)
		k.MoveOuter()
		if to, ok := t.a.Move(s.ref(), s.size()); ok {
			*s = *s&^refMask | slot(to)
		}
	}
	return 0
}

// Clone makes a copy of the table and returns where it is.
func (t *Table) Clone() mem.Ref {
	c := Table{a: t.a, key: t.key, ref: t.a.Copy(t.ref, rootBytes)}
	rt := c.root()
	if rt.segments == 0 {
		return c.ref
	}
	rt.directory = t.a.Copy(rt.directory, int(rt.room)*segmentBytes)
	for n := range uint64(rt.segments) {
		sg := c.segment(rt, n)
		slots := rt.slotsOf(n)
		sg.slots = t.a.Copy(sg.slots, int(slots)*slotBytes)
		if sg.due != 0 {
			sg.due = t.a.Copy(sg.due, dueBytes(slots))
		}
	}
	for n := range rt.buckets {
		s := c.slot(rt, n)
		*s &^= slot(CutsMask) << markShift // cuts walk over the original alone
		if s.ref() != 0 {
			*s = *s&^refMask | slot(t.a.Copy(s.ref(), s.size()))
			k := c.block(rt, *s)
			k.Clone()
		}
	}
	return c.ref
}

// Buckets emits the memory of buckets from number at on, until about n elements are done, and returns the next
// number; 0 at the end. Adopt makes a copy of them.
func (t *Table) Buckets(at uint64, n int, each func(memory []byte)) (next uint64) {
	rt := t.root()
	for ; at < rt.buckets; at++ {
		if n <= 0 {
			return at
		}
		s := *t.slot(rt, at)
		n -= s.few() + 1
		each(t.memory(s))
	}
	return 0
}

// Adopt appends a copy of a bucket that another table, without deadlines, has emitted. The table must have been
// empty before the first, and can only be drained until it has them all.
func (t *Table) Adopt(memory []byte) {
	rt := t.root()
	t.addBucket(rt)
	s := t.slot(rt, rt.buckets-1)
	copy(t.alloc(rt, s, len(memory)), memory)
	k := t.block(rt, *s)
	k.Clone()
	*s |= slot(min(k.Len(), countMax)) << countShift
	rt.count += uint64(k.Len())
	rt.bytes += uint64(k.OuterBytes())
}
