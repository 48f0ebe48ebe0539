package store

import (
	"slices"

	"valkey/internal/slot"
	"valkey/store/mem"
)

// The functions in this file need a store that partitions keys by cluster slot; see Options.Slots.

// SlotLen returns how many keys a slot has, hidden or not, expired ones included.
func (db *DB) SlotLen(slot int) int { return db.keys.LenOf(slot) }

// SlotBytes returns the bytes that the keys of some slots take in all databases.
func (s *Store) SlotBytes(slots *slot.Set) (bytes int) {
	for db := range s.Each {
		if db.slots.each == nil {
			continue
		}
		for n := range slots.All() {
			bytes += db.slots.each[n]
		}
	}
	return bytes
}

// BytesBySlot is SlotBytes for each slot.
func (s *Store) BytesBySlot() []int { return bytesBySlot(s.dbs) }

// SparedBytesBySlot is BytesBySlot for the databases that [Store.SetEvictable] has left out.
func (s *Store) SparedBytesBySlot() []int {
	spared := slices.Clone(s.dbs)
	for _, db := range s.evictable {
		if db != nil {
			spared[db.id] = nil
		}
	}
	return bytesBySlot(spared)
}

func bytesBySlot(dbs []*DB) []int {
	all := make([]int, slot.Count)
	for _, db := range dbs {
		if db == nil {
			continue
		}
		for n, bytes := range db.slots.each {
			all[n] += bytes
		}
	}
	return all
}

// ScanSlot is Scan over the keys of one slot, hidden or not. Its cursors are valid only for that slot.
func (db *DB) ScanSlot(slot int, cursor uint64, emit func(Entry)) uint64 {
	return db.keys.ScanOf(slot, cursor, func(r mem.Ref) { emit(Entry{db.s, r}) })
}

// KeepsSlots reports whether the store was made with Options.Slots.
func (s *Store) KeepsSlots() bool { return s.inCluster }

// HideSlots hides the keys of the given slots in all databases, replacing the previous set of hidden slots. Counts,
// scans, random choices, eviction and active expiry skip hidden keys. They can still be found and written by name, and
// snapshots include them.
func (s *Store) HideSlots(slots slot.Set) {
	if s.hidden == nil && slots.Empty() || s.hidden != nil && *s.hidden == slots {
		return
	}
	s.hidden = nil
	if !slots.Empty() {
		s.hidden = new(slots)
	}
	for db := range s.Each {
		db.hide(s.hidden)
	}
	s.pool.count = 0 // The eviction pool may hold keys that are now hidden.
}

func (t *table) hide(slots *slot.Set) {
	t.hidden = slots
	t.keys.Hide(slots)
	t.volatile.Hide(slots)
	t.timed.Hide(slots)
}

// FlushSlot is Flush for the keys of one slot. With lazy it takes the same time however many there are.
func (db *DB) FlushSlot(slot int, lazy bool) int {
	s, n := db.s, db.SlotLen(slot)
	if n == 0 {
		return 0
	}
	if s.HasOpaque() {
		db.unlinkOpaqueOf(slot)
	}
	part := &table{
		keys: db.keys.Detach(slot), volatile: db.volatile.Detach(slot), timed: db.timed.Detach(slot),
		bytes: db.slots.each[slot],
	}
	db.bytes -= part.bytes
	db.slots.charge(slot, db.bytes)
	for _, c := range s.snapshots {
		if c != nil {
			c.follow(db.table, slot, part)
		}
	}
	s.detach(part, lazy)
	return n
}

// slotBytes breaks a table's bytes down by slot, so that the size of a flushed slot is known without walking it.
type slotBytes struct {
	// each is indexed by slot. It is nil until the first key is added.
	each  []int
	total int
}

// charge attributes to slot n the change in the table's size since the last call; tableBytes is the new size.
func (b *slotBytes) charge(n, tableBytes int) {
	if b.each == nil {
		b.each = make([]int, slot.Count)
	}
	b.each[n] += tableBytes - b.total
	b.total = tableBytes
}
