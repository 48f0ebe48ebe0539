package streams

// Finder looks up entries by ID. While the IDs ascend, as those of pending entries do, it continues from the previous
// position instead of rereading the node. The stream's entries must not change while it is in use.
type Finder struct {
	// Range is positioned at the entry after a successful Find.
	Range

	stream Stream
	sought ID
	// on says that Range is positioned at the first entry whose ID is at least f.sought.
	on bool
}

// Finder returns a new Finder for the stream.
func (s Stream) Finder() Finder { return Finder{stream: s} }

// Find moves to the entry with the given ID, and reports whether there is one.
func (f *Finder) Find(id ID) bool {
	if !f.on || id.Compare(f.sought) <= 0 || f.beyondNode(id) {
		f.Range = f.stream.Range(id, MaxID, false)
		f.on = f.Next()
	}
	for f.on && f.ID.Compare(id) < 0 {
		f.on = f.Next()
	}
	f.sought = id
	return f.on && f.ID == id
}

func (f *Finder) beyondNode(id ID) bool {
	next, ok := f.s.Next(f.node)
	return ok && id.Compare(nodeID(&f.s, next)) >= 0
}
