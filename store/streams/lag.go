package streams

// ReadUpTo returns how many entries were ever added up to id, including deleted ones. It returns ReadUnknown if that
// cannot be determined, as after deletions in the middle of the stream.
func (s Stream) ReadUpTo(id ID) int64 {
	r := s.root()
	added, length := int64(r.added), int64(r.length)
	order := id.Compare(r.last)
	switch {
	case r.added == 0:
		return 0
	case r.length == 0 && order <= 0:
		return added
	case id != ID{} && id.Compare(r.deleted) < 0:
		return ReadUnknown
	case order == 0:
		return added
	case order > 0:
		return ReadUnknown
	}
	if r.deleted == (ID{}) || r.deleted.Compare(r.first) < 0 { // No entry after the first has been deleted.
		switch id.Compare(r.first) {
		case -1:
			return added - length
		case 0:
			return added - length + 1
		}
	}
	return ReadUnknown
}

// holes reports whether an entry at or after from has been deleted, judging by the highest deleted ID.
func (s Stream) holes(from ID) bool {
	r := s.root()
	return r.length > 0 && r.deleted != (ID{}) && from.Compare(r.deleted) <= 0
}

// Lag returns how many entries have yet to be delivered to the group, or false if that cannot be determined.
func (g Group) Lag() (int64, bool) {
	r := g.rec()
	added := g.s.Added()
	if added == 0 {
		return 0, true
	}
	read := r.read
	if read == ReadUnknown || g.s.holes(r.last) {
		read = g.s.ReadUpTo(r.last)
	}
	return added - read, read != ReadUnknown
}

// Advance records that the entry id was delivered to the group, and reports whether that advanced the group's last ID.
func (g Group) Advance(id ID) bool {
	r := g.rec()
	if id.Compare(r.last) <= 0 {
		return false
	}
	if r.read != ReadUnknown && r.last.Compare(g.s.root().first) >= 0 && !g.s.holes(r.last) {
		r.read++
	} else if g.s.Added() > 0 {
		r.read = g.s.ReadUpTo(id)
	}
	r.last = id
	return true
}
