package index

import (
	"math/bits"

	"valkey/internal/slot"
	"valkey/internal/splitmix"
	"valkey/store/mem"
)

const (
	// partitionShift is the bit position of the partition number in a hash. The bits below it choose the bucket, and those
	// above the partition number are the tag.
	partitionShift = 42
	// PartitionsMax is how many partitions there can be.
	PartitionsMax = 1 << (tagShift - partitionShift)
)

// InPartition returns hash with its partition bits set to partition.
func InPartition(hash uint64, partition int) uint64 {
	const mask = (PartitionsMax - 1) << partitionShift
	return hash&^mask | uint64(partition)<<partitionShift
}

// PartitionOf returns the partition that InPartition has put a hash in.
func PartitionOf(hash uint64) int { return int(hash>>partitionShift) & (PartitionsMax - 1) }

// Partitioned is an index divided into a power-of-two number of partitions. Each is a separate hash table, so that it
// can be counted and scanned alone. With a single partition it costs no more than an Index.
//
// A scan goes partition by partition, and within each in the order of reversed hashes. The low bits of a cursor are the
// partition, and the others are the cursor within it. The package's scan guarantees hold, with Partitioned.Visited in
// place of Visited.
type Partitioned struct {
	arena      *mem.Arena
	hash       func(mem.Ref) uint64
	partitions int
	// states has one State per partition, but only a single empty one until the first Insert.
	states []State
	sizes  sizes
	// drained is how many partitions Drain has emptied so far.
	drained int

	// hidden is the set of partitions that scans and random picks skip, or nil; see Hide.
	hidden *slot.Set
	// shown is like sizes, but counts hidden partitions as empty. It is nil if none are hidden.
	shown sizes
}

// NewPartitioned returns an empty index with the given number of partitions, at most PartitionsMax. It takes next to no
// memory before the first Insert. hash returns the hash of an entry; its partition bits need not be set.
func NewPartitioned(a *mem.Arena, hash func(mem.Ref) uint64, partitions int) Partitioned {
	return Partitioned{arena: a, hash: hash, partitions: partitions, states: make([]State, 1), sizes: make(sizes, 2)}
}

// of returns the number of the partition that a hash lies in.
func (x *Partitioned) of(hash uint64) int { return int(hash>>partitionShift) & (len(x.states) - 1) }

// In returns the partition for hash, for Probe or Replace. Inserts and deletes must go through x, which keeps the
// counts.
func (x *Partitioned) In(hash uint64) Index { return x.partition(x.of(hash)) }

func (x *Partitioned) partition(n int) Index { return Index{x.arena, x.hash, &x.states[n]} }

// Len returns how many references the index holds.
func (x *Partitioned) Len() int { return x.sizes.total() }

// LenOf returns how many references one partition holds.
func (x *Partitioned) LenOf(partition int) int {
	if x.Len() == 0 {
		return 0
	}
	return x.states[partition].count
}

// Bytes returns the memory that the index takes of the arena.
func (x *Partitioned) Bytes() int {
	n := 0
	for i := range x.states {
		n += x.partition(i).Bytes()
	}
	return n
}

// BytesOf returns the arena memory that one partition takes.
func (x *Partitioned) BytesOf(partition int) int {
	if partition >= len(x.states) {
		return 0
	}
	return x.partition(partition).Bytes()
}

// Insert adds a reference; see Index.
func (x *Partitioned) Insert(hash uint64, r mem.Ref) {
	if len(x.states) < x.partitions {
		x.states, x.sizes = make([]State, x.partitions), make(sizes, x.partitions+1)
		x.Hide(x.hidden)
	}
	n := x.of(hash)
	x.partition(n).Insert(hash, r)
	x.count(n, 1)
}

// Delete removes a reference and reports whether it was there; see Index.
func (x *Partitioned) Delete(hash uint64, r mem.Ref) bool {
	n := x.of(hash)
	if !x.partition(n).Delete(hash, r) {
		return false
	}
	x.count(n, -1)
	return true
}

// Reserve presizes an empty index; see Index.Reserve. It does nothing if there is more than one partition.
func (x *Partitioned) Reserve(entries int) {
	if x.partitions == 1 {
		x.partition(0).Reserve(entries)
	}
}

// PrefetchBucket is like Index.PrefetchBucket, but applies the size threshold to all partitions together.
func (x *Partitioned) PrefetchBucket(hash uint64) {
	if x.Len() >= prefetchEntries {
		if ix := x.In(hash); ix.count > 0 {
			ix.arena.Prefetch(ix.refOf(ix.home(hash)))
		}
	}
}

