package search

import "valkey/server/search/schema"

const (
	// ErrTimeout ends a query that has taken longer than its TIMEOUT.
	ErrTimeout = schema.Error("Search operation cancelled due to timeout")

	// ErrNoRoom ends a query whose rows or reply the process has no memory for.
	ErrNoRoom = schema.Error("OOM the query needs more memory than the process has left")

	errVersion = schema.Error("ERR malformed version of a definition")

	// ErrDropped ends a query whose index has gone, or has been replaced by another of its name.
	ErrDropped = schema.Error("ERR the index was dropped or flushed while the query ran")
)

// ErrNoIndex refuses a name that a database has no index of.
func ErrNoIndex(name string, db int) error {
	return schema.Errorf("Index with name '%s' not found in database %d", name, db)
}

// ErrExists refuses a second index of a name.
func ErrExists(name string, db int) error {
	return schema.Errorf("Index %s in database %d already exists.", name, db)
}

func errNoMemory(err error) error { return schema.Errorf("OOM no memory for the index: %v", err) }

// errPartial refuses a query whose index lacks keys, and says why it does not wait for them.
func errPartial(ix *Index, why string) error {
	return schema.Errorf("Index '%s' is incomplete: its backfill is at %.0f%% and %s", ix.Schema.Name,
		100*min(ix.Progress().Done, 0.99), why)
}

func errPath(path string) error { return schema.Errorf("Invalid JSON path `%s`", path) }
