package search

import (
	"slices"

	"valkey/store"
)

// backfill is an index's background scan for keys that have appeared or vanished without a write. It covers a whole
// database or, in a cluster, some slots. For each slot it first walks the index's documents, to find those whose keys
// are gone, and then the slot's keys.
type backfill struct {
	// passes is the number of passes that the database's shared scan (see sweep) must still finish before the index has
	// every key.
	passes int
	// found holds the documents that the backfill has yet to read, such as those that the key scan found while the index's
	// batch of pending updates was full.
	found queue
	// slots lists the cluster slots to scan once the scan of the whole database is over, last slot first.
	slots []int
	// swept is true once the already indexed documents of the current slot (the last in slots) have been visited. The
	// slot's keys are scanned next.
	swept  bool
	cursor uint64

	// keys is the number of keys to walk, as estimated when the work was added. Progress is measured against it.
	keys int
	// slotKeys is the share of the estimate in keys that comes from scanning cluster slots. It counts those slots'
	// documents as well as their keys.
	slotKeys int
	// scanned is the number of documents and keys that the walks of slots have visited so far.
	scanned int
}

func (b *backfill) active() bool { return b.passes > 0 || b.found.len() > 0 || len(b.slots) > 0 }

// sweep is a scan of a database's keys that all of its new indexes share, so that startup costs one scan instead of one
// per index. Any of these indexes can advance it, and none waits for another's worker.
type sweep struct {
	cursor uint64
	// scanned is the number of keys that the current pass has visited.
	scanned int
}

// join starts a backfill of ix from its database's shared sweep. An index that joins in the middle of a pass stays for
// a second pass.
func (c *catalog) join(ix *Index) {
	joined := false
	for _, o := range c.byName {
		joined = joined || o.backfill.passes > 0
	}
	if !joined {
		c.sweep = sweep{}
	}
	ix.registry.paused = false // The next Step pauses backfills again if memory is still short.
	ix.backfill = backfill{passes: 1, keys: ix.db.Len()}
	if c.sweep.cursor != 0 {
		ix.backfill.passes++
		ix.backfill.keys += max(ix.db.Len()-c.sweep.scanned, 0)
	}
	ix.registry.schedule(ix)
}

// reread starts a backfill of the documents that ix took over from the index it replaces. slots lists the cluster slots
// that the old index had yet to walk.
func (ix *Index) reread(slots []int) {
	for number := range ix.docs.next {
		if d := ix.docs.at(number); d != nil {
			d.first = 0
			d.last = 0
			d.dirty = false
			ix.backfill.found.push(number)
		}
	}
	ix.backfill.keys = ix.backfill.found.len()
	ix.registry.paused = false // The next Step pauses backfills again if memory is still short.
	ix.rescan(slots)
	ix.registry.schedule(ix)
}

// advance scans the next hash table bucket in the key scan that the database's new indexes share.
func (c *catalog) advance(db *store.DB) {
	c.sweep.cursor = db.Scan(c.sweep.cursor, c.swept)
	if c.sweep.cursor != 0 {
		return
	}
	c.sweep = sweep{}
	for _, ix := range c.byName {
		ix.backfill.passes = max(ix.backfill.passes-1, 0)
	}
}

// swept adds a key found by the sweep to each backfilling index that covers it. An index that already has a document
// for the key is skipped, since writes keep that document current.
func (c *catalog) swept(en store.Entry) {
	c.sweep.scanned++
	if en.Type() == store.String {
		return
	}
	key := en.Key()
	c.covering(key, func(ix *Index) {
		if ix.backfill.passes == 0 {
			return
		}
		hash := ix.registry.server.Store.Hash(key)
		if ix.docs.find(key, hash) != nil || !ix.holds(en, hash) {
			return
		}
		d := ix.docs.add(key, hash)
		if ix.batchFull() {
			ix.backfill.found.push(d.number)
		} else {
			ix.refresh(d, en)
		}
	})
}

// unscanned estimates how many keys the backfill has yet to walk or read.
func (ix *Index) unscanned() int {
	b := &ix.backfill
	left := b.found.len()
	if len(b.slots) > 0 {
		left += max(b.slotKeys-b.scanned, 0)
	}
	if b.passes > 0 {
		left += max(b.passes*ix.db.Len()-ix.registry.dbs[ix.DB()].sweep.scanned, 0)
	}
	return left
}

// rescan schedules a walk of the given cluster slots, to run after the backfill work already in progress.
func (ix *Index) rescan(slots []int) {
	b := &ix.backfill
	if !b.active() {
		*b = backfill{}
	}
	var filled []int
	for _, n := range slots {
		if keys := ix.db.SlotLen(n) + ix.docs.nearSlot(n); keys > 0 {
			filled = append(filled, n)
			b.keys += keys
			b.slotKeys += keys
		}
	}
	if len(filled) > 0 {
		b.slots = slices.Concat(filled, b.slots)
		ix.registry.schedule(ix)
	}
}

// scan does one step of the backfill: it reads one document queued in found, or scans one more hash table bucket.
func (ix *Index) scan() {
	b := &ix.backfill
	last := len(b.slots) - 1
	switch {
	case b.found.len() > 0:
		if d := ix.docs.at(b.found.pop()); d != nil && d.first == 0 {
			ix.refresh(d, ix.entry(d))
		}
	case b.passes > 0:
		ix.registry.dbs[ix.DB()].advance(ix.db)
	case !b.swept:
		b.cursor = ix.docs.scanSlot(b.slots[last], b.cursor, func(d *document) {
			b.scanned++
			if store.SlotOf(d.hash) == b.slots[last] {
				ix.refresh(d, ix.entry(d))
			}
		})
		b.swept = b.cursor == 0
	default:
		if b.cursor = ix.db.ScanSlot(b.slots[last], b.cursor, ix.scanned); b.cursor == 0 {
			b.slots, b.swept = b.slots[:last], false
		}
	}
}

// scanned is the callback of a slot's key scan. It adds or refreshes the key's document if the index covers the key.
func (ix *Index) scanned(en store.Entry) {
	ix.backfill.scanned++
	key := en.Key()
	if en.Type() == store.String || !ix.Schema.Covers(key) {
		return
	}
	hash := ix.registry.server.Store.Hash(key)
	if d := ix.docs.find(key, hash); d != nil {
		ix.refresh(d, en)
	} else if ix.holds(en, hash) {
		ix.refresh(ix.docs.add(key, hash), en)
	}
}
