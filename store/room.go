package store

import "errors"

// ErrNoMemory means that the system does not let the process have the memory for more data.
var ErrNoMemory = errors.New("out of memory: the system lets the process have no more " +
	"(see its cgroup's limit, ulimit -d, ulimit -v and vm.overcommit_memory)")

// How many bytes must remain when memory is ensured. They cover what an estimate leaves out, such as the growth of an
// index.
const (
	// SpareForWrites remains after a write that adds data.
	SpareForWrites = 16 << 20
	// SpareForChanges remains after any other, which may thus continue for a while when the former are refused.
	SpareForChanges = 4 << 20
)

// Limited reports whether the system may refuse the store memory. An allocation that it refuses panics, so a write has
// to call Ensure first then.
func (s *Store) Limited() bool { return s.arena.Limited() }

// Ensure reports whether n bytes can be allocated and leave so many spare ones. It frees garbage before it says no.
func (s *Store) Ensure(n, spare int) bool {
	for !s.arena.Ensure(n, spare) {
		if !s.Reclaim(ensureSlice) {
			s.arena.Purge() // freed pages merge with their neighbours only if those are in the same state
			return s.arena.Ensure(n, spare)
		}
	}
	return true
}

// ensureSlice is how many keys or elements of garbage are freed between two looks at the room.
const ensureSlice = 4096

// Ensure returns ErrNoMemory unless a write can add n bytes to the database.
func (db *DB) Ensure(n int) error {
	if !db.s.Ensure(n, SpareForChanges) {
		return ErrNoMemory
	}
	return nil
}

// Growth returns how many bytes are allocated at most when a string, which may be missing, is written to in place and
// is at least n bytes long afterwards.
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
