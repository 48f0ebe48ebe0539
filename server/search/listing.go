package search

import (
	"bytes"
	"strconv"

	"valkey/store"
)

// The first byte of a cursor of Index.Keys is one of these kinds. A decimal number follows it.
const (
	// documentCursor is followed by the next document id to visit.
	documentCursor = 'd'
	// keyspaceCursor is followed by the cursor of a database scan. This kind of cursor is used if a backfill is running
	// when the listing begins, since the index then lacks documents. It is not used after SKIPINITIALSCAN, where a scan
	// would also find the keys that the index has skipped.
	keyspaceCursor = 'k'
)

// Keys returns some of the index's keys, and the cursor for the next call. The empty cursor begins and ends the walk.
// Every key that is in the index throughout the walk is returned, even if the caller deletes the returned keys as it
// goes.
func (ix *Index) Keys(cursor string) (keys [][]byte, next string) {
	ix.registry.followTopology()
	kind, at := byte(documentCursor), uint64(0)
	if cursor != "" {
		kind = cursor[0]
		at, _ = strconv.ParseUint(cursor[1:], 10, 64) // A malformed cursor restarts the walk.
	} else if ix.backfill.active() && !ix.skips {
		kind = keyspaceCursor
	}
	take := func(en store.Entry) {
		if ix.lists(en) {
			keys = append(keys, bytes.Clone(en.Key()))
		}
	}
	for steps := 0; steps < sliceSteps && len(keys) < listedKeys; steps++ {
		if kind == keyspaceCursor {
			if at = ix.db.Scan(at, take); at == 0 {
				return keys, ""
			}
			continue
		}
		if at >= uint64(ix.docs.next) {
			return keys, ""
		}
		if d := ix.docs.at(uint32(at)); d != nil {
			take(ix.entry(d))
		}
		at++
	}
	return keys, string(kind) + strconv.FormatUint(at, 10)
}

// lists reports whether queries can find the key en. It is not enough that the index has a document for the key, since
// a key that is left out for a malformed value has one too.
func (ix *Index) lists(en store.Entry) bool {
	r := ix.registry
	if !en.Exists() || !ix.Schema.Covers(en.Key()) || !ix.holds(en, r.server.Store.Hash(en.Key())) {
		return false
	}
	return !ix.worker.fields.LeavesOut(func(field int) []byte {
		value, _ := r.reader.value(ix, field, en, r.server.Wall())
		return value
	})
}
