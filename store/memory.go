package store

import (
	"valkey/store/index"
	"valkey/store/mem"
)

// Memory is a breakdown of the store's memory, in bytes. Memory lent out for other uses (see [Lease]) is left out,
// because its holders count it.
type Memory struct {
	// Used is what the arena has allocated, excluding the field Kept. It equals Index + Dataset.
	Used int
	// Kept is the size of deleted data that has not been freed yet because a snapshot or a reader needs it, or needed it.
	Kept int
	// Index is the size of the databases' hash tables, including flushed ones that are not freed yet.
	Index int
	// Dataset is the size of the entries and values.
	Dataset int
	// Active is the size of the pages that hold allocations. Compact can recover the unused space in them.
	Active int
	// Resident is the memory that the arena holds from the system.
	Resident int
	// Reserved is the arena's address space, the most that it can ever hold.
	Reserved int
}

// Used returns the bytes in use, the figure that is compared with maxmemory.
func (s *Store) Used() int { return s.allocated() - s.kept }

// allocated returns the arena's used bytes, less the memory lent out for things other than data (see [Lease]) and the
// values that are no longer stored but still pinned by a reader.
func (s *Store) allocated() int { return s.arena.Used() - s.freedPins - s.leased }

// Memory returns where the memory goes.
func (s *Store) Memory() Memory {
	m := Memory{
		Used: s.Used(), Kept: s.freedPins + s.kept,
		Active: s.arena.Active() - s.leased, Resident: s.arena.Resident() - s.leased, Reserved: s.arena.Reserved(),
	}
	for t := range s.tables {
		m.Index += t.indexBytes()
	}
	for _, g := range s.flushed {
		if !g.kept {
			m.Index += g.indexBytes()
		}
	}
	m.Dataset = m.Used - m.Index
	return m
}

// Overhead returns the sizes in bytes of the database's index of all keys and its index of keys with a deadline.
func (db *DB) Overhead() (keys, volatile int) { return db.keys.Bytes(), db.volatile.Bytes() }

// Stats describes the keys and volatile indexes for DEBUG HTSTATS. With walk, it includes the figures that require
// visiting every bucket.
func (db *DB) Stats(walk bool) (keys, volatile index.Stats) {
	return db.keys.Stats(walk), db.volatile.Stats(walk)
}

// SlotBytes is the index overhead attributed to one key, regardless of how full the index is.
const SlotBytes = index.SlotBytes

// MemoryUsage returns the bytes that the entry takes, key and value.
func (e Entry) MemoryUsage() int { return e.allocated(e.header()) }

// allocated returns the bytes that the entry and its value take.
func (e Entry) allocated(h header) int {
	n := mem.Cap(e.size(h))
	if h.has(flagOuter) {
		n += e.outer(h).cap
	}
	if h.typ() != String {
		n += e.s.kinds.byType[h.typ()].Outside(e.Value())
	}
	return n
}

// AgeFreed ends an aging period: freed memory that was not reused during the whole period becomes Idle.
func (s *Store) AgeFreed() { s.arena.Age() }

// Idle returns how many bytes Release can give back to the system.
func (s *Store) Idle() int { return s.arena.Idle() }

// Release returns about the given number of bytes of idle memory to the system.
func (s *Store) Release(bytes int) { s.arena.Release(bytes) }

// Purge gives all freed memory back to the system, however long that takes.
func (s *Store) Purge() { s.arena.Purge() }

// PrefaultForLoad faults in fresh memory ahead of a running load; see mem.Arena.PrefaultForLoad.
func (s *Store) PrefaultForLoad() { s.arena.PrefaultForLoad() }

// ReleasePrefaulted returns to the system the prefaulted memory that has not been used.
func (s *Store) ReleasePrefaulted() { s.arena.ReleasePrefaulted() }
