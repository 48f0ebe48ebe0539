package store

import (
	"valkey/internal/slot"
	"valkey/store/index"
	"valkey/store/mem"
)

// table is the contents of a database: what SWAPDB exchanges and a flush takes away. It keeps its identity while it
// goes from one database to another, which is how a cut finds its own again.
type table struct {
	keys     index.Partitioned // by slot, see Options
	volatile index.Partitioned // the same entries, those with a deadline
	timed    index.Partitioned // and those whose elements have some, see Timed

	ttlMs  float64 // running average of the time to live, see expire.go
	cursor uint64  // where active expiry stands
	swept  uint64  // and that of elements

	// bytes is what the table takes of the arena: its indexes, entries and values.
	bytes int
	// slots divides those bytes, in a store that keeps keys by slots.
	slots  slotBytes
	hidden *slot.Set // see HideSlots

	// place is the table's place in the order of each running cut's walk, plus one; zero where it is not in the cut.
	place [CutsMax]int

	detached bool // it was flushed: nothing is looked up in it any more
}

func (s *Store) newTable() *table {
	fresh := func() index.Partitioned { return index.NewPartitioned(s.arena, s.hashOf, s.partitions) }
	return &table{keys: fresh(), volatile: fresh(), timed: fresh()}
}

// indexBytes returns what the indexes take.
func (t *table) indexBytes() int { return t.keys.Bytes() + t.volatile.Bytes() + t.timed.Bytes() }

// hashOf is what the indexes ask for the hash of an entry, whose slot they know.
func (s *Store) hashOf(r mem.Ref) uint64 { return s.key.Sum64(Entry{s, r}.Key()) }

// account brings the table's bytes up to date after the key of a hash was changed; used is what allocated returned
// before.
func (db *DB) account(used int, hash uint64) {
	db.bytes += db.s.allocated() - used
	if db.s.partitions > 1 && db.bytes != db.slots.total {
		db.slots.charge(SlotOf(hash), db.bytes)
	}
}

// accountEntry is account for a caller that has no hash.
func (db *DB) accountEntry(used int, e Entry) {
	db.bytes += db.s.allocated() - used
	if db.s.partitions > 1 && db.bytes != db.slots.total {
		db.slots.charge(slot.Of(e.Key()), db.bytes)
	}
}

// Reserve makes room in the indexes of an empty database for so many keys, and keys with a deadline, so that filling
// it splits nothing. The numbers are taken as a hint: a database that is not empty, and what goes beyond a bound
// or the memory that there is, grows step by step as always.
func (db *DB) Reserve(keys, volatile int) {
	if db.Len() != 0 || !db.s.arena.Ensure(index.ReserveBytes(keys)+index.ReserveBytes(volatile), SpareForWrites) {
		return
	}
	used := db.s.allocated()
	db.keys.Reserve(keys)
	db.volatile.Reserve(volatile)
	db.account(used, 0) // an index by slots reserves nothing
}
