package snapshot

// IndexDefinitions is what snapshots need from the search module to save and restore its indexes.
type IndexDefinitions interface {
	// Definitions returns the RESP-encoded commands that create the indexes.
	Definitions() []byte
	// Restore replaces the indexes by those that definitions creates. It is called after a load, during which the module
	// was not told of the keys.
	Restore(definitions []byte) error
}
