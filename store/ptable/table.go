// Package ptable is the packed table: a big set or hash. It is a linear hash table whose buckets are tagged blocks, so
// that an element costs no header, no reference and no allocation of its own.
//
//	root ──► directory ──► segment of 1,024 slots ──► block of the elements of one bucket
//	                   └─► deadlines of the segment
//
// All of it lies in a mem.Arena, the root too: a million tables are no object of the Go heap. A table grows and shrinks
// by one bucket at a time, as store/index does, and has its order of a scan: see there why a cursor outlives growth and
// shrinking. Freeing, sweeping and compaction go in slices with a budget.
//
// A Table belongs to one goroutine at a time. A reader starts with table.go, then change.go and split.go.
package ptable

import (
	"math/bits"
	"unsafe"

	"valkey/store/block"
	"valkey/store/mem"
	"valkey/store/siphash"
)

const (
	// fillMax is the average elements of a bucket, and bytesMax the average bytes, above which one bucket is split. By
	// bytes it is split only while buckets have fillFloor elements, lest most are empty. Below fillMin and bytesMin one
	// is merged. The gap keeps a table whose size swings from working in circles.
	fillMax   = 8
	fillFloor = 2
	fillMin   = 4
	bytesMax  = 256
	bytesMin  = 128

	segmentBits  = 10
	segmentSlots = 1 << segmentBits
	slotBytes    = 8

	directoryFirst = 1
)

// root is what a table is, in the arena.
type root struct {
	directory mem.Ref // of segment records
	buckets   uint64
	count     uint64
	blocks    uint64 // bytes of blocks
	bytes     uint64 // of everything, the root too
	room      uint32 // segment records that the directory has room for
	segments  uint32
	timed     uint32 // segments with deadlines
	dueNext   uint32 // the bucket at which Due continues
	dueDoneMs uint32 // the low bits of the time at which Due last came to the end
	firstCap  uint16 // slots of the first segment, which grows by doubling
	shape     block.Shape
}

// segment is the record of one.
type segment struct {
	slots    mem.Ref
	due      mem.Ref // see due.go; 0 while no element has a deadline
	earliest uint32
	_        uint32
}

const (
	rootBytes    = int(unsafe.Sizeof(root{}))
	segmentBytes = int(unsafe.Sizeof(segment{}))
)

// slot is where a block is.
//
//	bits 0–39   reference, 0 for none
//	bits 40–47  elements; 255 stands for that many or more
//	bits 48–52  marks of cuts, see cut.go
//	bits 53–63  size of the allocation
type slot uint64

const (
	refMask    = 1<<mem.RefBits - 1
	countShift = mem.RefBits
	countMax   = 1<<8 - 1
	markShift  = 48
	sizeShift  = 53

	// Sizes below exactSizes units of 8 bytes are told exactly, larger ones in steps of a 32nd to a 64th.
	exactSizes = 1 << 10
	stepsShift = 5
	stepUnit   = 8 // log2 of the first step
)

func (s slot) ref() mem.Ref { return mem.Ref(s & refMask) }

func (s slot) few() int { return int(s >> countShift & countMax) }

func (s slot) marks() uint8 { return uint8(s>>markShift) & CutsMask }

func (s slot) size() int {
	c := int(s >> sizeShift)
	if c < exactSizes {
		return c * 8
	}
	c -= exactSizes
	return (1<<stepsShift + c&(1<<stepsShift-1)) << (stepUnit + c>>stepsShift)
}

// sizeStep is the number of bytes by which a short block grows, so that not every growth is a move.
const sizeStep = 16

// sizeOf returns the size of the allocation for a block, and how a slot tells it.
func sizeOf(need int) (size int, code slot) {
	switch {
	case need <= 1<<10:
		size = (need + sizeStep - 1) &^ (sizeStep - 1)
	case need < exactSizes*8:
		size = mem.Cap(need)
	default:
		size = need
	}
	if size < exactSizes*8 {
		return size, slot(size/8) << sizeShift
	}
	e := max(0, bits.Len(uint(size-1))-(stepUnit+stepsShift+1))
	steps := (size + 1<<(stepUnit+e) - 1) >> (stepUnit + e)
	if steps == 2<<stepsShift {
		steps, e = 1<<stepsShift, e+1
	}
	c := exactSizes + e<<stepsShift + steps - 1<<stepsShift
	return steps << (stepUnit + e), slot(c) << sizeShift
}

// Table is a view of a table, for as long as nothing else changes it. It has four words: see store.Value.
type Table struct {
	a   *mem.Arena
	key *siphash.Key
	ref mem.Ref

	// Cuts are the cuts that are walking over this very table, or nil.
	Cuts *Cuts
}

