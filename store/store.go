package store

import (
	"fmt"
	"sync/atomic"

	"valkey/internal/slot"
	"valkey/internal/splitmix"
	"valkey/store/index"
	"valkey/store/mem"
	"valkey/store/siphash"
)

// Options says how a store is made.
type Options struct {
	// Databases is the number of databases, at least 1.
	Databases int
	// HashSeed keys the hash function, and so decides the order of SCAN.
	HashSeed [16]byte
	// RandomSeed seeds every random choice that the store makes.
	RandomSeed uint64

	// Kinds are the value types that the store supports in addition to strings.
	Kinds []Kind

	// Slots makes each database partition its keys by cluster slot, so that one slot's keys can be counted and scanned
	// separately.
	Slots bool

	// WholeBytes is the size of the largest value that a snapshot emits in one piece. 0 selects the default; tests use -1
	// to split every value that can be split.
	WholeBytes int

	// ReserveBytes is the address space to reserve for the data; 0 selects the default. See mem.Options.
	ReserveBytes int
	// Allowance returns how many more bytes the system lets the data take. See mem.Options.
	Allowance func() int
}

// Store holds all databases and the memory they share.
type Store struct {
	arena *mem.Arena
	key   siphash.Key
	// partitions is the number of partitions of each index: one, or one per cluster slot.
	partitions int
	// inCluster is Options.Slots.
	inCluster bool
	// hidden is the set of slots given to HideSlots, or nil if it is empty.
	hidden *slot.Set

	// dbs holds the live databases by number. Each is nil until first used.
	dbs []*DB
	// evictable holds the databases that eviction may take keys from: dbs itself, or those given to SetEvictable.
	evictable []*DB
	rng       uint64

	aging Aging
	// seconds is the current time in the form that entries store for LRU.
	seconds uint32
	// minutes is the current time in the form that entries store for LFU.
	minutes uint16

	// snapshots holds the running snapshots, and the aborted ones whose marks on the entries are not cleared yet.
	snapshots [SnapshotsMax]*Snapshot
	// marks has a bit for each non-nil element of snapshots. While it is zero, writes skip all work for snapshots.
	marks uint8

	// writes counts writes, in builds with invariants; see Writes.
	writes uint64

	kinds Kinds
	// env is the part of the store that kinds can see.
	env Env
	// scratch is the database that Scratch returns; nil until first used.
	scratch *DB

	// unlinked holds deleted entries whose values are being freed incrementally.
	unlinked []mem.Ref
	// garbage is the bytes that wait to be freed: unlinked entries, and flushed tables that no snapshot needs.
	garbage int

	// paceHeld suspends KeepPace; see HoldPace.
	paceHeld bool
	// ceiling is how many bytes were allocated when garbage last rose from zero. KeepPace frees garbage until no more than
	// that is allocated.
	ceiling int

	// opened holds the large values that snapshots are emitting in pieces, by the address of their entry.
	opened     map[mem.Ref]*opened
	wholeBytes int

	// saving is set while a snapshot runs its callback, which must not write to the store.
	saving bool

	pins        map[mem.Ref]pin
	pinnedBytes int
	// freedPins is the bytes of pinned values that no entry refers to, including request buffers lent by [Store.Borrow].
	freedPins int
	// lentBytes is the part of freedPins that is lent. Prefault reads it from another goroutine.
	lentBytes atomic.Int64
	// abandoned is the bytes of deleted or replaced values that replies still pin. They are included in freedPins.
	abandoned int
	// leased is the total bytes of arena memory handed out for things other than data, such as replies; see [Lease].
	leased int

	compacting compaction
	relief     relief

	spares  []*SpareDBs
	flushed []flushedTable
	// kept is the bytes of flushed tables and deleted values that are retained for running snapshots. They do not count as
	// used.
	kept      int
	reclaimed uint64
	expiry    [expireJobs]expiry
	pool      pool
}

