package sim

import (
	"slices"

	"valkey/protocol/syncset"
	strict "valkey/server/strict/core"
)

// This file simulates what a strict fleet's server does when an operator switches strict mode off or restores a backup.

// setMinSync applies a new value of min-sync-replicas.
func (s *server) setMinSync(n int) {
	s.minSync = n
	s.changedAt = s.w.Now
	s.strict.rules.SetMin(n)
	if n == 0 {
		s.strict.held = nil
		s.check.promises.offAt = s.w.Now
	} else {
		s.check.promises.leastMin = min(s.check.promises.leastMin, n)
	}
}

// admits reports whether a primary executes commands on data now.
func (s *server) admits() bool {
	return s.minSync == 0 || s.strict.rules.Admit(s.clock()) == strict.Serve
}

// currentSet returns the in-sync set under which a primary writes its next replicated command. If strict mode has been
// switched off, the primary first replicates an in-sync set without members.
func (s *server) currentSet() *syncset.Set {
	switch place := s.last.place(); {
	case s.last == nil:
		return &syncset.Set{}
	case s.minSync == 0 && place.Promised():
		s.emitRecord(syncset.Set{Number: place.Last.Number})
	}
	return s.last.set
}

// serveUnprotected runs one tick of a primary with strict mode off, which acknowledges each write at once.
func (s *server) serveUnprotected(writable bool) {
	set, f := s.currentSet(), s.check.f
	if !writable || !s.w.Chance(4) {
		return
	}
	s.emit(set, s.w.Rand.IntN(keys)).toldAt = s.w.Now
	s.sync()
	if f.anyNode(func(n *node) bool { return f.answer(n, 0) == s.addr() }) {
		s.check.promises.servedAt = s.w.Now
	}
}

// loadBackup simulates LOADRDB COMMIT: one write to all keys, which begins a replication history that continues no
// other. The old data is not lost, since the restore task has saved it to a file.
func (s *server) loadBackup() {
	set := s.currentSet()
	s.dropReplicas()
	s.check.f.kept.replaced(s)
	s.history.Renew()
	s.strict.restored = s.history.ID()
	e := s.emit(set, 0)
	e.values = [keys]*effect(slices.Repeat([]*effect{e}, keys))
	s.sync()
	s.saved = s.snapshot()
	s.breakConns()
	if s.minSync == 0 {
		e.toldAt = s.w.Now
		return
	}
	s.strict.held = append(s.strict.held, s.check.promises.executed(s, 0, true))
}

// overtaken reports whether best-survivor forbids promoting the strict replica s: a server that has left strict mode
// has all of its acknowledged writes, and more.
func (f *Fleet) overtaken(s *server) bool {
	return s.last.place().Promised() && slices.ContainsFunc(f.Servers, func(o *server) bool {
		hasLeft := o.up && o.last != nil && !o.last.place().Promised()
		return hasLeft && len(o.beyond(s.data)) > 0 && len(s.beyond(o.data)) == 0
	})
}

// noteOff sets p.offAt to the time of the next periodic check if a server has strict mode off, or will have it off at
// its next start.
func (p *promises) noteOff() {
	f := p.check.f
	off := func(s *server) bool { return s.minSync == 0 || s.disk.minSync == 0 }
	if f.Shape.Operated && slices.ContainsFunc(f.Servers, off) {
		p.offAt = f.Now + lookEvery
	}
}
