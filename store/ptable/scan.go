package ptable

import (
	"math/bits"

	"valkey/internal/splitmix"
	"valkey/store/block"
	"valkey/store/index"
)

const (
	// Random is exactly fair for buckets of up to randomSpanMin elements, or randomSpread times the mean if that is more.
	// randomTries limits its attempts.
	randomSpanMin = 24
	randomSpread  = 8
	randomTries   = 1000
)

// Scan emits the block of one bucket, if it has elements, and returns the next cursor, or zero after the last. A scan
// begins with zero, and any number is a valid cursor. emit must not change the table.
func (t *Table) Scan(cursor uint64, emit func(block.Block)) (next uint64) {
	rt := t.root()
	if rt.count == 0 {
		return 0
	}
	n, depth := rt.place(cursor)
	if s := *t.slot(rt, n); s.ref() != 0 {
		emit(t.block(rt, s))
	}
	next = after(cursor, depth)
	if next != 0 {
		ahead, _ := rt.place(next)
		t.prefetch(*t.slot(rt, ahead))
	}
	return next
}

// Each yields the blocks of all buckets that have elements.
func (t *Table) Each(yield func(Bucket, block.Block) bool) {
	rt := t.root()
	for n := range rt.buckets {
		if n+ahead < rt.buckets {
			t.prefetch(*t.slot(rt, n+ahead))
		}
		if s := *t.slot(rt, n); s.ref() != 0 && !yield(Bucket{n, rt.depth(n)}, t.block(rt, s)) {
			return
		}
	}
}

// place returns the bucket that cursor points into, and the number of hash bits that select that bucket.
func (rt *root) place(cursor uint64) (n uint64, depth int) {
	mask := rt.mask()
	n, depth = cursor&mask, bits.Len64(mask)
	if n+mask+1 < rt.buckets { // this bucket is split already
		return cursor & (mask<<1 | 1), depth + 1
	}
	return n, depth
}

// depth returns the number of hash bits that select bucket n.
func (rt *root) depth(n uint64) int {
	_, depth := rt.place(n)
	return depth
}

// after returns the cursor that follows the bucket of cursor; depth is the number of hash bits that select that bucket.
func after(cursor uint64, depth int) uint64 {
	return bits.Reverse64(bits.Reverse64(cursor|^uint64(0)<<depth) + 1)
}

// visited reports whether a scan that has reached cursor has passed all of bucket n.
func visited(n uint64, depth int, cursor uint64) bool {
	return index.Visited(n|^uint64(0)<<depth, cursor)
}

// Random returns a uniformly random element; the table must not be empty. rng seeds the choice.
func (t *Table) Random(rng uint64) Item {
	rt := t.root()
	span := max(randomSpanMin, randomSpread*int(rt.count/rt.buckets))
	// Draw a bucket and an index below span, and retry if the bucket has too few elements. The slot holds the count, so a
	// retry need not read the block.
	for range randomTries {
		n := splitmix.Below(&rng, rt.buckets)
		s := *t.slot(rt, n)
		count := s.few()
		if count == countMax {
			k := t.block(rt, s)
			count = k.Len()
		}
		if i := int(splitmix.Below(&rng, uint64(max(span, count)))); i < count {
			return Item{t.block(rt, s), n, i}
		}
	}
	n := splitmix.Below(&rng, rt.buckets)
	for t.slot(rt, n).few() == 0 {
		n = (n + 1) % rt.buckets
	}
	return Item{t.block(rt, *t.slot(rt, n)), n, 0}
}
