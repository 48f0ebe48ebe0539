package ptable

import (
	"valkey/store/block"
	"valkey/store/mem"
)

// Tables that share a hash key have equal elements in corresponding buckets. So two of them can be intersected bucket
// by bucket, in memory order, without hashing each element.

// Bucket identifies a range of hashes, and so a position in every table with the same hash key: the hashes whose lowest
// depth bits equal those of n. The zero Bucket covers all hashes.
type Bucket struct {
	n     uint64
	depth int
}

// ahead is the prefetch distance, in buckets.
const ahead = 4

// siftUsual is how many elements Sift handles at once without allocating on the Go heap.
const siftUsual = 32

// Sift filters the elements of b by membership in t: it clears keep[i] if element i is not in t or, when in is false,
// if it is. b is the block of the bucket at, in another table with the same hash key.
func (t *Table) Sift(at Bucket, b block.Block, keep []bool, in bool) {
	rt := t.root()
	if rt.buckets == 0 {
		if in {
			clear(keep)
		}
		return
	}
	n, depth := rt.place(at.n)
	if depth <= at.depth {
		if n+ahead < rt.buckets {
			t.prefetch(*t.slot(rt, n+ahead))
		}
		k := t.block(rt, *t.slot(rt, n))
		k.Sift(b, keep, in)
		return
	}
	var room [siftUsual]uint64
	hashes := room[:0]
	for e := range b.Each {
		hash := t.Hash(e.Key)
		t.Prefetch(hash, true)
		hashes = append(hashes, hash)
	}
	for e := range b.Each {
		if keep[e.Index] {
			_, found := t.Find(hashes[e.Index], e.Key)
			keep[e.Index] = found == in
		}
	}
}

// Pick builds a new table from a subset of the elements, and returns its address. choose is called for each block, and
// returns which of its elements to keep.
func (t *Table) Pick(choose func(Bucket, block.Block) []bool) mem.Ref {
	c := At(t.a, t.key, New(t.a, t.root().shape))
	rt := c.root()
	for rt.buckets < t.root().buckets {
		c.addBucket(rt)
	}
	for at, b := range t.Each {
		keep := choose(at, b)
		h := b.Halves(keep)[1]
		if h.Count == 0 {
			continue
		}
		s := c.slot(rt, at.n)
		b.WriteHalf(c.alloc(rt, s, h.Size), h, keep)
		*s |= slot(min(h.Count, countMax)) << countShift
		k := c.block(rt, *s)
		k.Clone()
		rt.bytes += uint64(k.OuterBytes())
		rt.count += uint64(h.Count)
		c.setDue(rt, at.n, k)
	}
	for was := rt.buckets + 1; rt.buckets < was; {
		was = rt.buckets
		c.empty(rt)
	}
	return c.ref
}

// Merge adds the elements of b that t lacks. b is the block of the bucket at, in another table with the same hash key.
func (t *Table) Merge(at Bucket, b block.Block) {
	var room [siftUsual]bool
	keep := room[:0]
	for range b.Len() {
		keep = append(keep, true)
	}
	t.Sift(at, b, keep, false)
	for e := range b.Each {
		if keep[e.Index] {
			t.Put(t.Hash(e.Key), e.Key, e.Value, e.Deadline)
		}
	}
}
