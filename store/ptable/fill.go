package ptable

import "valkey/store/block"

// PutAll uses fill for fillFrom to fillUpTo elements if the table is nearly empty. fillUpTo sizes fill's stack arrays.
const (
	fillFrom = 32
	fillUpTo = 4096
)

// Elements is a callback that returns element i of a batch.
type Elements func(i int) (key, value []byte, deadline int64)

// PutAll is Put of n elements in turn, and returns how many are new.
func (t *Table) PutAll(n int, element Elements) (added int) {
	rt := t.root()
	before := rt.count
	if n >= fillFrom && n <= fillUpTo && rt.count <= uint64(n/fillMax) && rt.buckets <= uint64(n) {
		t.fill(rt, n, element)
		return int(rt.count - before)
	}
	keyOf := func(i int) []byte {
		key, _, _ := element(i)
		return key
	}
	t.eachHashed(n, keyOf, func(i int, hash uint64) bool {
		key, value, deadline := element(i)
		t.Put(hash, key, value, deadline)
		return true
	})
	return int(rt.count - before)
}

// fill adds n elements by writing each empty bucket's block once. Put would reallocate it about every second element.
func (t *Table) fill(rt *root, n int, element Elements) {
	t.makeRoom(rt, n, element)
	// Link the elements of each bucket into a list, in input order. A link is an element's index plus one; 0 ends a list.
	var first, next [fillUpTo]uint16
	var tags [fillUpTo]byte
	for i := n - 1; i >= 0; i-- {
		key, _, _ := element(i)
		hash := t.Hash(key)
		home := rt.home(hash)
		tags[i] = block.TagOf(hash)
		next[i] = first[home]
		first[home] = uint16(i + 1)
	}
	buckets, d := rt.buckets, block.Draft{Shape: rt.shape}
	for b := range buckets {
		if t.slot(rt, b).ref() != 0 {
			continue
		}
		for d.Reset(); first[b] != 0; first[b] = next[first[b]-1] {
			if key, value, deadline := element(int(first[b] - 1)); !d.Add(tags[first[b]-1], key, value, deadline) {
				break
			}
		}
		t.write(rt, b, &d)
	}
	for _, link := range first[:buckets] { // Put the remaining elements last, because Put may split buckets.
		for ; link != 0; link = next[link-1] {
			key, value, deadline := element(int(link - 1))
			t.Put(t.Hash(key), key, value, deadline)
		}
	}
}

// makeRoom grows the table for n more elements in advance, while its buckets are still empty and cheap to split.
func (t *Table) makeRoom(rt *root, n int, element Elements) {
	bytes := rt.blocks
	for i := range n {
		key, value, deadline := element(i)
		bytes += uint64(rt.shape.Bytes(key, value, deadline))
	}
	if rt.buckets == 0 {
		t.addBucket(rt)
	}
	for rt.tooSmallFor(rt.count+uint64(n), bytes) {
		t.grow(rt)
	}
}

// write stores the elements of d in bucket n, which must be empty.
func (t *Table) write(rt *root, n uint64, d *block.Draft) {
	if d.Len() == 0 {
		return
	}
	t.before(rt, n)
	s := t.slot(rt, n)
	d.Write(t.alloc(rt, s, d.Size()))
	*s |= slot(d.Len()) << countShift
	rt.count += uint64(d.Len())
	if k := t.block(rt, *s); k.Special() {
		t.setDue(rt, n, k)
	}
}
