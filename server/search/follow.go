package search

import (
	"hash/maphash"
	"slices"

	"valkey/server/search/plan"
	"valkey/store"
	"valkey/store/hashes"
)

// This file keeps an index in step with the keyspace. A write only marks its key's document dirty. Between batches of
// commands, dirty documents are read into a batch of changes, which the worker indexes outside the engine lock.

// touch marks the document of a changed key dirty. The document of a deleted key is removed at once, so that eviction
// sees how much memory it has freed.
func (ix *Index) touch(key []byte, hash uint64) {
	d, en := ix.docs.find(key, hash), ix.db.Find(key, hash)
	switch {
	case d == nil && !ix.holds(en, hash):
		return
	case d == nil:
		d = ix.docs.add(key, hash)
	case !en.Exists():
		ix.refresh(d, en)
		ix.registry.recount(ix)
		ix.registry.schedule(ix)
		return
	}
	if !d.dirty {
		d.dirty = true
		ix.dirty.push(d.number)
		ix.registry.schedule(ix)
	}
	if ix.behind() {
		ix.registry.server.States.Set(ix.registry.lagging, true) // Step clears this once no index is behind.
	}
}

func (ix *Index) behind() bool { return ix.dirty.len() > backlogMax }

// onlyBackfills reports whether the backfill is the index's only work, with no dirty documents or waiting queries.
func (ix *Index) onlyBackfills() bool {
	return ix.backfill.active() && ix.dirty.len()+len(ix.turns) == 0
}

// holds reports whether en belongs in the index now: it has the right type, has not expired, and is in a slot that this
// shard serves. The caller has already checked the key's prefix.
func (ix *Index) holds(en store.Entry, hash uint64) bool {
	wanted := store.Hash
	if ix.Schema.JSON {
		wanted = store.JSON
	}
	r := ix.registry
	if !en.Exists() || en.Type() != wanted || en.ExpiredAt(r.server.Wall().Ms()) || !r.serves(hash) {
		return false
	}
	if ix.Schema.JSON {
		return true
	}
	_, hasField := hashes.Of(en.Value()).Survivor(r.server.Wall().Ms()) // a hash expires with its last field
	return hasField
}

// entry looks up the key of d without side effects such as expiry or LRU updates.
func (ix *Index) entry(d *document) store.Entry { return ix.db.Find(ix.docs.key(d), d.hash) }

// refresh reads a document from its entry, and adds it to the batch if its indexed values have changed. It reports
// false if the document is gone.
func (ix *Index) refresh(d *document, en store.Entry) (exists bool) {
	r := ix.registry
	if ix.filling.Len() == 0 {
		ix.sinceMs = r.server.Now()
	}
	if !ix.holds(en, d.hash) {
		if d.first != 0 {
			ix.filling.Delete(d.number)
			ix.held--
		}
		ix.docs.remove(d)
		return false
	}
	values, deadline := r.reader.indexed(ix, en, r.server.Wall())
	ix.docs.setDeadline(d, deadline)
	d.dirty = false
	if digest := maphash.Bytes(r.seed, values); d.first == 0 || digest != d.digest {
		ix.filling.Set(d.number, values)
		d.digest, d.last = digest, ix.submitted+1
		if d.first == 0 {
			d.first = d.last
			ix.held++
		}
	}
	return true
}

// advance does a little of each kind of work (changed keys, expired keys, backfill), so that none starves another. It
// reports whether there was any.
func (ix *Index) advance() (worked bool) {
	if ix.dirty.len() > 0 {
		// A queued document may be clean or gone, for example because a query has already read it.
		if d := ix.docs.at(ix.dirty.pop()); d != nil && d.dirty {
			ix.refresh(d, ix.entry(d))
		}
		worked = true
	}
	// An expired key reaches the index as a deletion, which may come late and on a replica always does. Only queries
	// notice the delay, so expired documents are refreshed only while a query waits.
	if len(ix.turns) > 0 {
		if d := ix.docs.due(ix.registry.server.Wall()); d != nil {
			ix.refresh(d, ix.entry(d))
			worked = true
		}
	}
	if ix.backfill.active() && !ix.registry.paused {
		ix.scan()
		worked = true
	}
	return worked
}

// pace is the result of Index.step: whether, and how soon, the index needs another step.
type pace uint8

const (
	// idle means that the index has no work until the next change.
	idle pace = iota
	// waiting means that time must pass: the worker is behind, the batch is too young to submit, or memory is short.
	waiting
	// working means that the index has used up its time slice and needs another.
	working
)

// step reads changed keys until none is left or the callback over reports the end of the time slice. It then releases
// the waiting queries (see Turn) whose preceding changes have all been submitted to the worker.
func (ix *Index) step(over func() bool) pace {
	state := idle
	for {
		if ix.batchFull() && !ix.submitBatch() {
			state = waiting
			break
		}
		if !ix.advance() {
			break
		}
		if over() {
			state = working
			break
		}
	}
	ix.turns = slices.DeleteFunc(ix.turns, ix.admit)
	if ix.filling.Len() > 0 && state != working && ix.batchOld() {
		ix.submitBatch()
	}
	if ix.filling.Len() > 0 || len(ix.turns) > 0 || ix.backfill.active() {
		return max(state, waiting)
	}
	return state
}

func (ix *Index) batchFull() bool {
	return ix.filling.Len() >= batchChanges || ix.filling.Bytes() >= batchBytes
}

func (ix *Index) batchOld() bool {
	return ix.registry.server.Now()-ix.sinceMs >= batchAgeMs
}

// submitBatch hands the current batch to the worker, unless the batch is empty. It reports false if the worker's queue
// is full.
func (ix *Index) submitBatch() bool {
	if ix.filling.Len() == 0 {
		return true
	}
	if !ix.worker.offer(delivery{ix.filling, ix.held}) {
		return false
	}
	ix.submitted++
	select {
	case ix.filling = <-ix.worker.spare:
	default:
		ix.filling = new(plan.Batch)
	}
	return true
}
