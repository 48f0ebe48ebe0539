package search

import (
	"slices"

	"valkey/store"
)

// backfill finds keys that have come or gone without a write: those of a whole database or, in a cluster, of some
// slots. Of a slot it walks the index's documents first, to find those that are gone, and then the keys.
type backfill struct {
	// passes is the number of passes of the database's sweep that must still end before the index has every key.
	passes int
	// found holds the documents that the sweep found while the batch was full. They have yet to be read.
	found queue
	// slots lists the slots to walk once the sweep is over. The walk takes them from the end.
	slots []int
	// swept is true once the documents of the last entry of slots have been walked, so that its keys are next.
	swept  bool
	cursor uint64

	// keys is the number of keys to walk, as estimated when the work was added. Progress is measured against it.
	keys int
	// slotKeys is the part of keys that comes from walking slots. It counts their documents as well as their keys.
	slotKeys int
	// scanned is the number of documents and keys that the walks of slots have visited so far.
	scanned int
}

func (b *backfill) active() bool { return b.passes > 0 || b.found.len() > 0 || len(b.slots) > 0 }

// sweep is the walk through a database that all of its new indexes share, so that a start costs one scan and not one
// for each index. Any of them moves it on, and none waits for the worker of another.
type sweep struct {
	cursor uint64
	// scanned is the number of keys that the current pass has visited.
	scanned int
}

// join has an index filled by the sweep of its database. One that has missed the beginning stays for a second pass.
func (c *catalog) join(ix *Index) {
	joined := false
	for _, o := range c.byName {
		joined = joined || o.backfill.passes > 0
	}
	if !joined {
		c.sweep = sweep{}
	}
	ix.registry.paused = false // until a step finds otherwise
	ix.backfill = backfill{passes: 1, keys: ix.db.Len()}
	if c.sweep.cursor != 0 {
		ix.backfill.passes++
		ix.backfill.keys += max(ix.db.Len()-c.sweep.scanned, 0)
	}
	ix.registry.schedule(ix)
}

// reread has an index filled from the documents that it has taken over, and from the slots that were yet to be walked.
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
	ix.registry.paused = false // until a step finds otherwise
	ix.rescan(slots)
	ix.registry.schedule(ix)
}

// advance moves the sweep one bucket further.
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

// swept gives a key to the new indexes that cover it. One that has its document already follows it by itself.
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

// rescan has some slots walked, after what is under way.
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

// scan reads a document that was found, or walks one bucket further.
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

// scanned reads a key of a slot.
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
