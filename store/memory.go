package store

import (
	"valkey/store/index"
	"valkey/store/mem"
)

// Memory is where the store's memory goes, in bytes. Leases are left out: their holders count them.
type Memory struct {
	Used     int // handed out by the arena, without Kept: Index + Dataset
	Kept     int // given up by commands, but held for a cut or a pin, or not yet reclaimed since
	Index    int // hash tables, those of flushed databases included
	Dataset  int // entries and values
	Active   int // of pages that something lies in: what is unused in them is what Compact can win
	Resident int // held from the system
	Reserved int // address space: the most there can ever be
}

// Used returns the bytes in use, what maxmemory compares.
func (s *Store) Used() int { return s.allocated() - s.kept }

// allocated returns the bytes in use, less leases and those that wait for a pin to be freed.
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

// Overhead returns the bytes that the database's two indexes take.
func (db *DB) Overhead() (keys, volatile int) { return db.keys.Bytes(), db.volatile.Bytes() }

// Stats returns the shape of the database's two indexes, for DEBUG HTSTATS; walk asks for what needs a walk through
// them.
func (db *DB) Stats(walk bool) (keys, volatile index.Stats) {
	return db.keys.Stats(walk), db.volatile.Stats(walk)
}

// SlotBytes is what a key takes of the index of its database, however full that is.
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

// AgeFreed ends a period: freed memory that was not needed again during the whole of it becomes Idle.
func (s *Store) AgeFreed() { s.arena.Age() }

// Idle returns how many bytes Release can give back to the system.
func (s *Store) Idle() int { return s.arena.Idle() }

// Release gives idle memory back to the system, about so many bytes of it.
func (s *Store) Release(bytes int) { s.arena.Release(bytes) }

// Purge gives all freed memory back to the system, however long that takes.
func (s *Store) Purge() { s.arena.Purge() }

// PrefaultForLoad calls the arena's method of that name.
func (s *Store) PrefaultForLoad() { s.arena.PrefaultForLoad() }

// ReleasePrefaulted calls the arena's method of that name.
func (s *Store) ReleasePrefaulted() { s.arena.ReleasePrefaulted() }
