package store

import "valkey/store/mem"

// compaction is how far Compact has come in a round through all keys.
type compaction struct {
	db     int
	cursor uint64
	begun  []begun
}

// begun is a value of which a part was looked at. It goes by its key: meanwhile it may move, change or go.
type begun struct {
	db  int
	key []byte
	at  uint64
}

// Compact goes on through all keys, about n elements further, and moves what lies in slabs that are not nearly full
// into fuller ones, so that the system gets pages back. It reports whether the round goes on; the first call begins
// one. While a cut runs nothing moves, and a pinned value never does: they are known by where they are.
func (s *Store) Compact(n int) (more bool) {
	if s.marks != 0 {
		return false
	}
	c := &s.compacting
	for ; n > 0; n-- {
		if last := len(c.begun) - 1; last >= 0 {
			b := c.begun[last]
			c.begun = c.begun[:last]
			if e := s.DB(b.db).Find(b.key, s.Hash(b.key)); e.Exists() {
				n -= s.compactValue(b.db, e, b.at, n)
			}
			continue
		}
		if c.db == len(s.dbs) {
			*c = compaction{}
			s.arena.FreeEmpty()
			return false
		}
		if db := s.dbs[c.db]; db != nil {
			c.cursor = db.keys.Scan(c.cursor, func(r mem.Ref) { n -= s.compactValue(c.db, db.compact(Entry{s, r}), 0, n) })
		}
		if c.cursor == 0 {
			c.db++
		}
	}
	return true
}

// compact moves an entry, and a string that is outside it.
func (db *DB) compact(e Entry) Entry {
	s, h := db.s, e.header()
	if to, moved := s.arena.Move(e.ref, e.size(h)); moved {
		old := e.ref
		e.ref = to
		hash := s.Hash(e.Key())
		db.keys.In(hash).Replace(hash, old, to)
		if e.ExpireAt() != NoExpire {
			db.volatile.In(hash).Replace(hash, old, to)
		}
		if h.typ() != String {
			db.timed.In(hash).Replace(hash, old, to)
		}
	}
	if h.has(flagOuter) && !s.pinned(e.outer(h)) {
		o := e.outer(h)
		if to, moved := s.arena.Move(o.ref, o.cap); moved {
			o.ref = to
			putOuter(e.body(h), o)
		}
	}
	return e
}

// compactValue moves about n elements of a value from a place on, and returns how many that may have been.
func (s *Store) compactValue(db int, e Entry, at uint64, n int) int {
	h := e.header()
	if h.typ() == String {
		return 0
	}
	k, v := s.kinds.byType[h.typ()], e.Value()
	if next := k.Compact(v, at, max(n, 1)); next != 0 {
		s.compacting.begun = append(s.compacting.begun, begun{db, append([]byte(nil), e.Key()...), next})
	}
	return min(n, k.Len(v))
}

// Moves returns how often something was moved by Compact, and how often it was left where it was.
func (s *Store) Moves() (moved, stayed uint64) { return s.arena.Moves() }
