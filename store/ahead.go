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
	// Fill is Add of each element, all of which one walk or form has given. It does nothing and reports false where it
	// would gain nothing.
	Fill(ed *Edit, elements []Element) (done bool, err error)
}

// AddAll is Add of each element, up to the first that is refused.
func (ed *Edit) AddAll(elements []Element) error {
	k := ed.e.Kind()
	for i := range elements {
		if i == 1 { // the first element has given the value its form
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
