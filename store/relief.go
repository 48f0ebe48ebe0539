package store

import (
	"math/bits"
	"slices"

	"valkey/store/mem"
)

// A cut holds what commands have given up ahead of its walk: flushed tables, large values that were deleted, and copies
// of nodes that wait for their turn. Its owner may step it slowly or not at all. So writes that need more memory
// meanwhile pay for relief: they have those things emitted out of turn, which frees them.

const (
	// slackValues gives the slack in values of Options.WholeBytes: 1 MiB by default.
	slackValues = 16
	// reliefFactor is how many bytes are emitted for each byte of growth. A value is freed only at its end, so memory
	// grows by one part in so many of it.
	reliefFactor = 16
	// reliefElements is how many elements of a value are emitted between two looks at the memory.
	reliefElements = 64
	// elementWork is what an element or an entry counts for beside its bytes.
	elementWork = 8
)

// relief is what cuts hold beside Store.kept, and what writes owe for both.
type relief struct {
	values  []*opened // that hold something or did, in the order in which they began to
	copied  int       // bytes of the heap that all open values have in copies
	emitted int       // bytes of all elements that cuts have ever emitted

	ceiling int // while something is kept: the level above which writes pay
	debt    int // bytes that have yet to be emitted

	paidLevel, paidCopied int // level and copied after the last payment

	pacers []Pacer
	paced  int // the arena's active bytes after the pacers' last turn
}

// Copying is what Cuts are, too, if they keep copies of what changes until the walk comes to it.
type Copying interface {
	// Copied returns about how many bytes of the Go heap those take.
	Copied() int
}

// Pacer is a holder of pins that has its say after each write.
type Pacer interface {
	// Pace hears by how many bytes the arena has grown since the last call. It may unpin, and make the writer wait.
	Pace(grown int)
}

// AddPacer has KeepPace call p until RemovePacer.
func (s *Store) AddPacer(p Pacer) {
	s.relief.pacers = append(s.relief.pacers, p)
	s.relief.paced = s.arena.Active()
}

// RemovePacer ends that.
func (s *Store) RemovePacer(p Pacer) {
	s.relief.pacers = slices.DeleteFunc(s.relief.pacers, func(o Pacer) bool { return o == p })
}

// Copied returns how many bytes of the Go heap cuts hold in copies that wait for their turn.
func (s *Store) Copied() int { return s.relief.copied }

// holdsForCuts reports whether KeepPace has anything to do for cuts.
func (s *Store) holdsForCuts() bool { return s.kept|s.relief.copied|len(s.relief.pacers) != 0 }

// level counts pages rather than bytes, since what is freed in the order of hashes leaves holes that other sizes cannot
// use. It leaves out what is freed by other means.
func (s *Store) level() int { return s.arena.Active() - s.freedPins - s.leased - s.garbage }

// heldSlack is by how many bytes memory may grow for what cuts hold before writes pay.
func (s *Store) heldSlack() int { return slackValues * s.wholeBytes }

// keep notes that n bytes of the arena are from now on there only for cuts.
func (s *Store) keep(n int) {
	if s.kept == 0 {
		r := &s.relief
		r.paidLevel = s.level()
		r.ceiling = r.paidLevel + s.heldSlack()
	}
	s.kept += n
}

// recount brings the relief up to date after a value was changed, left its table, or was walked.
func (o *opened) recount() {
	r := &o.s.relief
	if c, ok := o.cuts.(Copying); ok {
		n := c.Copied()
		r.copied += n - o.copied
		o.copied = n
	}
	if !o.listed && o.holds() {
		o.listed = true
		r.values = append(r.values, o)
	}
}

// holds reports whether finishing the value would free something.
func (o *opened) holds() bool {
	return o.using != 0 && (o.gone || len(o.parts) > 0 || o.wrote && o.copied > 0)
}

// trimValues drops the first values of the list while they hold nothing.
func (r *relief) trimValues() {
	for len(r.values) > 0 && !r.values[0].holds() {
		r.values[0].listed, r.values[0] = false, nil
		r.values = r.values[1:]
	}
}

func (s *Store) keepsTooMuch() bool { return s.kept > 0 && s.level() > s.relief.ceiling }

// payRelief emits in proportion to the growth of memory since its last call, while cuts hold too much.
func (s *Store) payRelief() {
	r := &s.relief
	if s.keepsTooMuch() {
		r.debt += reliefFactor * max(s.level()-r.paidLevel, 0)
	}
	if r.copied > s.heldSlack() {
		r.debt += reliefFactor * max(r.copied-r.paidCopied, 0)
	}
	for r.debt > 0 {
		if work := s.relieve(); work > 0 {
			r.debt -= work
		} else {
			r.debt = 0
		}
	}
	r.paidLevel, r.paidCopied = s.level(), r.copied
}

// relieve takes one step, and returns how many bytes it counts for; 0 if none is needed.
func (s *Store) relieve() (work int) {
	r, tooMuch := &s.relief, s.keepsTooMuch()
	r.trimValues()
	if len(r.values) > 0 && (tooMuch || r.copied > s.heldSlack()) {
		o, before := r.values[0], r.emitted
		s.cuts[bits.TrailingZeros8(o.using)].stream(o, reliefElements)
		return r.emitted - before + reliefElements*elementWork
	}
	if !tooMuch {
		return 0
	}
	for i, g := range slices.Backward(s.flushed) {
		if g.kept {
			return s.evacuate(i)
		}
	}
	return 0
}

// evacuate deletes some entries of a flushed table as a write would, so that the cuts get them now.
func (s *Store) evacuate(i int) (work int) {
	g := &s.flushed[i]
	if !s.wanted(g.table) {
		s.freeFlushed(i, freeAtOnce)
		return freeAtOnce * elementWork
	}
	var room [32]mem.Ref
	var refs []mem.Ref
	refs, g.evacuated = g.keys.GatherOf(nil, g.evacuated, 1, room[:0])
	used, bytes := s.allocated(), g.bytes
	for _, ref := range refs {
		e := Entry{s, ref}
		work += min(e.MemoryUsage(), wholeBytes)
		s.preserve(g.table, e)
		g.unlink(e, s.Hash(e.Key()))
		s.dropFlushed(g.table, e, true)
	}
	g.bytes += s.allocated() - used
	s.kept -= bytes - g.bytes
	s.reclaimed += uint64(len(refs))
	if g.keys.Len() == 0 { // a walk finds nothing in it, with or without its buckets
		for s.freeFlushed(i, freeAtOnce) {
			continue
		}
	}
	return work + elementWork
}

// pace gives the pacers their turn.
func (s *Store) pace() {
	r := &s.relief
	grown := max(s.arena.Active()-r.paced, 0)
	for _, p := range r.pacers {
		p.Pace(grown)
	}
	r.paced = s.arena.Active()
}
