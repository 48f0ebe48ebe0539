package store

// OpaqueWorker saves and frees the large values of libraries beside the store's owner, as either takes one long call
// of the library. While it saves, nothing else may run a library's code, so the values stand still. All methods but
// Drafted are for the store's owner.
type OpaqueWorker interface {
	// SavesAside reports whether a value is worth SaveAside.
	SavesAside(at KeyRef, v OpaqueValue) bool
	// SaveAside notes a value for StartSaves. w and done are called on the worker's goroutine.
	SaveAside(w ModuleWriter, at KeyRef, v OpaqueValue, done func())
	StartSaves()
	// Occupied reports whether a walk has to wait. If so, wake is called when it may continue; one for each cut is kept.
	Occupied(c *Cut, wake func()) bool
	// AwaitSaves returns when no value is being saved.
	AwaitSaves()
	// Drafted adds to the bytes that libraries have saved and that wait in memory. Any goroutine may call it.
	Drafted(bytes int64)

	// Free takes over a value.
	Free(v OpaqueValue)
	// Freeing counts the values that it has yet to free, and AwaitFrees waits for them.
	Freeing() int
	AwaitFrees()
}

// freeAsideEffortMin is the OpaqueType.FreeEffort from which freeing costs more than passing the value to the worker.
const freeAsideEffortMin = 1024

// SetOpaqueWorker gives the store a worker. Without one, values are saved and freed in place.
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

// WithSavesAside runs a function that changes no value. The owners of the cuts that get values meanwhile may leave
// them to the worker.
func (s *Store) WithSavesAside(f func()) {
	o := &s.env.opaque
	o.maySaveAside = o.worker != nil
	f()
	if o.maySaveAside {
		o.maySaveAside = false
		o.worker.StartSaves()
	}
}

// SavesAside reports whether a cut's owner should leave an entry of a database to OpaqueWorker.SaveAside.
func (s *Store) SavesAside(db int, e Entry) bool {
	o := &s.env.opaque
	return o.maySaveAside && e.Type() == Opaque && o.worker.SavesAside(KeyRef{db, e.Key()}, e.Opaque())
}

// freeFlushed passes the value of a lazily flushed entry to the worker. The library is not asked for the effort, as it
// may have dropped what it knew of the key.
func (o *opaqueTypes) freeFlushed(body []byte) {
	if o.worker != nil && body[opaqueState] != opaqueRetired {
		o.worker.Free(o.take(body))
	}
}
