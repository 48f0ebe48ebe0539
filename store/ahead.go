package store

import "valkey/store/index"

// Lookahead collects keys that are about to be looked up, so that their memory is fetched together. The zero value is
// ready.
type Lookahead struct{ searches index.Lookahead }

// Add announces a key by its hash. Nothing may be written before Fetch.
func (l *Lookahead) Add(db *DB, hash uint64) { l.searches.Add(&db.keys, hash) }

// Len is how many keys wait for Fetch.
func (l *Lookahead) Len() int { return l.searches.Len() }

// Fetch asks for the buckets and entries of those keys, and forgets them.
func (l *Lookahead) Fetch(s *Store) { l.searches.Fetch(s.arena) }

// Fetcher is a Kind whose big values can ask for the memory of an element before somebody looks for it.
type Fetcher interface {
	Kind
	// Fetch asks for the place in the hash table that belongs to a hash of Env.Hash, and once that is at hand, in a
	// second call with found, for the element itself. A small value does nothing.
	Fetch(v Value, hash uint64, found bool)
}

// Ahead is an element whose memory is being fetched. It is good until the next write.
type Ahead struct {
	db   *DB
	key  uint64 // the key's hash
	kind Fetcher
	v    Value
	hash uint64
}

// PrefetchElement begins to fetch an element of the value at a key, Ahead.Fetch, some time later, ends it. before is
// what was fetched last, if anything: in a row of commands for one key, the value is looked up once. It reports whether
// there is such a value.
func (db *DB) PrefetchElement(key []byte, hash uint64, element []byte, before *Ahead) (a Ahead, ok bool) {
	if before != nil && before.db == db && before.key == hash {
		a = *before
	} else {
		e := db.Find(key, hash)
		if !e.Exists() || e.Type() == String {
			return a, false
		}
		if a.kind, ok = e.Kind().(Fetcher); !ok {
			return a, false
		}
		a.db, a.key, a.v = db, hash, e.Value()
	}
	a.hash = db.s.env.Hash.Sum64(element)
	a.kind.Fetch(a.v, a.hash, false)
	return a, true
}

// Fetch is the second step of PrefetchElement.
func (a *Ahead) Fetch() { a.kind.Fetch(a.v, a.hash, true) }

// PrefetchElements fetches the places of a few elements that are about to be added, so that their misses overlap.
func (e Entry) PrefetchElements(elements []Element) {
	k, ok := e.Kind().(Fetcher)
	if !ok {
		return
	}
	var room [64]uint64
	v, hashes := e.Value(), room[:min(len(elements), len(room))]
	for i := range hashes {
		hashes[i] = e.s.env.Hash.Sum64(elements[i].Key)
		k.Fetch(v, hashes[i], false)
	}
	for _, hash := range hashes {
		k.Fetch(v, hash, true)
	}
}
