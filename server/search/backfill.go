package search

import (
	"slices"

	"valkey/store"
)

// backfill walks keys that have come or gone without a write: a whole database or, in a cluster, some of its slots. Of
// a slot it walks the index's documents first, to find those that are gone, and then the keys.
type backfill struct {
	whole  bool
	slots  []int // to walk after that, the last one first
	swept  bool  // the documents of that one have been walked
	cursor uint64
	paused bool // memory is short

	keys    int // to walk, as they were counted beforehand
	scanned int
}

func (b *backfill) active() bool { return b.whole || len(b.slots) > 0 }

// rescan has some slots walked, after what is under way.
func (ix *Index) rescan(slots []int) {
	b := &ix.backfill
	if !b.active() {
		*b = backfill{}
	}
	var filled []int
	for _, n := range slots {
		if keys := ix.db.SlotLen(n) + ix.docs.byKey.LenOf(n); keys > 0 {
			filled, b.keys = append(filled, n), b.keys+keys
		}
	}
	if len(filled) > 0 {
		b.slots = slices.Concat(filled, b.slots)
		ix.registry.schedule(ix)
	}
}

// scan walks one bucket further.
func (ix *Index) scan() {
	b := &ix.backfill
	last := len(b.slots) - 1
	switch {
	case b.whole:
		b.cursor = ix.db.Scan(b.cursor, ix.scanned)
		b.whole = b.cursor != 0
	case !b.swept:
		b.cursor = ix.docs.scanSlot(b.slots[last], b.cursor, func(d *document) {
			b.scanned++
			ix.refresh(d, ix.entry(d))
		})
		b.swept = b.cursor == 0
	default:
		if b.cursor = ix.db.ScanSlot(b.slots[last], b.cursor, ix.scanned); b.cursor == 0 {
			b.slots, b.swept = b.slots[:last], false
		}
	}
}

// scanned reads a key that the backfill has found.
func (ix *Index) scanned(en store.Entry) {
	ix.backfill.scanned++
	key := en.Key()
	if en.Type() == store.String || !ix.Schema.Covers(key) {
		return
	}
	hash := ix.registry.engine.Store.Hash(key)
	if d := ix.docs.find(key, hash); d != nil {
		ix.refresh(d, en)
	} else if ix.holds(en, hash) {
		ix.refresh(ix.docs.add(key, hash), en)
	}
}
