package index

import (
	"math/bits"

	"valkey/internal/invariant"
	"valkey/store/mem"
)

const (
	// fillMax is the average number of entries per bucket above which a bucket is split, and fillMin the average below
	// which one is merged. Seven of ten slots balances memory against the number of overflow buckets. The gap between the
	// two keeps a table of fluctuating size from splitting and merging over and over.
	fillMax = 7
	fillMin = 4

	segmentBits = 10
	// segmentBuckets is the number of buckets in a segment, the unit in which they are allocated. That is 64 KiB, and so
	// the most that growing the first segment ever copies.
	segmentBuckets = 1 << segmentBits
	bucketUnits    = bucketBytes / 8

	tagShift = 56 // the top bits of a hash are the tag

	// prefetchEntries is the table size, about 128 KiB of buckets, below which lookups are not prefetched.
	prefetchEntries = 14_000
)

// Index is a set of references, found by hash. The zero value is not usable; make one with At.
type Index struct {
	arena *mem.Arena
	hash  func(mem.Ref) uint64
	*State
}

// State is all of an Index but its arena and hash function. It has no pointers, so it may be stored in the arena. The
// zero State is an empty index.
type State struct {
	// directory is an array of references to the segments. Each segment holds segmentBuckets buckets, except that the
	// first holds firstCap.
	directory mem.Ref
	// room is the capacity of directory, in segments.
	room     int
	firstCap int
	buckets  uint64
	// mask is the largest power of two ≤ buckets, minus one.
	mask  uint64
	count int
	// overflow counts the overflow buckets, which lie outside the segments.
	overflow int
}

// At returns an Index that uses s as its state, and updates s in place. An empty one takes no memory before the first
// Insert. The function returns the hash of an entry, which must never change while the entry is in the index.
func At(a *mem.Arena, hash func(mem.Ref) uint64, s *State) Index {
	return Index{arena: a, hash: hash, State: s}
}

// Len returns how many references the index holds.
func (ix Index) Len() int { return ix.count }

// Bytes returns the memory that the index itself takes.
func (ix Index) Bytes() int {
	if ix.buckets == 0 {
		return 0
	}
	buckets := (ix.segments()-1)*segmentBuckets + ix.overflow
	return mem.Cap(ix.firstCap*bucketBytes) + buckets*bucketBytes + mem.Cap(ix.room*8)
}

// segments returns how many segments there are.
func (s *State) segments() int { return int((s.buckets + segmentBuckets - 1) / segmentBuckets) }

// segment returns a pointer to the directory's reference to segment n.
func (ix Index) segment(n uint64) *mem.Ref {
	return mem.At[mem.Ref](ix.arena, ix.directory+mem.Ref(n))
}

func tagOf(hash uint64) byte { return byte(hash >> tagShift) }

func (ix Index) at(r mem.Ref) *bucket { return mem.At[bucket](ix.arena, r) }

// refOf returns the address of bucket n.
func (ix Index) refOf(n uint64) mem.Ref {
	return *ix.segment(n >> segmentBits) + mem.Ref(n&(segmentBuckets-1)*bucketUnits)
}

// home returns the number of the bucket for hash. The table must have at least one bucket.
func (ix Index) home(hash uint64) uint64 {
	n := hash & (ix.mask<<1 | 1)
	// unsplit is all ones if bucket n does not exist yet. A branch would be unpredictable here.
	unsplit := uint64(int64(ix.buckets-1-n) >> 63)
	return n &^ (unsplit &^ ix.mask)
}

// Probe iterates over the references whose tag matches a hash. They include the wanted entry if it exists; about one
// probe in 36 also yields an unrelated one.
type Probe struct {
	arena *mem.Arena
	b     *bucket
	match uint32
	tag   byte
}

// Probe starts a search. The index must not be changed before the last call to Next.
func (ix Index) Probe(hash uint64) Probe {
	if ix.count == 0 {
		return Probe{}
	}
	b := ix.at(ix.refOf(ix.home(hash)))
	tag := tagOf(hash)
	return Probe{arena: ix.arena, b: b, match: b.match(tag), tag: tag}
}

// Next returns the next candidate, or zero when there is none.
func (p *Probe) Next() mem.Ref {
	for p.match == 0 {
		if p.b == nil {
			return 0
		}
		next := p.b.next()
		if next == 0 {
			return 0
		}
		p.b = mem.At[bucket](p.arena, next)
		p.match = p.b.match(p.tag)
	}
	slot := bits.TrailingZeros32(p.match)
	p.match &= p.match - 1
	return p.b.ref(slot)
}

