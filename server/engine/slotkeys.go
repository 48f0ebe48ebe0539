package engine

import (
	"slices"
	"strconv"

	"valkey/configs"
	"valkey/frontend/session"
	"valkey/internal/slot"
	"valkey/store"
)

// SlotKeys counts the keys of a slot in all databases.
func (e *Engine) SlotKeys(slot int) (n int) {
	for db := range e.Store.Each {
		n += db.SlotLen(slot)
	}
	return n
}

// ScanSlots is a step of a scan over the slots from first to last of the client's database. The low bits of a cursor
// are the slot that the scan is in, as in SCAN; 0 begins and ends it.
func (c *Call) ScanSlots(first, last int, cursor uint64, emit func(store.Entry)) (next uint64) {
	switch at := int(cursor % slot.Count); {
	case at > last:
		return 0
	case at < first:
		cursor = uint64(first)
	}
	if next = c.DB.Scan(cursor, emit); int(next%slot.Count) > last {
		return 0
	}
	return next
}

// flushSlotSince is the first version, as in session.Replica, that has CLUSTER FLUSHSLOT.
const flushSlotSince = 9 << 16

// DropSlots deletes the keys of slots that this primary does not own, and returns those that had any. The keys are gone
// at once, and their memory is freed in the background. There are no keyspace events, as the keys live on elsewhere.
//
// Replicas and the append-only file get one CLUSTER FLUSHSLOT for each slot. While a replica is too old for that, they
// get a deletion for each key, which takes as long as the keys are many.
func (e *Engine) DropSlots(slots *slot.Set) (dropped slot.Set) {
	byKey := slices.ContainsFunc(e.Followers, func(cl *session.Client) bool { return cl.Replica.Version < flushSlotSince })
	var gone func(db int, name []byte)
	if byKey {
		gone = func(db int, name []byte) { e.effect(ToAll, db, [][]byte{wordUnlink, name}) }
	}
	dropped = e.flushSlots(slots, true, gone)
	if !byKey && e.WantsEffects() {
		for n := range dropped.All() {
			e.Record("CLUSTER", "FLUSHSLOT", strconv.Itoa(n), "ASYNC")
		}
	}
	return dropped
}

// FlushSlot deletes the keys of a slot in all databases, with the event of DEL for each. The command is its own effect.
func (c *Call) FlushSlot(n int, lazy bool) {
	if c.Mover != nil {
		c.Mover.Flushing(n)
	}
	var gone func(db int, name []byte)
	if c.Config.NotifyKeyspaceEvents&configs.NotifyGeneric != 0 {
		gone = func(db int, name []byte) { c.notify(configs.NotifyGeneric, "del", name, db) }
	}
	var one slot.Set
	one.Add(n)
	flushed := c.flushSlots(&one, lazy, gone)
	c.changed = !flushed.Empty()
}

// flushSlots empties slots, and returns those that had keys. It walks the keys only if somebody needs their names:
// gone, which may be nil, or a client that tracks prefixes. Others are found through what they watch or have read.
func (e *Engine) flushSlots(slots *slot.Set, lazy bool, gone func(db int, name []byte)) (flushed slot.Set) {
	named := gone != nil || e.Trackers.Prefixes() > 0
	for db := range e.Store.Each {
		watched := e.watchedIn(db.ID(), slots)
		for n := range slots.All() {
			if db.SlotLen(n) == 0 {
				continue
			}
			if named {
				e.nameKeys(db, n, gone)
			}
			flushed.Add(n)
			e.Dirty += int64(db.FlushSlot(n, lazy))
			e.settle()
		}
		for _, name := range watched {
			e.touchWatched(db.ID(), name)
		}
		if e.blocked.onGone > 0 {
			e.signalDB(db.ID())
		}
	}
	if e.indexed {
		for n := range flushed.All() {
			e.Indexes.SlotChanged(n)
		}
	}
	if e.readers.any() {
		for n := range flushed.All() {
			eachInSlot(e.readers.keys, n, func(en store.Entry) { e.tellReaders(en.Key(), nil) })
		}
	}
	return flushed
}

func (e *Engine) nameKeys(db *store.DB, slot int, gone func(db int, name []byte)) {
	eachInSlot(db, slot, func(en store.Entry) {
		e.Trackers.Changed(en.Key(), nil)
		if gone != nil {
			gone(db.ID(), en.Key())
		}
	})
}

// watchedIn returns the keys of some slots that exist and are watched.
func (e *Engine) watchedIn(db int, slots *slot.Set) (names [][]byte) {
	for name := range e.watched.byDB[db] {
		if key := []byte(name); slots.Has(slot.Of(key)) && e.exists(db, key) {
			names = append(names, key)
		}
	}
	return names
}

func eachInSlot(db *store.DB, slot int, emit func(store.Entry)) {
	for cursor := db.ScanSlot(slot, 0, emit); cursor != 0; {
		cursor = db.ScanSlot(slot, cursor, emit)
	}
}
