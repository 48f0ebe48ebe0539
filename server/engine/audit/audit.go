// Package audit finds writes to the store that bypass the engine, in builds with the tag invariants. In other builds it
// compiles to nothing.
package audit

import (
	"valkey/internal/invariant"
	"valkey/store"
)

// Writes detects writes to the store that bypass the engine. It compares the store's write count with the count that
// the engine last accepted.
type Writes struct {
	store *store.Store
	// accepted is the store's count of writes at the last Accept.
	accepted uint64
}

// New returns a detector of writes to st that bypass the engine.
func New(st *store.Store) *Writes { return &Writes{store: st} }

// Accept declares all writes so far legitimate. A part of the engine calls it after it has changed the store.
func (w *Writes) Accept() {
	if invariant.Enabled {
		w.accepted = w.store.Writes()
	}
}

// Clean reports whether the store is unchanged since the last Accept.
func (w *Writes) Clean() bool { return w.store.Writes() == w.accepted }