// Insert adds a reference, which must not be in the index already. Its entry must be initialized, because a split may
// call the hash function on it.
func (ix Index) Insert(hash uint64, r mem.Ref) {
	invariant.Check(r != 0 && r <= refMask, "index: insert of reference %d", r)
	if uint64(ix.count) >= ix.buckets*fillMax {
		ix.grow()
	}
	ix.push(ix.at(ix.refOf(ix.home(hash))), r, tagOf(hash))
	ix.count++
}

// push adds a reference to the chain that begins with b. Only the last bucket of a chain has room.
func (ix Index) push(b *bucket, r mem.Ref, tag byte) {
	for b.linked() {
		b = ix.at(b.ref(slots - 1))
	}
	n := b.count()
	if n < slots {
		b.set(n, r, tag)
		b[metaAt] = byte(n + 1)
		return
	}
	link := ix.arena.Alloc(bucketBytes)
	ix.overflow++
	next := ix.at(link)
	next.set(0, b.ref(slots-1), b[tagsAt+slots-1])
	next.set(1, r, tag)
	next[metaAt] = 2
	b.setRef(slots-1, link)
	b[metaAt] = slots - 1 | lastLink
}

// find returns the bucket and slot that hold r; the bucket is nil when none does.
func (ix Index) find(hash uint64, r mem.Ref) (b *bucket, slot int) {
	if ix.count == 0 {
		return nil, 0
	}
	tag := tagOf(hash)
	for b = ix.at(ix.refOf(ix.home(hash))); ; b = ix.at(b.ref(slots - 1)) {
		for m := b.match(tag); m != 0; m &= m - 1 {
			if slot = bits.TrailingZeros32(m); b.ref(slot) == r {
				return b, slot
			}
		}
		if !b.linked() {
			return nil, 0
		}
	}
}

// Replace substitutes r for old; both must have the given hash. It reports whether old was there.
func (ix Index) Replace(hash uint64, old, r mem.Ref) bool {
	b, slot := ix.find(hash, old)
	if b == nil {
		return false
	}
	b.setRef(slot, r)
	return true
}

// Delete removes a reference and reports whether it was there. It does not read the entry, which may therefore be freed
// before the call.
func (ix Index) Delete(hash uint64, r mem.Ref) bool {
	b, slot := ix.find(hash, r)
	if b == nil {
		return false
	}
	ix.fill(ix.at(ix.refOf(ix.home(hash))), b, slot)
	ix.count--
	if uint64(ix.count) < ix.buckets*fillMin {
		ix.shrink()
	}
	return true
}

// fill fills the empty slot of the bucket hole with the final entry of its chain. The caller passes the chain's first
// bucket as last. fill frees the chain's final bucket if that becomes empty.
func (ix Index) fill(last, hole *bucket, slot int) {
	var parent *bucket
	for last.linked() {
		parent, last = last, ix.at(last.ref(slots-1))
	}
	n := last.count() - 1
	hole.set(slot, last.ref(n), last[tagsAt+n])
	last[metaAt] = byte(n)
	if n == 0 && parent != nil {
		ix.arena.Free(parent.ref(slots-1), bucketBytes)
		ix.overflow--
		parent[metaAt] &^= lastLink
	}
}

// PrefetchBucket prefetches the bucket for hash. Like PrefetchEntry, it does nothing while the table is so small that
// it is likely cached anyway.
func (ix Index) PrefetchBucket(hash uint64) {
	if ix.count >= prefetchEntries {
		ix.arena.Prefetch(ix.refOf(ix.home(hash)))
	}
}

// PrefetchEntry prefetches the first two cache lines of each entry whose tag matches hash. It reads the bucket, which
// should have been prefetched earlier.
func (ix Index) PrefetchEntry(hash uint64) {
	if ix.count >= prefetchEntries {
		ix.prefetchEntry(hash)
	}
}

func (ix Index) prefetchEntry(hash uint64) {
	b := ix.at(ix.refOf(ix.home(hash)))
	for m := b.match(tagOf(hash)); m != 0; m &= m - 1 {
		r := b.ref(bits.TrailingZeros32(m))
		ix.arena.Prefetch(r)
		ix.arena.Prefetch(r + bucketUnits)
	}
}
