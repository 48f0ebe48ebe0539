package snapshot

// IndexDefinitions is the search module, as far as snapshots store it.
type IndexDefinitions interface {
	// Definitions returns the commands that create the indexes, in wire form.
	Definitions() []byte
	// Restore replaces the indexes by those that such commands create, after a load that has announced no key.
	Restore(definitions []byte) error
}
