package ptable

import (
	"math/bits"

	"valkey/internal/splitmix"
	"valkey/store/block"
	"valkey/store/index"
)

const (
	// randomSpanMin is up to how many elements in a bucket Random is exactly fair at least; for fuller tables it is
	// randomSpread times the mean. randomTries bounds how long it looks.
	randomSpanMin = 24
	randomSpread  = 8
	randomTries   = 1000
)

// Scan emits the block of one bucket, if it has elements, and returns the cursor of the next, zero after the last;
// a scan begins with zero. Any number is a good cursor. emit must not change the table.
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

// place returns the bucket where a cursor stands, and of how many bits of a hash the bucket is made.
func (rt *root) place(cursor uint64) (n uint64, depth int) {
	mask := rt.mask()
	n, depth = cursor&mask, bits.Len64(mask)
	if n+mask+1 < rt.buckets { // this bucket is split already
		return cursor & (mask<<1 | 1), depth + 1
	}
	return n, depth
}

// depth returns of how many bits of a hash a bucket is made.
func (rt *root) depth(n uint64) int {
	_, depth := rt.place(n)
	return depth
}

// after returns the cursor behind a bucket.
func after(cursor uint64, depth int) uint64 {
	return bits.Reverse64(bits.Reverse64(cursor|^uint64(0)<<depth) + 1)
}

// visited reports whether a scan that stands at cursor has been through all of bucket n.
func visited(n uint64, depth int, cursor uint64) bool {
	return index.Visited(n|^uint64(0)<<depth, cursor)
}

// Random returns an element, each with the same probability; the table must not be empty. rng is the source of its
// choice: a random number.
func (t *Table) Random(rng uint64) Item {
	rt := t.root()
	span := max(randomSpanMin, randomSpread*int(rt.count/rt.buckets))
	// A place within the fullest usual bucket is drawn, and drawn again when this bucket has fewer: the slot tells.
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
