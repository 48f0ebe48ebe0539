package engine

import (
	"valkey/configs"
	"valkey/frontend/session"
	"valkey/internal/slot"
	"valkey/server/cluster/topology"
	"valkey/store"
)

// slotDrops are the slots whose keys are being deleted between batches, because another shard owns them now. Routing
// keeps clients away from those keys meanwhile.
type slotDrops struct {
	slots  topology.Slots
	active bool   // slots is not empty
	cursor uint64 // of the walk through the first of them
}

const (
	// dropBuckets is how many buckets of a slot are emptied between two looks at the clock.
	dropBuckets = 16
	// dropSteps is how often that is done in a slice at most, whatever the clock says.
	dropSteps = 64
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

// DropSlot has the keys of a slot that this primary has lost deleted, in slices between batches. Replicas and the
// append-only file get a deletion for each key; there are no keyspace events, as the keys live on elsewhere.
func (e *Engine) DropSlot(slot int) {
	if e.SlotKeys(slot) > 0 {
		e.drops.slots.Add(slot)
		e.drops.active = true
	}
}

// stepDrops runs a slice of the deletion and reports whether there is more.
func (e *Engine) stepDrops() (more bool) {
	d := &e.drops
	if e.Gated(GateReplica) { // the data is the primary's now
		*d = slotDrops{}
		return false
	}
	if e.pause.by[PauseForFailover].actions != 0 { // the replica that takes over waits for the stream to stand still
		return false
	}
	start, steps := e.Monotonic(), 0
	for n := range d.slots.All() {
		for e.SlotKeys(n) > 0 {
			if steps++; steps > dropSteps || e.Monotonic()-start >= taskSliceNs && steps > 1 {
				return true
			}
			d.cursor = e.dropSome(n, d.cursor)
		}
		d.slots.Remove(n)
		d.cursor = 0
	}
	d.active = false
	return false
}

// finishRegainedDrops deletes at once what is left in the slots that are served here again: their old keys must be gone
// before the first new one arrives.
func (e *Engine) finishRegainedDrops(v *topology.View) {
	if !e.drops.active || e.Gated(GateReplica) {
		return
	}
	for n := range e.drops.slots.All() {
		if v.Owners[n] != v.Myself && v.Importing[n] == nil {
			continue
		}
		for cursor := uint64(0); e.SlotKeys(n) > 0; {
			cursor = e.dropSome(n, cursor)
		}
		e.drops.slots.Remove(n)
	}
}

// dropSome empties some buckets of a slot in the first database that has keys of it. The walk goes round, so any cursor
// will do.
func (e *Engine) dropSome(slot int, cursor uint64) (next uint64) {
	for db := range e.Store.Each {
		if db.SlotLen(slot) == 0 {
			continue
		}
		gone := func(name []byte) { e.deleted(db.ID(), name, 0, "", e.Config.LazyfreeLazyServerDel) }
		for range dropBuckets {
			if cursor = e.emptyBucket(db, slot, cursor, gone); cursor == 0 {
				break
			}
		}
		break
	}
	return cursor
}

// emptyBucket deletes the keys of one bucket of a slot, and calls gone with the name of each.
func (e *Engine) emptyBucket(db *store.DB, slot int, cursor uint64, gone func(name []byte)) (next uint64) {
	return db.ScanSlot(slot, cursor, func(en store.Entry) {
		name := append(e.expiry.name[:0], en.Key()...) // the key's own dies with the entry
		db.Remove(en)
		e.settle()
		e.Dirty++
		gone(name)
		e.expiry.name = session.Emptied(name)
	})
}

// FlushSlot deletes the keys of a slot in all databases, with the event of DEL for each. The command is its own effect.
func (c *Call) FlushSlot(slot int) {
	for db := range c.Store.Each {
		gone := func(name []byte) {
			c.changed = true
			c.signal(db.ID(), name, nil)
			if c.Config.NotifyKeyspaceEvents&configs.NotifyGeneric != 0 {
				c.notify(configs.NotifyGeneric, "del", name, db.ID())
			}
		}
		for cursor := uint64(0); db.SlotLen(slot) > 0; {
			cursor = c.emptyBucket(db, slot, cursor, gone)
		}
	}
}
