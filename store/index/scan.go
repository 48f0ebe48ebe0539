package index

import (
	"math/bits"

	"valkey/internal/splitmix"
	"valkey/store/mem"
)

const (
	// randomSpan is the chain length up to which Random is exactly fair; randomTries limits its attempts.
	randomSpan  = 32
	randomTries = 1000
	// randomAhead is the number of attempts whose buckets are prefetched together; a draw takes about five. Tables of up
	// to cachedBuckets buckets are likely cached, and are not prefetched.
	randomAhead   = 6
	cachedBuckets = 4096

	// sampleBucketsPerEntry bounds how many buckets Sample visits for each entry that it is asked for.
	sampleBucketsPerEntry = 10
)

// Scan emits the references of one bucket and returns the cursor of the next, or zero after the last. A scan begins
// with zero, and any number is a valid cursor. emit may delete the reference that it is given, but no other.
func (ix Index) Scan(cursor uint64, emit func(mem.Ref)) (next uint64) {
	if ix.count == 0 {
		return 0
	}
	n, depth := ix.place(cursor)
	// Copy the references first, because emit may delete, and deletions move entries.
	var room [chainUsual]mem.Ref
	for _, r := range ix.chain(ix.at(ix.refOf(n)), room[:0]) {
		emit(r)
	}
	return after(cursor, depth)
}

// place returns the bucket that cursor points into, and the number of hash bits that select that bucket.
func (ix Index) place(cursor uint64) (n uint64, depth int) {
	n, depth = cursor&ix.mask, bits.Len64(ix.mask)
	if n+ix.mask+1 < ix.buckets { // this bucket is split already
		return cursor & (ix.mask<<1 | 1), depth + 1
	}
	return n, depth
}

// after returns the cursor that follows the bucket of cursor; depth is the number of hash bits that select that bucket.
func after(cursor uint64, depth int) uint64 {
	return bits.Reverse64(bits.Reverse64(cursor|^uint64(0)<<depth) + 1)
}

// Gather is Scan for a walk that must see every entry exactly once. It appends the references of up to n buckets,
// leaving out those already visited, which a merge can have moved into the cursor's bucket. It prefetches the entries
// that it returns and the buckets of the next call, so that the cache misses overlap.
func (ix Index) Gather(cursor uint64, n int, refs []mem.Ref) (gathered []mem.Ref, next uint64) {
	if ix.count == 0 {
		return refs, 0
	}
	for range n {
		b, depth := ix.place(cursor)
		begin := len(refs)
		refs = ix.chain(ix.at(ix.refOf(b)), refs)
		if cursor>>depth != 0 { // After a merge, the cursor can point into the middle of the bucket.
			refs = ix.unvisited(refs, begin, cursor)
		}
		for _, r := range refs[begin:] {
			ix.arena.Prefetch(r)
			ix.arena.Prefetch(r + bucketUnits)
		}
		if cursor = after(cursor, depth); cursor == 0 {
			return refs, 0
		}
	}
	for ahead := cursor; n > 0; n-- {
		b, depth := ix.place(ahead)
		ix.arena.Prefetch(ix.refOf(b))
		ahead = after(ahead, depth)
	}
	return refs, cursor
}

// unvisited removes from refs[begin:] the references that a walk at cursor has already visited.
func (ix Index) unvisited(refs []mem.Ref, begin int, cursor uint64) []mem.Ref {
	keep := refs[:begin]
	for _, r := range refs[begin:] {
		if !Visited(ix.hash(r), cursor) {
			keep = append(keep, r)
		}
	}
	return keep
}

// Visited reports whether a scan that has reached cursor has passed the position of hash. Cursor zero is the start of a
// scan.
func Visited(hash, cursor uint64) bool {
	return bits.Reverse64(hash) < bits.Reverse64(cursor)
}

func (ix Index) chain(b *bucket, refs []mem.Ref) []mem.Ref {
	for {
		for slot := range b.count() {
			refs = append(refs, b.ref(slot))
		}
		if !b.linked() {
			return refs
		}
		b = ix.at(b.ref(slots - 1))
	}
}

// Random returns a uniformly random reference, or zero if the index is empty. rng seeds the choice.
func (ix Index) Random(rng uint64) mem.Ref {
	if ix.count == 0 {
		return 0
	}
	at, place := ix.randomPlace(rng)
	return ix.nth(ix.at(ix.refOf(at)), place)
}

// randomPlace picks a random entry of a non-empty index, and returns its bucket and its position in that bucket's
// chain.
func (ix Index) randomPlace(rng uint64) (at uint64, place int) {
	// Picking a random bucket and then one of its entries would favour short chains. Instead, draw a bucket and a position
	// below randomSpan, and retry if the bucket's chain is too short for it.
	if ix.buckets > cachedBuckets {
		ix.prefetchTries(rng)
	}
	for range randomTries {
		at = splitmix.Below(&rng, ix.buckets)
		length := ix.length(ix.at(ix.refOf(at)))
		place = int(splitmix.Below(&rng, uint64(max(randomSpan, length))))
		if place < length {
			return at, place
		}
	}
	for ix.length(ix.at(ix.refOf(at))) == 0 {
		at = (at + 1) % ix.buckets
	}
	return at, 0
}

// prefetchTries prefetches the buckets that randomPlace will try first.
func (ix Index) prefetchTries(rng uint64) {
	for range randomAhead {
		ix.arena.Prefetch(ix.refOf(splitmix.Below(&rng, ix.buckets)))
		splitmix.Next(&rng) // Skip the number with which randomPlace draws the position.
	}
}

// emitFrom emits up to n references in bucket order, starting at position place in the chain of bucket at. It returns
// how many are still wanted at the end of the table, or zero if it gave up because the table is too sparse.
func (ix Index) emitFrom(at uint64, place, n int, emit func(mem.Ref)) (left int) {
	var room [chainUsual]mem.Ref
	for limit := at + uint64(n*sampleBucketsPerEntry); n > 0 && at < ix.buckets; at++ {
		if at == limit {
			return 0
		}
		refs := ix.chain(ix.at(ix.refOf(at)), room[:0])[place:]
		refs = refs[:min(n, len(refs))]
		for _, r := range refs {
			ix.arena.Prefetch(r)
		}
		for _, r := range refs {
			emit(r)
		}
		n -= len(refs)
		place = 0
	}
	return n
}

func (ix Index) length(b *bucket) int {
	n := b.count()
	for b.linked() {
		b = ix.at(b.ref(slots - 1))
		n += b.count()
	}
	return n
}

func (ix Index) nth(b *bucket, n int) mem.Ref {
	for n >= b.count() {
		n -= b.count()
		b = ix.at(b.ref(slots - 1))
	}
	return b.ref(n)
}