// New makes an empty store.
func New(o Options) (*Store, error) {
	if o.Databases < 1 {
		return nil, fmt.Errorf("invalid number of databases: %d", o.Databases)
	}
	kinds, err := NewKinds(o.Kinds)
	if err != nil {
		return nil, err
	}
	arena, err := mem.New(mem.Options{ReserveBytes: o.ReserveBytes, Allowance: o.Allowance})
	if err != nil {
		return nil, err
	}
	if o.WholeBytes == 0 {
		o.WholeBytes = wholeBytes
	}
	key := siphash.NewKey(o.HashSeed)
	partitions := 1
	if o.Slots || slotsAlways {
		partitions = slot.Count
	}
	s := &Store{
		arena: arena,
		kinds: kinds, wholeBytes: o.WholeBytes,
		env: Env{Arena: arena, Hash: key, Limits: DefaultLimits},
		key: key, partitions: partitions, inCluster: o.Slots,
		dbs:   make([]*DB, o.Databases),
		rng:   o.RandomSeed,
		aging: Aging{LogFactor: 10, DecayMinutes: 1},
	}
	s.evictable = s.dbs
	s.env.uncut = newTraits(&s.env, nil)
	return s, nil
}

// Close gives the store's memory back to the system; nothing of the store may be used afterwards.
func (s *Store) Close() error { return s.arena.Close() }

// Hash returns the hash of a key, which most methods of DB take along with the key.
func (s *Store) Hash(key []byte) uint64 { return s.inSlot(key, s.key.Sum64(key)) }

// InCluster reports whether the store was made for a node of a cluster.
func (s *Store) InCluster() bool { return s.inCluster }

// SlotOf returns the slot of a key from its hash, in a store that keeps keys by slots.
func SlotOf(hash uint64) int { return index.PartitionOf(hash) }

// inSlot puts the slot of a key into its hash, if the store keeps keys by slots.
func (s *Store) inSlot(key []byte, hash uint64) uint64 {
	if s.partitions > 1 {
		return index.InPartition(hash, slot.Of(key))
	}
	return hash
}

// Databases returns how many databases there are.
func (s *Store) Databases() int { return len(s.dbs) }

// DB returns database i, making it when it is used for the first time.
func (s *Store) DB(i int) *DB {
	if db := s.dbs[i]; db != nil {
		return db
	}
	return s.openDB(i)
}

// Opened returns database i, or nil if it has never been used. Unlike DB, it changes nothing.
func (s *Store) Opened(i int) *DB { return s.dbs[i] }

// openDB stays out of line so that DB, which every command calls several times, is inlined.
//
//go:noinline
func (s *Store) openDB(i int) *DB {
	s.dbs[i] = s.newDB(i)
	s.dbs[i].hide(s.hidden)
	return s.dbs[i]
}

// Each yields the databases that have been used, in order.
func (s *Store) Each(yield func(*DB) bool) {
	for _, db := range s.dbs {
		if db != nil && !yield(db) {
			return
		}
	}
}

// Swap exchanges the contents of two databases.
func (s *Store) Swap(i, j int) {
	a, b := s.DB(i), s.DB(j)
	s.wrote()
	a.table, b.table = b.table, a.table
}

// Prefault faults in the next n bytes of fresh memory, so that writes do not wait for page faults. Unlike other
// methods, it may run on another goroutine. It returns how many bytes it had to fault in.
func (s *Store) Prefault(n int) int {
	if s.Prefaultable(n) == 0 {
		return 0
	}
	return s.arena.Prefault(n)
}

// Prefaultable returns the bytes that Prefault would fault in. That is 0 while over n bytes are lent: the arena then
// grows by lengths that clients have only announced, and each of those would take the pages that were faulted in.
func (s *Store) Prefaultable(n int) int {
	if s.lentBytes.Load() > int64(n) {
		return 0
	}
	return s.arena.Prefaultable(n)
}

// random returns the next number from the store's seeded generator.
func (s *Store) random() uint64 { return splitmix.Next(&s.rng) }
