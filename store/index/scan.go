package index

import (
	"math/bits"

	"valkey/internal/splitmix"
	"valkey/store/mem"
)

const (
	// randomSpan is the chain length up to which Random is exactly fair; randomTries bounds how long it looks.
	randomSpan  = 32
	randomTries = 1000
	// randomAhead is for how many tries the buckets are fetched together. A draw takes about five. Up to cachedBuckets
	// are in the processor's cache anyway.
	randomAhead   = 6
	cachedBuckets = 4096

	// sampleBucketsPerEntry bounds how many buckets Sample visits for each entry that it is asked for.
	sampleBucketsPerEntry = 10
)

// Scan emits the references of one bucket and returns the cursor of the next, zero after the last; a scan begins
// with zero. Any number is a good cursor. emit may delete what it is given from this index, and nothing else.
func (ix Index) Scan(cursor uint64, emit func(mem.Ref)) (next uint64) {
	if ix.count == 0 {
		return 0
	}
	n, depth := ix.place(cursor)
	// emit may delete, deletions move entries: take the references first.
	var room [chainUsual]mem.Ref
	for _, r := range ix.chain(ix.at(ix.refOf(n)), room[:0]) {
		emit(r)
	}
	return after(cursor, depth)
}

// place returns the bucket where a cursor stands, and of how many bits of a hash the bucket is made.
func (ix Index) place(cursor uint64) (n uint64, depth int) {
	n, depth = cursor&ix.mask, bits.Len64(ix.mask)
	if n+ix.mask+1 < ix.buckets { // this bucket is split already
		return cursor & (ix.mask<<1 | 1), depth + 1
	}
	return n, depth
}

// after returns the cursor behind a bucket.
func after(cursor uint64, depth int) uint64 {
	return bits.Reverse64(bits.Reverse64(cursor|^uint64(0)<<depth) + 1)
}

// Gather is Scan for a walk that must see everything exactly once: it appends the references of the next buckets, up
// to n of them, without those that the walk has visited already (a merge can have brought them to where the cursor
// stands). It asks for the memory of what it returns, and of the buckets of the next call, so that the misses overlap.
func (ix Index) Gather(cursor uint64, n int, refs []mem.Ref) (gathered []mem.Ref, next uint64) {
	if ix.count == 0 {
		return refs, 0
	}
	for range n {
		b, depth := ix.place(cursor)
		begin := len(refs)
		refs = ix.chain(ix.at(ix.refOf(b)), refs)
		if cursor>>depth != 0 { // it stands within the bucket, not where the bucket begins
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

// unvisited drops those of refs[begin:] that a walk has visited.
func (ix Index) unvisited(refs []mem.Ref, begin int, cursor uint64) []mem.Ref {
	keep := refs[:begin]
	for _, r := range refs[begin:] {
		if !Visited(ix.hash(r), cursor) {
			keep = append(keep, r)
		}
	}
	return keep
}

// Visited reports whether a scan that stands at cursor has been where the hash belongs. Cursor zero is the start of a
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

// Random returns a reference, each with the same probability, or zero when the index is empty. rng is the source of its
// choice: a random number.
func (ix Index) Random(rng uint64) mem.Ref {
	if ix.count == 0 {
		return 0
	}
	at, place := ix.randomPlace(rng)
	return ix.nth(ix.at(ix.refOf(at)), place)
}

// randomPlace draws an entry of an index that has some, and returns its bucket and its place in that bucket's chain.
func (ix Index) randomPlace(rng uint64) (at uint64, place int) {
	// A random bucket's random entry would favour those in short chains. Instead a place within the longest usual chain is
	// drawn, and drawn again when this bucket's chain does not reach that far.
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

// prefetchTries asks for the buckets that randomPlace will try first.
func (ix Index) prefetchTries(rng uint64) {
	for range randomAhead {
		ix.arena.Prefetch(ix.refOf(splitmix.Below(&rng, ix.buckets)))
		splitmix.Next(&rng) // This is the draw of the place.
	}
}

// emitFrom emits up to n references in the order of the buckets, from a place on. It returns how many were still wanted
// at the end of the table, and zero if it gave up in a sparse one.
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
