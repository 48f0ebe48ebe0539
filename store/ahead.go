package store

import "valkey/store/index"

// Lookahead collects keys that are about to be looked up, so that their memory is prefetched together. The zero value
// is ready to use.
type Lookahead struct{ searches index.Lookahead }

// Add queues the key with the given hash for prefetching. The store must not be written to between Add and Fetch.
func (l *Lookahead) Add(db *DB, hash uint64) { l.searches.Add(&db.keys, hash) }

// Len returns how many keys are queued for Fetch.
func (l *Lookahead) Len() int { return l.searches.Len() }

// Fetch prefetches the buckets and entries of the queued keys, and empties the queue.
func (l *Lookahead) Fetch(s *Store) { l.searches.Fetch(s.arena) }

// Fetcher is a Kind that can prefetch an element of a big value ahead of its lookup.
type Fetcher interface {
	Kind
	// Fetch prefetches the element whose hash (by Env.Hash) is given, in two calls: the first fetches its hash table
	// bucket, and the second, with found set, the element itself. It does nothing for a small value.
	Fetch(v Value, hash uint64, found bool)
}

// Ahead is an element prefetch in progress; see PrefetchElement. It is valid until the next write to the store.
type Ahead struct {
	db   *DB
	key  uint64 // the key's hash
	kind Fetcher
	v    Value
	hash uint64
}

// PrefetchElement begins to load element, of the value at key, into the CPU cache; a later Ahead.Fetch completes that.
// The before argument is the previous prefetch or nil; it saves the key lookup when consecutive commands use the same
// key. ok reports whether the key exists and its kind is a Fetcher.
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
		a.db = db
		a.key = hash
		a.v = e.Value()
	}
	a.hash = db.s.env.Hash.Sum64(element)
	a.kind.Fetch(a.v, a.hash, false)
	return a, true
}

// Fetch is the second step of PrefetchElement.
func (a *Ahead) Fetch() { a.kind.Fetch(a.v, a.hash, true) }

// Filler is a Kind that adds many elements to a big value faster than one by one.
type Filler interface {
	// Fill is equivalent to Kind.Add of each element; all must come from the same Walk or Form.Read. If it would be no
	// faster, it adds nothing and returns false.
	Fill(ed *Edit, elements []Element) (done bool, err error)
}

// AddAll adds the elements as Kind.Add does, and stops at the first error.
func (ed *Edit) AddAll(elements []Element) error {
	k := ed.e.Kind()
	for i := range elements {
		if i == 1 { // Adding the first element has set the value's encoding.
			if f, ok := k.(Filler); ok {
				if done, err := f.Fill(ed, elements[1:]); done {
					return err
				}
			}
		}
		if err := k.Add(ed, elements[i]); err != nil {
			return err
		}
	}
	return nil
}
