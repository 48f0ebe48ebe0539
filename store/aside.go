package store

import "slices"

// Aside is a second set of databases in the store's memory, numbered like the live ones. It holds either a data set
// that is being loaded while the old one still serves, or the old one, kept in case the load fails. Its keys are not
// evicted or actively expired, and new snapshots do not include them.
type Aside struct {
	s   *Store
	dbs []*DB
}

// Aside makes a second, empty set of databases.
func (s *Store) Aside() *Aside {
	a := &Aside{s: s, dbs: make([]*DB, len(s.dbs))}
	s.asides = append(s.asides, a)
	return a
}

// DB returns database i of a.
func (a *Aside) DB(i int) *DB {
	if a.dbs[i] == nil {
		a.dbs[i] = a.s.newDB(i)
	}
	return a.dbs[i]
}

// Bytes returns how many bytes of the store's memory a's databases use.
func (a *Aside) Bytes() (n int) {
	for _, db := range a.dbs {
		if db != nil {
			n += db.bytes
		}
	}
	return n
}

// Swap exchanges the contents of a's databases with those of the live ones. A running snapshot ([Cut]) continues with
// the data set that it began on.
func (a *Aside) Swap() {
	a.s.wrote()
	for i := range a.dbs {
		if a.dbs[i] != nil || a.s.dbs[i] != nil {
			mine, live := a.DB(i), a.s.DB(i)
			mine.table, live.table = live.table, mine.table
			mine.hide(nil)
			live.hide(a.s.hidden)
		}
	}
}

// Drop discards a and its data; with lazy, Reclaim frees the memory later. a must not be used afterwards.
func (a *Aside) Drop(lazy bool) {
	for _, db := range a.dbs {
		if db != nil {
			db.Flush(lazy)
		}
	}
	if at := slices.Index(a.s.asides, a); at >= 0 {
		a.s.asides = slices.Delete(a.s.asides, at, at+1)
	}
}
