package store

import (
	"math"
	"math/bits"
	"slices"

	"valkey/store/mem"
)

// wholeBytes is how much memory a value refers to at most if a cut emits it whole: what is copied in some 20 µs.
const wholeBytes = 64 << 10

// streamBytes is about how much of a value is emitted at a time, however long its elements are.
const streamBytes = 256 << 10

// Piecewise is what a Kind may be, too: a cut takes its large values element by element, beside writes to them. Without
// it a value is emitted whole, however long that takes.
type Piecewise interface {
	Kind
	// Follow returns what follows cuts through a value; from then on it is Value.Cuts, and whoever changes the value
	// tells it first. save takes an element for a cut. Nil has the value emitted whole.
	Follow(v Value, save func(cut int, e *Element)) Cuts
}

// Cuts follow the cuts that go through one value. They emit each element that there was at a cut's beginning, as
// it was: as the walk comes to it, or before a change. The cuts of packages ptable, tree and spine need Walk alone.
type Cuts interface {
	// Begin begins a cut, one of CutsMax.
	Begin(cut int)
	// Running reports whether a cut has more to walk. A value that becomes small emits the rest and ends them all.
	Running(cut int) bool
	// Walk takes a cut that is running about so many elements further, and reports whether there is more.
	Walk(v Value, cut, n int) (more bool)
	// Abort stops the output; the walk continues to clear what marks there are.
	Abort(cut int)
}

// Finish emits all that cuts have yet to take of a value, however long that takes: it is about to be taken apart.
func (v *Value) Finish() {
	if v.Cuts == nil {
		return
	}
	for cut := range CutsMax {
		for v.Cuts.Running(cut) && v.Cuts.Walk(*v, cut, math.MaxInt32) {
			continue
		}
	}
}

// Sink takes a value in pieces. It may not write to the store.
type Sink interface {
	Element(e *Element) // good until it returns
	End()
}

// opened is a large value on its way through cuts.
type opened struct {
	s      *Store
	ref    mem.Ref // of its entry
	cuts   Cuts
	traits traitsTable // with those cuts
	sinks  [CutsMax]Sink
	parts  []mem.Ref // entries of what Edit.Drop has taken out of the value
	using  uint8     // a bit for each cut that is not through with it
	wrote  bool      // to the entry or its value, since it was opened
	gone   bool      // no table has it any more: the last cut leaves it to Reclaim
	copied int       // see Copying
	listed bool      // in relief.values
}

func (o *opened) save(cut int, e *Element) {
	o.s.saving = true
	o.s.relief.emitted += elementWork + len(e.Key) + len(e.Value)
	o.sinks[cut].Element(e)
	o.s.saving = false
}

// Huge reports whether a value is so large that cuts take it in pieces, and has a structure that they can follow.
func (e Entry) Huge() bool {
	h := e.header()
	if h.typ() == String {
		return false
	}
	k, ok := e.s.kinds.byType[h.typ()].(Piecewise)
	return ok && k.Outside(e.Value()) > e.s.wholeBytes && k.Follow(e.Value(), nil) != nil
}

// open begins to emit a value in pieces, if it is one that is worth it.
func (c *Cut) open(db int, e Entry) bool {
	if c.Pieces == nil || !e.Huge() {
		return false
	}
	o := c.s.opened[e.ref]
	if o == nil {
		o = &opened{s: c.s, ref: e.ref}
		o.cuts = e.Kind().(Piecewise).Follow(e.Value(), o.save)
		o.traits = newTraits(&c.s.env, o.cuts)
		if c.s.opened == nil {
			c.s.opened = make(map[mem.Ref]*opened)
		}
		c.s.opened[e.ref] = o
	}
	c.s.saving = true
	o.sinks[c.slot] = c.Pieces(db, e)
	c.s.saving = false
	o.using |= 1 << c.slot
	o.cuts.Begin(c.slot)
	o.recount()
	c.values = append(c.values, o)
	return true
}

// valueCutsMax is how many of CutsMax may be cuts of single values. The others are left for snapshots.
const valueCutsMax = 2

// CutValue begins a cut of a single value: sink gets its present elements, from Step and from writes that are about to
// change them. It returns nil if the value cannot be taken in pieces, or if too many cuts are running.
func (s *Store) CutValue(e Entry, sink Sink) *Cut {
	slot, single := bits.TrailingZeros8(^s.marks), 0
	for m := s.marks; m != 0; m &= m - 1 {
		if len(s.cuts[bits.TrailingZeros8(m)].tables) == 0 {
			single++
		}
	}
	if slot >= CutsMax || single >= valueCutsMax {
		return nil
	}
	c := &Cut{s: s, slot: slot, keys: 1, saved: 1, Pieces: func(int, Entry) Sink { return sink }}
	if !c.open(0, e) {
		return nil
	}
	s.cuts[slot] = c
	s.marks |= 1 << slot
	return c
}

// Holds reports whether an entry is the one that CutValue was given and has not been written to since. The cut must not
// have been stepped.
func (c *Cut) Holds(e Entry) bool {
	return len(c.values) > 0 && c.values[0].ref == e.ref && !c.values[0].wrote
}

// stream takes one of the cut's open values further.
func (c *Cut) stream(o *opened, elements int) {
	e := Entry{c.s, o.ref}
	elements = min(elements, 1+streamBytes*e.Elements()/e.MemoryUsage())
	more := o.cuts.Running(c.slot) && o.cuts.Walk(e.Value(), c.slot, elements)
	o.recount()
	if more {
		return
	}
	if c.state == cutRunning {
		o.sinks[c.slot].End()
	}
	at := slices.Index(c.values, o)
	c.values = slices.Delete(c.values, at, at+1)
	o.sinks[c.slot] = nil
	o.using &^= 1 << c.slot
	if o.using == 0 {
		c.s.close(o)
	}
}

// kept returns the entries that exist only for the cuts.
func (o *opened) kept() []mem.Ref {
	if o.gone {
		return append(slices.Clip(o.parts), o.ref)
	}
	return o.parts
}

// close lets go of a value that no cut needs any more.
func (s *Store) close(o *opened) {
	delete(s.opened, o.ref)
	o.using = 0
	s.relief.copied -= o.copied
	s.relief.trimValues()
	for _, ref := range o.kept() {
		e := Entry{s, ref}
		n := e.allocated(e.header())
		s.kept -= n
		s.freeLater(e, n)
	}
}

// leave keeps a value whose entry is in no table any more for the cuts that are not through with it, if there are any.
func (s *Store) leave(t *table, e Entry, h header) bool {
	o := s.opened[e.ref]
	if o == nil {
		return false
	}
	o.gone = true
	n := e.allocated(h)
	t.bytes -= n
	s.keep(n)
	o.recount()
	return true
}

// moved frees an entry whose value another one has now.
func (s *Store) moved(e Entry, h header, to Entry) {
	s.reopen(e.ref, to.ref)
	s.freeEntry(e, h)
}

// reopen follows a value, if it is open, to the new place of its entry.
func (s *Store) reopen(from, to mem.Ref) {
	if o := s.opened[from]; o != nil {
		delete(s.opened, from)
		o.ref = to
		s.opened[to] = o
	}
}
