package store

// Slack returns the resident bytes that hold no data: the holes that Compact can close, and the freed pages that
// ReleaseFreed can return to the system.
func (s *Store) Slack() (holes, freed int) {
	return max(s.arena.Holes()-s.compacting.holesFloor, 0), s.arena.Freed()
}

// ReleaseFreed gives up to n bytes of freed pages back to the system, although they are not idle yet. It returns how
// many it has given back.
func (s *Store) ReleaseFreed(n int) int { return s.arena.ReleaseFreed(n) }