// cut splits a cursor into its partition and the cursor within that partition.
func (x *Partitioned) cut(cursor uint64) (partition int, within uint64) {
	return int(cursor) & (len(x.states) - 1), cursor >> bits.Len(uint(len(x.states)-1))
}

// join combines a partition and a cursor within it. If within is zero, it returns the start of the next partition that
// is neither empty nor hidden, or zero if there is none.
func (x *Partitioned) join(partition int, within uint64) uint64 {
	if within != 0 {
		return within<<bits.Len(uint(len(x.states)-1)) | uint64(partition)
	}
	shown := x.visible()
	if next := shown.before(partition + 1); next < shown.total() {
		return uint64(shown.find(next))
	}
	return 0
}

// Scan emits the references of one bucket and returns the cursor of the next; see Index.
func (x *Partitioned) Scan(cursor uint64, emit func(mem.Ref)) (next uint64) {
	if x.Len() == 0 {
		return 0
	}
	n, within := x.cut(cursor)
	if x.hides(n) {
		return x.join(n, 0)
	}
	return x.join(n, x.partition(n).Scan(within, emit))
}

// ScanOf is Scan in a single partition. Its cursors are those of that partition's Index.
func (x *Partitioned) ScanOf(partition int, cursor uint64, emit func(mem.Ref)) (next uint64) {
	if x.Len() == 0 {
		return 0
	}
	return x.partition(partition).Scan(cursor, emit)
}

// Gather appends the references of the next buckets, up to n of them, all of one partition; see Index.
func (x *Partitioned) Gather(cursor uint64, n int, refs []mem.Ref) (gathered []mem.Ref, next uint64) {
	if x.Len() == 0 {
		return refs, 0
	}
	p, within := x.cut(cursor)
	if x.hides(p) {
		return refs, x.join(p, 0)
	}
	refs, next = x.partition(p).Gather(within, n, refs)
	return refs, x.join(p, next)
}

// Visited reports whether a scan that has reached cursor has passed the position of hash.
func (x *Partitioned) Visited(hash, cursor uint64) bool {
	n, within := x.cut(cursor)
	if of := x.of(hash); of != n {
		return of < n
	}
	return Visited(hash, within)
}

// Random returns a reference, each with the same probability, or zero when the index is empty; see Index.
func (x *Partitioned) Random(rng uint64) mem.Ref {
	if x.Shown() == 0 {
		return 0
	}
	return x.partition(x.draw(&rng)).Random(rng)
}

// Sample emits up to n references: a random one and those that follow it, wrapping around through all partitions. Every
// reference is therefore equally likely, whatever its position in its bucket.
func (x *Partitioned) Sample(rng uint64, n int, emit func(mem.Ref)) {
	if x.Shown() == 0 {
		return
	}
	p := x.draw(&rng)
	at, place := x.partition(p).randomPlace(rng)
	n = x.partition(p).emitFrom(at, place, min(n, x.Shown()), emit)
	for n > 0 {
		if p = int(x.join(p, 0)); !x.hides(p) && x.partition(p).Len() > 0 {
			n = x.partition(p).emitFrom(0, 0, n, emit)
		}
	}
}

// draw returns a random visible partition, weighted by its number of entries.
func (x *Partitioned) draw(rng *uint64) int {
	if len(x.states) == 1 {
		return 0
	}
	return x.visible().find(int(splitmix.Below(rng, uint64(x.Shown()))))
}

// Drain empties the index; see Index.
func (x *Partitioned) Drain(n int, emit func(mem.Ref)) (more bool) {
	for ; x.drained < len(x.states); x.drained++ {
		ix := x.partition(x.drained)
		was := ix.Len()
		more = ix.Drain(n, emit)
		x.count(x.drained, ix.Len()-was)
		if more {
			return true
		}
		n -= was
	}
	x.drained = 0
	return false
}

// sizes are the numbers of entries in partitions, as a Fenwick tree: a change, and finding the partition of the n-th
// entry, take as many steps as the number of partitions has bits. Element 0 is not used, the last is the total.
type sizes []int

func (s sizes) total() int { return s[len(s)-1] }

func (s sizes) add(partition, n int) {
	for i := partition + 1; i < len(s); i += i & -i {
		s[i] += n
	}
}

// before returns the total number of entries in the partitions below the given one.
func (s sizes) before(partition int) int {
	n := 0
	for i := partition; i > 0; i &= i - 1 {
		n += s[i]
	}
	return n
}

// find returns the partition that holds entry n, counting from 0 across all partitions. n must be below the total.
func (s sizes) find(n int) int {
	at := 0
	for step := len(s) / 2; step > 0; step /= 2 {
		if s[at+step] <= n {
			at += step
			n -= s[at]
		}
	}
	return at
}
