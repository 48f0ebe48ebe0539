package search

import (
	"bytes"
	"strconv"

	"valkey/store"
)

// Kinds of cursors of Keys, by their first byte. The rest is a number.
const (
	// documentCursor is followed by the next document id to visit.
	documentCursor = 'd'
	// keyspaceCursor is followed by the cursor of a scan of the database. It is used if a backfill is running when the
	// walk begins, since the index then lacks documents. It would also find keys that the index has skipped.
	keyspaceCursor = 'k'
)

// Keys returns some of the index's keys, and the cursor of the next call. The empty cursor begins and ends the walk.
// Every key that the index has throughout is returned, also if the caller deletes them as it goes.
func (ix *Index) Keys(cursor string) (keys [][]byte, next string) {
	ix.registry.followTopology()
	kind, at := byte(documentCursor), uint64(0)
	if cursor != "" {
		kind = cursor[0]
		at, _ = strconv.ParseUint(cursor[1:], 10, 64) // a malformed one begins again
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

// lists reports whether a query can find an entry. One that is left out for a malformed value has a document too.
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
