package search

import "valkey/server/search/schema"

const (
	// ErrTimeout ends a query that has taken longer than its TIMEOUT.
	ErrTimeout = schema.Error("Search operation cancelled due to timeout")

	// ErrNoRoom ends a query when the process lacks the memory for its rows or its reply.
	ErrNoRoom = schema.Error("OOM the query needs more memory than the process has left")

	errVersion = schema.Error("ERR malformed version of a definition")

	// ErrDropped ends a query whose index was dropped, or replaced by another of the same name.
	ErrDropped = schema.Error("ERR the index was dropped or flushed while the query ran")
)

// ErrNoIndex returns the error for an index name that does not exist in db.
func ErrNoIndex(name string, db int) error {
	return schema.Errorf("Index with name '%s' not found in database %d", name, db)
}

// ErrExists returns the error for creating an index whose name is taken.
func ErrExists(name string, db int) error {
	return schema.Errorf("Index %s in database %d already exists.", name, db)
}

func errNoMemory(err error) error { return schema.Errorf("OOM no memory for the index: %v", err) }

// errPartial returns the error for a query on an index whose backfill is incomplete. why tells the client why the query
// does not wait for the backfill.
func errPartial(ix *Index, why string) error {
	return schema.Errorf("Index '%s' is incomplete: its backfill is at %.0f%% and %s", ix.Schema.Name,
		100*min(ix.Progress().Done, 0.99), why)
}

func errPath(path string) error { return schema.Errorf("Invalid JSON path `%s`", path) }
