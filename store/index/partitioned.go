package index

import (
	"math/bits"

	"valkey/internal/slot"
	"valkey/internal/splitmix"
	"valkey/store/mem"
)

const (
	// partitionShift is where in a hash the number of its partition begins. Below are the bits that choose a bucket, above
	// the tag.
	partitionShift = 42
	// PartitionsMax is how many partitions there can be.
	PartitionsMax = 1 << (tagShift - partitionShift)
)

// InPartition returns a hash that lies in a partition, and is otherwise the given one.
func InPartition(hash uint64, partition int) uint64 {
	const mask = (PartitionsMax - 1) << partitionShift
	return hash&^mask | uint64(partition)<<partitionShift
}

// PartitionOf returns the partition that InPartition has put a hash in.
func PartitionOf(hash uint64) int { return int(hash>>partitionShift) & (PartitionsMax - 1) }

// Partitioned is an index in partitions, a power of two of them. Each is a hash table, so that it can be counted
// and walked alone. One partition is an Index and costs what an Index costs.
//
// The order of a scan is that of partitions, and within one that of reversed hashes. The low bits of a cursor are the
// partition, the others the cursor in it. With Visited as below, all that package index says of a scan holds.
type Partitioned struct {
	arena      *mem.Arena
	hash       func(mem.Ref) uint64
	partitions int
	states     []State // only one, an empty one, until the first Insert
	sizes      sizes
	drained    int // partitions that Drain is through with

	hidden *slot.Set // see Hide; nil for none
	shown  sizes     // those of sizes without the hidden partitions; nil if there are none
}

// NewPartitioned returns an empty index of so many partitions, with PartitionsMax at most. It takes next to no memory
// before the first Insert. The function returns the hash of an entry; which partition that is in does not matter.
func NewPartitioned(a *mem.Arena, hash func(mem.Ref) uint64, partitions int) Partitioned {
	return Partitioned{arena: a, hash: hash, partitions: partitions, states: make([]State, 1), sizes: make(sizes, 2)}
}

// of returns the number of the partition that a hash lies in.
func (x *Partitioned) of(hash uint64) int { return int(hash>>partitionShift) & (len(x.states) - 1) }

// In returns the partition that a hash lies in, to search it or replace a reference. What inserts or deletes goes
// through x.
func (x *Partitioned) In(hash uint64) Index { return x.partition(x.of(hash)) }

func (x *Partitioned) partition(n int) Index { return Index{x.arena, x.hash, &x.states[n]} }

// Len returns how many references the index holds.
func (x *Partitioned) Len() int { return x.sizes.total() }

// LenOf returns how many of them are in a partition.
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

// BytesOf returns what one partition takes of that.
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

// Reserve makes room in an empty index of one partition; see Index. More than one grow step by step.
func (x *Partitioned) Reserve(entries int) {
	if x.partitions == 1 {
		x.partition(0).Reserve(entries)
	}
}

// PrefetchBucket is that of Index, for an index that is large as a whole.
func (x *Partitioned) PrefetchBucket(hash uint64) {
	if x.Len() >= prefetchEntries {
		if ix := x.In(hash); ix.count > 0 {
			ix.arena.Prefetch(ix.refOf(ix.home(hash)))
		}
	}
}

// cut takes a cursor apart.
func (x *Partitioned) cut(cursor uint64) (partition int, within uint64) {
	return int(cursor) & (len(x.states) - 1), cursor >> bits.Len(uint(len(x.states)-1))
}

// join returns the cursor for a place in a partition or, where within is zero, for the beginning of the next one that
// is neither empty nor hidden; zero after the last.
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

// ScanOf is Scan in one partition alone. Its cursors are of that partition.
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

// Visited reports whether a scan that stands at cursor has been where the hash belongs.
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

// Sample emits up to n references: a random one and those that follow it, in a circle through all partitions. Every
// reference is therefore as likely as any other, wherever it stands in its bucket.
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

// draw returns a partition, each as likely as it is large.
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

// before returns how many entries there are in the partitions before one.
func (s sizes) before(partition int) int {
	n := 0
	for i := partition; i > 0; i &= i - 1 {
		n += s[i]
	}
	return n
}

// find returns the partition that has entry n, counted from 0 through all partitions; there must be one.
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
