package index

import (
	"math/bits"

	"valkey/store/mem"
)

// chainUsual is the longest chain that a split or scan handles without allocating on the Go heap. At seven entries per
// bucket on average, only a bad hash function produces a longer one.
const chainUsual = 48

// item is a reference and its tag, taken out of a chain.
type item struct {
	ref mem.Ref
	tag byte
}

// grow splits one bucket into two.
func (ix Index) grow() {
	fresh := ix.buckets
	if fresh == 0 {
		ix.addBucket()
		return
	}
	old := fresh & ix.mask // fresh without its top bit: the bucket to split
	bit := (ix.mask + 1)   // the hash bit that selects between old and fresh
	ix.addBucket()
	var room [chainUsual]item
	from, to := ix.at(ix.refOf(old)), ix.at(ix.refOf(fresh))
	items := ix.takeAll(from, room[:0])
	for _, it := range items {
		ix.arena.Prefetch(it.ref) // Overlap the cache misses of all entries.
	}
	for _, it := range items {
		if ix.hash(it.ref)&bit != 0 {
			ix.push(to, it.ref, it.tag)
		} else {
			ix.push(from, it.ref, it.tag)
		}
	}
}

// shrink merges the last bucket into the one that it was split from.
func (ix Index) shrink() {
	if ix.buckets == 1 {
		if ix.count == 0 {
			ix.dropBucket()
		}
		return
	}
	last := ix.buckets - 1
	into := ix.at(ix.refOf(last &^ (1 << (bits.Len64(last) - 1))))
	var room [chainUsual]item
	for _, it := range ix.takeAll(ix.at(ix.refOf(last)), room[:0]) {
		ix.push(into, it.ref, it.tag)
	}
	ix.dropBucket()
	if n := int(ix.buckets); n < ix.firstCap*2/3 { // The first segment keeps capacity for one step of growth.
		ix.resizeFirst(n + max(1, n/4))
	}
}

// takeAll empties a chain, appends what was in it and frees its overflow buckets.
func (ix Index) takeAll(b *bucket, items []item) []item {
	head := b
	var self mem.Ref // the address of b; zero while b is the head
	for {
		for slot := range b.count() {
			items = append(items, item{b.ref(slot), b[tagsAt+slot]})
		}
		next := b.next()
		if self != 0 {
			ix.arena.Free(self, bucketBytes)
			ix.overflow--
		}
		if next == 0 {
			break
		}
		self, b = next, ix.at(next)
	}
	head[metaAt] = 0
	return items
}

// addBucket appends an empty bucket. The first segment grows by a quarter at a time, so that thousands of small tables
// waste little; later segments are allocated whole.
func (ix Index) addBucket() {
	n := int(ix.buckets)
	switch {
	case n == 0:
		ix.addSegment(0, ix.arena.Alloc(bucketBytes))
		ix.firstCap = 1
	case n < segmentBuckets && n == ix.firstCap:
		ix.resizeFirst(min(n+max(1, n/4), segmentBuckets))
	case n >= segmentBuckets && n%segmentBuckets == 0:
		ix.addSegment(n/segmentBuckets, ix.arena.Alloc(segmentBuckets*bucketBytes))
	}
	ix.setBuckets(ix.buckets + 1)
	ix.at(ix.refOf(ix.buckets - 1))[metaAt] = 0
}

// addSegment appends r to the directory as segment n, growing the directory if necessary.
func (ix Index) addSegment(n int, r mem.Ref) {
	if n == ix.room {
		ix.resizeDirectory(max(1, 2*n))
	}
	*ix.segment(uint64(n)) = r
}

func (ix Index) resizeDirectory(room int) {
	old, n := ix.directory, min(room, ix.room)*8
	ix.directory = 0
	if room > 0 {
		ix.directory = ix.arena.Alloc(room * 8)
	}
	if n > 0 {
		copy(ix.arena.Bytes(ix.directory, n), ix.arena.Bytes(old, n))
	}
	if ix.room > 0 {
		ix.arena.Free(old, ix.room*8)
	}
	ix.room = room
}

// dropBucket removes the last bucket, which must be empty.
func (ix Index) dropBucket() {
	ix.setBuckets(ix.buckets - 1)
	n := int(ix.buckets)
	switch {
	case n == 0:
		ix.arena.Free(*ix.segment(0), bucketBytes*ix.firstCap)
		ix.firstCap = 0
		ix.resizeDirectory(0)
	case n < segmentBuckets && n <= ix.firstCap/4:
		ix.resizeFirst(ix.firstCap / 2)
	case n >= segmentBuckets && n%segmentBuckets == 0:
		ix.arena.Free(*ix.segment(uint64(n / segmentBuckets)), segmentBuckets*bucketBytes)
		if n/segmentBuckets <= ix.room/4 {
			ix.resizeDirectory(ix.room / 2)
		}
	}
}

func (ix Index) resizeFirst(to int) {
	first := ix.segment(0)
	r := ix.arena.Alloc(to * bucketBytes)
	n := min(to, ix.firstCap) * bucketBytes
	copy(ix.arena.Bytes(r, n), ix.arena.Bytes(*first, n))
	ix.arena.Free(*first, ix.firstCap*bucketBytes)
	*first, ix.firstCap = r, to
}

func (ix Index) setBuckets(n uint64) {
	ix.buckets = n
	if n != 0 {
		ix.mask = 1<<(bits.Len64(n)-1) - 1
	}
}

// Drain removes and emits about n references, whole chains at a time, from the end of the index. It reports whether
// there is more. The index must not be used otherwise between the first and the last call. emit may be nil.
func (ix Index) Drain(n int, emit func(mem.Ref)) (more bool) {
	var room [chainUsual]item
	for ix.buckets > 0 {
		if n <= 0 {
			return true
		}
		items := ix.takeAll(ix.at(ix.refOf(ix.buckets-1)), room[:0])
		ix.dropBucket()
		ix.count -= len(items)
		n -= len(items) + 1 // Each bucket counts as work, even an empty one.
		if emit == nil {
			continue
		}
		for _, it := range items {
			ix.arena.Prefetch(it.ref)
		}
		for _, it := range items {
			emit(it.ref)
		}
	}
	return false
}

// Clear empties the index without reading the entries.
func (ix Index) Clear() {
	for ix.Drain(segmentBuckets, nil) {
		continue
	}
}
