package store

import "errors"

// ErrNoMemory means that the system does not let the process have the memory for more data.
var ErrNoMemory = errors.New("out of memory: the system lets the process have no more " +
	"(see its cgroup's limit, ulimit -d, ulimit -v and vm.overcommit_memory)")

// The headroom, in bytes, that callers of Ensure ask for beyond their estimate. It covers what an estimate leaves out,
// such as the growth of an index.
const (
	// SpareForWrites is the headroom for a write that adds data.
	SpareForWrites = 16 << 20
	// SpareForChanges is the headroom for other writes. It is smaller, so they still work for a while once writes that add
	// data are refused.
	SpareForChanges = 4 << 20
)

// Limited reports whether the system may refuse the store memory. If so, a write must call Ensure first, because a
// refused allocation panics.
func (s *Store) Limited() bool { return s.arena.Limited() }

// Room returns about how many more bytes the system lets the data take.
func (s *Store) Room() int { return s.arena.Room() + s.Garbage() }

// Ensure reports whether n bytes can be allocated with spare bytes left over. It frees garbage before it gives up.
func (s *Store) Ensure(n, spare int) bool {
	for !s.arena.Ensure(n, spare) {
		if !s.Reclaim(ensureSlice) {
			s.arena.Purge() // Purging lets free spans coalesce: dirty and clean neighbours do not merge.
			return s.arena.Ensure(n, spare)
		}
	}
	return true
}

// ensureSlice is how many keys or elements of garbage Ensure frees between two attempts.
const ensureSlice = 4096

// Ensure returns ErrNoMemory unless a write can add n bytes to the database.
func (db *DB) Ensure(n int) error {
	if !db.s.Ensure(n, SpareForChanges) {
		return ErrNoMemory
	}
	return nil
}

// Growth returns an upper bound on the bytes allocated by an in-place write that makes e's string at least n bytes
// long. e may be the zero Entry.
func (e Entry) Growth(n int) int {
	if e.Exists() && e.Type() == String {
		if h := e.header(); h.has(flagOuter) {
			if o := e.outer(h); n <= o.cap && !e.s.pinned(o) {
				return 0
			}
		}
		n = max(n, e.Len())
	}
	return roomFor(n)
}
