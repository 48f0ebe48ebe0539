package store

// OpaqueWorker saves and frees the large values of libraries on a separate goroutine, because either takes one long
// call into the library. While it saves, no other library code may run, so the values cannot change. All methods but
// Drafted must be called by the goroutine that owns the store.
type OpaqueWorker interface {
	// SavesAside reports whether v is large enough to be worth saving with SaveAside.
	SavesAside(at KeyRef, v OpaqueValue) bool
	// SaveAside queues a value to be saved once StartSaves is called. w and done are called on the worker's goroutine.
	SaveAside(w ModuleWriter, at KeyRef, v OpaqueValue, done func())
	StartSaves()
	// Occupied reports whether the walk of c has to wait for the worker. If so, wake is called when the walk may continue;
	// only one wake function is kept per cut.
	Occupied(c *Cut, wake func()) bool
	// AwaitSaves returns when no value is being saved.
	AwaitSaves()
	// Drafted adds bytes to the count of library output that is buffered in memory. Any goroutine may call it.
	Drafted(bytes int64)

	// Free takes ownership of v, and frees it in the background.
	Free(v OpaqueValue)
	// Freeing returns how many values the worker has yet to free, and AwaitFrees waits until they are freed.
	Freeing() int
	AwaitFrees()
}

// freeAsideEffortMin is the OpaqueType.FreeEffort from which freeing costs more than passing the value to the worker.
const freeAsideEffortMin = 1024

// SetOpaqueWorker sets the store's worker. Without one, values are saved and freed synchronously.
func (s *Store) SetOpaqueWorker(w OpaqueWorker) { s.env.opaque.worker = w }

// OpaqueWorker returns the worker, or nil.
func (s *Store) OpaqueWorker() OpaqueWorker { return s.env.opaque.worker }

// FreeingOpaque returns how many values the worker has yet to free.
func (s *Store) FreeingOpaque() int {
	if s.env.opaque.worker == nil {
		return 0
	}
	return s.env.opaque.worker.Freeing()
}

// WithSavesAside runs f, which must change no value. Cuts that receive Opaque values during f may queue them for the
// worker (see SavesAside), which starts saving when f returns.
func (s *Store) WithSavesAside(f func()) {
	o := &s.env.opaque
	o.maySaveAside = o.worker != nil
	f()
	if o.maySaveAside {
		o.maySaveAside = false
		o.worker.StartSaves()
	}
}

// SavesAside reports whether a cut's save callback should pass e, of database db, to OpaqueWorker.SaveAside.
func (s *Store) SavesAside(db int, e Entry) bool {
	o := &s.env.opaque
	return o.maySaveAside && e.Type() == Opaque && o.worker.SavesAside(KeyRef{db, e.Key()}, e.Opaque())
}

// freeFlushed passes the value of a lazily flushed entry to the worker. FreeEffort is not called, because the library
// may have dropped what it knew of the key.
func (o *opaqueTypes) freeFlushed(body []byte) {
	if o.worker != nil && body[opaqueState] != opaqueRetired {
		o.worker.Free(o.take(body))
	}
}
