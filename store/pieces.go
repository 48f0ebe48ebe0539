package store

import (
	"math"
	"math/bits"
	"slices"

	"valkey/store/mem"
)

// wholeBytes is the size of the largest value that a cut emits in one step. Copying that much takes about 20 µs.
const wholeBytes = 64 << 10

// streamBytes is about how much of a value is emitted at a time, however long its elements are.
const streamBytes = 256 << 10

// Piecewise is a Kind whose large values a cut can emit element by element, interleaved with writes to them. Values of
// other kinds are emitted whole, however long that takes.
type Piecewise interface {
	Kind
	// Follow returns a tracker for cuts through v, or nil if v must be emitted whole. The tracker becomes Value.Cuts, and
	// code that changes the value must notify it first. The tracker calls save to emit an element to a cut.
	Follow(v Value, save func(cut int, e *Element)) Cuts
}

// Cuts tracks the cuts that are walking one value. For each cut it emits every element as it was when the cut began,
// either when the walk reaches the element or just before it changes. The cut trackers of packages ptable, tree and
// spine have all these methods but Walk.
type Cuts interface {
	// Begin starts the cut with the given number, which is below CutsMax.
	Begin(cut int)
	// Running reports whether the cut has more to walk. A value that converts to a small encoding emits its remaining
	// elements and ends all its cuts.
	Running(cut int) bool
	// Walk advances a running cut by about n elements, and reports whether there is more.
	Walk(v Value, cut, n int) (more bool)
	// Abort stops emitting for the cut; Walk must still be called to clear the cut's marks.
	Abort(cut int)
}

// Finish emits all elements of v that running cuts still need, however long that takes. Call it before dismantling the
// value's structure.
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

// Sink receives the elements of a value that a cut emits in pieces. It must not write to the store.
type Sink interface {
	// e is valid only until Element returns
	Element(e *Element)
	End()
}

// opened is a large value that one or more cuts are emitting in pieces.
type opened struct {
	s *Store
	// ref is the address of the value's entry.
	ref  mem.Ref
	cuts Cuts
	// traits are the value's traits for each encoding, with Cuts set to cuts.
	traits traitsTable
	sinks  [CutsMax]Sink
	// parts are keyless entries that keep, for the cuts, the parts that Edit.Drop has removed from the value.
	parts []mem.Ref
	// using has a bit for each cut that has not finished the value.
	using uint8
	// wrote says that the entry or its value has been written to since it was opened.
	wrote bool
	// gone says that the entry is in no table any more. It becomes garbage when the last cut has finished it.
	gone bool
	// copied is the last result of Copying.Copied, as counted in relief.copied.
	copied int
	// listed says that the value is in relief.values.
	listed bool
}

func (o *opened) save(cut int, e *Element) {
	o.s.saving = true
	o.s.relief.emitted += elementWork + len(e.Key) + len(e.Value)
	o.sinks[cut].Element(e)
	o.s.saving = false
}

// Huge reports whether the value is large enough for cuts to emit it in pieces, and has a structure that allows it.
func (e Entry) Huge() bool {
	h := e.header()
	if h.typ() == String {
		return false
	}
	k, ok := e.s.kinds.byType[h.typ()].(Piecewise)
	return ok && k.Outside(e.Value()) > e.s.wholeBytes && k.Follow(e.Value(), nil) != nil
}

// open begins to emit e's value in pieces. It returns false if the cut has no Pieces or the value is not Huge.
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

// CutValue begins a cut of a single value: sink gets its current elements, from Step and from writes that are about to
// change them. It returns nil if the value cannot be emitted in pieces, or if too many cuts are running.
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

// stream advances the cut through the open value o by up to about the given number of elements, and releases o when it
// is finished.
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

// close forgets an open value that no cut needs any more. Entries that were kept only for the cuts become garbage.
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

// leave keeps e, which has been removed from t, allocated if cuts are still emitting its value. It reports whether it
// did.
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

// moved frees the entry e, but not its value, which now belongs to the entry to.
func (s *Store) moved(e Entry, h header, to Entry) {
	s.reopen(e.ref, to.ref)
	s.freeEntry(e, h)
}

// reopen updates Store.opened after an entry has moved. It does nothing unless a cut is emitting the value in pieces.
func (s *Store) reopen(from, to mem.Ref) {
	if o := s.opened[from]; o != nil {
		delete(s.opened, from)
		o.ref = to
		s.opened[to] = o
	}
}
