package sim

import "valkey/server/repl"

// describeData tells the real history what it cannot read from the random bytes of a simulated stream: the last in-sync
// set, and where the last write ends.
func (s *server) describeData() {
	if s.last == nil {
		s.history.SetChanged(s.history.Offset())
		return
	}
	s.history.RestoreRecord(s.last.set.String(), s.last.ancestry.String())
	s.history.SetChanged(s.last.written)
}

// rewindFor drops the end of this replica's stream if the real rules let it resume from p that way, and reports whether
// they do. Only the streams of strict fleets have commands that change no data.
func (s *server) rewindFor(p *server) bool {
	if s.last == nil || p.last == nil || s.strict.older || p.strict.older {
		return false
	}
	s.describeData()
	p.describeData()
	rewindRange, offers := s.history.RewindRange()
	accepted, _, _ := p.strict.rules.Due(p.clock())
	j, found := p.history.Junction(rewindRange, accepted.Number)
	if !offers || !found {
		return false
	}
	s.w.Logf("%s rewinds by %d bytes for %s", s.addr(), s.history.Offset()-j.End, p.addr())
	s.dropReplicas()
	if !s.history.Rewind(j) {
		s.check.fail(equalData, "%s cannot rewind to the junction of %s", s.addr(), p.addr())
		return false
	}
	s.rewindData(j, p)
	return true
}

// rewindData takes the data back to j, and checks that p has that data and that no write is dropped.
func (s *server) rewindData(j repl.Junction, p *server) {
	e := s.last
	for e.end > j.End && e.prev != nil {
		e = e.prev
	}
	hasRecord := s.history.Record().Number == e.set.Number
	if e.end != j.End || e.values != s.last.values || !p.last.has(e) || !hasRecord {
		s.check.fail(equalData, "%s rewinds to offset %d, where %s has other data", s.addr(), j.End, p.addr())
	}
	s.size, s.sum = e.size, e.sum
	s.hold(e)
	s.check.f.kept.replaced(s)
}
