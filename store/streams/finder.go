package streams

// Finder looks entries up by ID. Where the IDs grow, as those of pending entries do, it continues from the last one
// instead of reading the node from its beginning. The entries of the stream must not change meanwhile.
type Finder struct {
	Range // stands at the entry after a Find that succeeded

	stream Stream
	sought ID
	on     bool // Range stands at the first entry from sought on
}

// Finder returns one for the stream.
func (s Stream) Finder() Finder { return Finder{stream: s} }

// Find goes to the entry with an ID, and reports whether there is one.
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
