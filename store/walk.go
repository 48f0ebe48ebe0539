package store

import "valkey/store/mem"

// Scan emits the entries of one bucket and returns the next cursor, or zero at the end. Entries come in the order of
// their bit-reversed hashes; see package index for the guarantees. emit may delete the entry that it is given, but
// write nothing else.
func (db *DB) Scan(cursor uint64, emit func(Entry)) uint64 {
	return db.keys.Scan(cursor, func(r mem.Ref) { emit(Entry{db.s, r}) })
}

// All yields every entry, in the order of Scan but faster, because it prefetches. Nothing may be written meanwhile.
func (db *DB) All(yield func(Entry) bool) {
	const buckets = 16 // buckets gathered per step
	var room [buckets * 8]mem.Ref
	refs, cursor := db.keys.Gather(0, buckets, room[:0])
	for {
		for _, r := range refs {
			if !yield(Entry{db.s, r}) {
				return
			}
		}
		if cursor == 0 {
			return
		}
		refs, cursor = db.keys.Gather(cursor, buckets, refs[:0])
	}
}

// ScanVolatile is Scan over the keys with a deadline alone.
func (db *DB) ScanVolatile(cursor uint64, emit func(Entry)) uint64 {
	return db.volatile.Scan(cursor, func(r mem.Ref) { emit(Entry{db.s, r}) })
}

// Random returns a uniformly random entry, or the zero Entry if the database is empty.
func (db *DB) Random() Entry { return Entry{db.s, db.keys.Random(db.s.random())} }

// RandomVolatile is Random among the keys with a deadline.
func (db *DB) RandomVolatile() Entry { return Entry{db.s, db.volatile.Random(db.s.random())} }