// New makes an empty table and returns where it is.
func New(a *mem.Arena, shape block.Shape) mem.Ref {
	r := a.Alloc(rootBytes)
	*mem.At[root](a, r) = root{shape: shape, bytes: uint64(mem.Cap(rootBytes))}
	return r
}

// At returns the table that New has made at r. The key hashes elements, the same for the table's whole life.
func At(a *mem.Arena, key *siphash.Key, r mem.Ref) Table { return Table{a: a, key: key, ref: r} }

// Ref returns where the table is.
func (t *Table) Ref() mem.Ref { return t.ref }

func (t *Table) root() *root { return mem.At[root](t.a, t.ref) }

// Len returns how many elements there are.
func (t *Table) Len() int { return int(t.root().count) }

// Bytes returns the memory that the table takes, each allocation with its Cap.
func (t *Table) Bytes() int { return int(t.root().bytes) }

// Hash returns the hash of a key in this table.
func (t *Table) Hash(key []byte) uint64 { return t.key.Sum64(key) }

func (rt *root) mask() uint64 {
	if rt.buckets == 0 {
		return 0
	}
	return 1<<(bits.Len64(rt.buckets)-1) - 1
}

// home returns the number of the bucket that a hash belongs to; the table must have one.
func (rt *root) home(hash uint64) uint64 {
	mask := rt.mask()
	n := hash & (mask<<1 | 1)
	exists := uint64(int64(n-rt.buckets) >> 63) // All bits or none: a branch here would be a toss of a coin.
	return n & (mask | exists)
}

func (t *Table) segment(rt *root, n uint64) *segment {
	return mem.At[segment](t.a, rt.directory+mem.Ref(n*uint64(segmentBytes/8)))
}

func (t *Table) slotRef(rt *root, n uint64) mem.Ref {
	return t.segment(rt, n>>segmentBits).slots + mem.Ref(n&(segmentSlots-1))
}

func (t *Table) slot(rt *root, n uint64) *slot { return mem.At[slot](t.a, t.slotRef(rt, n)) }

// block returns the block of a slot, with all of its memory.
func (t *Table) block(rt *root, s slot) block.Block { return block.At(t.a, t.memory(s), rt.shape) }

// memory returns the allocation of a slot; nil without one.
func (t *Table) memory(s slot) []byte {
	if s.ref() == 0 {
		return nil
	}
	return t.a.Bytes(s.ref(), s.size())
}

// Item is an element of a table, good until the next change of it.
type Item struct {
	block.Block
	Bucket uint64
	Index  int
}

// Key returns the element's key.
func (it *Item) Key() []byte { return it.Block.Key(it.Index) }

// Value returns the element's value; only Put changes it.
func (it *Item) Value() []byte { return it.Block.Value(it.Index) }

// Deadline returns the element's deadline, or block.NoDeadline.
func (it *Item) Deadline() int64 { return it.Block.Deadline(it.Index) }

// Find returns the element with a key and its hash, if there is one.
func (t *Table) Find(hash uint64, key []byte) (it Item, ok bool) {
	rt := t.root()
	if rt.count == 0 {
		return Item{}, false
	}
	it.Bucket = rt.home(hash)
	s := *t.slot(rt, it.Bucket)
	if s.ref() == 0 {
		return Item{}, false
	}
	it.Open(t.a, t.memory(s), rt.shape)
	it.Index = it.Find(block.TagOf(hash), key)
	return it, it.Index >= 0
}

// Has reports whether there is an element with a key and its hash.
func (t *Table) Has(hash uint64, key []byte) bool {
	rt := t.root()
	if rt.count == 0 {
		return false
	}
	var k block.Block
	k.Open(t.a, t.memory(*t.slot(rt, rt.home(hash))), rt.shape)
	return k.Find(block.TagOf(hash), key) >= 0
}

// Prefetch asks for the slot that a hash belongs to, and once that is at hand, in a second call with found, for the
// first lines of the block.
func (t *Table) Prefetch(hash uint64, found bool) {
	rt := t.root()
	if rt.buckets == 0 {
		return
	}
	n := rt.home(hash)
	if found {
		t.prefetch(*t.slot(rt, n))
	} else {
		t.a.Prefetch(t.slotRef(rt, n))
	}
}

// prefetchBytes is how much of a block is requested ahead: all of a usual one.
const prefetchBytes = 2 * bytesMax

func (t *Table) prefetch(s slot) { t.a.PrefetchRange(s.ref(), min(s.size(), prefetchBytes)) }
