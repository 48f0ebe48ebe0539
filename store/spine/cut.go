package spine

import (
	"math/bits"
	"slices"

	"valkey/internal/invariant"
)

// A cut of a spine is its nodes at one moment, emitted while writes continue, each with its number at that moment:
// a write to a node ahead of the walk emits it out of turn, and the owner of the cut puts it where it belongs. A
// mark says that a node ahead of the walk is not to be emitted: it has been, or it is new.
//
// A number is found by counting: the nodes without a mark keep their order, so the one that has j of them between the
// walk and itself has the j-th of the numbers that were not yet emitted.

// CutsMax is how many cuts can walk over a spine at once.
const CutsMax = 5

// Piece is a node as a cut found it.
type Piece struct {
	Number int // of the node, at the beginning of the cut
	Run    []byte
	Count  int
	Plain  bool
	Next   bool // the walk has passed all nodes before it
	ID     [2]uint64
}

// Cuts are the walks over one spine. The zero value with a Save is ready.
type Cuts struct {
	// Save is given each node for a cut. It must not change the spine; the run is good until it returns.
	Save func(cut int, p Piece)
	// Unnumbered spares the counting where the order of pieces does not matter. Their Number is 0.
	Unnumbered bool
	// Between, if set, is called between the nodes of a change that takes many. It may walk.
	Between func(s Spine)

	running uint8
	aborted uint8 // of running: only clears marks
	walks   [CutsMax]walk
}

type walk struct {
	at    int   // the node to look at next, as it is counted now
	next  int   // the first number that may not have been emitted
	early []int // numbers beyond that were, in order
}

// Begin starts a cut: the nodes as they are now.
func (c *Cuts) Begin(cut int) {
	invariant.Check(c.running>>cut&1 == 0, "spine: cut %d runs already", cut)
	c.running |= 1 << cut
	c.walks[cut] = walk{early: c.walks[cut].early[:0]}
}

// Abort stops the output; the walk continues until it has cleared its marks.
func (c *Cuts) Abort(cut int) { c.aborted |= 1 << cut & c.running }

// Running reports whether a cut has more to walk.
func (c *Cuts) Running(cut int) bool { return c.running>>cut&1 != 0 }

// Walk takes a cut up to so many nodes further, and reports whether there is more.
func (s *Spine) Walk(cut, nodes int) (more bool) {
	c := s.Cuts
	w := &c.walks[cut]
	for ; nodes > 0 && c.Running(cut); nodes-- {
		if w.at >= s.Nodes() {
			c.running &^= 1 << cut
			c.aborted &^= 1 << cut
			break
		}
		n := s.Nth(w.at)
		if d := s.descriptor(n); d.place>>(markShift+cut)&1 != 0 {
			d.place &^= 1 << (markShift + cut)
		} else {
			s.save(cut, n, true)
		}
		w.at++
	}
	return c.Running(cut)
}

// take returns the j-th number that was not emitted, and counts it as such.
func (w *walk) take(j int) int {
	number, i := w.next+j, 0
	for ; i < len(w.early) && w.early[i] <= number; i++ {
		number++
	}
	w.early = slices.Insert(w.early, i, number)
	drop := 0
	for ; drop < len(w.early) && w.early[drop] == w.next; drop++ {
		w.next++
	}
	w.early = slices.Delete(w.early, 0, drop)
	return number
}

func (s *Spine) save(cut int, n Node, next bool) {
	if s.Cuts.aborted>>cut&1 != 0 {
		return
	}
	w := &s.Cuts.walks[cut]
	p := Piece{Run: s.Run(n), Count: s.Count(n), Plain: s.Plain(n), Next: next}
	if !s.Cuts.Unnumbered {
		p.Number = w.take(s.unmarked(cut, w.at, n))
	}
	if s.root().words == wideWords {
		p.ID = s.ID(n)
	}
	s.Cuts.Save(cut, p)
}

// before lets the cuts have a node before it changes or goes.
func (s *Spine) before(n Node) {
	if s.Cuts == nil || s.Cuts.running == 0 {
		return
	}
	d, number := s.descriptor(n), s.number(n)
	for m := s.Cuts.running &^ uint8(d.place>>markShift); m != 0; m &= m - 1 {
		cut := bits.TrailingZeros8(m)
		if number < s.Cuts.walks[cut].at {
			continue
		}
		s.save(cut, n, number == s.Cuts.walks[cut].at)
		d.place |= 1 << (markShift + cut)
	}
}

// between lets the cuts catch up in the middle of a long change.
func (s *Spine) between() {
	if s.Cuts != nil && s.Cuts.Between != nil {
		s.Cuts.Between(*s)
	}
}

// unmarked counts the nodes without a cut's mark from a number on up to a node.
func (s *Spine) unmarked(cut, from int, to Node) (sum int) {
	for n := s.Nth(from); n != to; n, _ = s.Next(n) {
		if s.descriptor(n).place>>(markShift+cut)&1 == 0 {
			sum++
		}
	}
	return sum
}

func (s *Spine) numberForCuts(n Node) int {
	if s.Cuts == nil || s.Cuts.running == 0 {
		return 0
	}
	return s.number(n)
}

// inserted tells the cuts of a new node, which none of them has to emit.
func (s *Spine) inserted(n Node, number int) {
	if s.Cuts == nil {
		return
	}
	for m := s.Cuts.running; m != 0; m &= m - 1 {
		cut := bits.TrailingZeros8(m)
		if w := &s.Cuts.walks[cut]; number < w.at {
			w.at++
		} else {
			s.descriptor(n).place |= 1 << (markShift + cut)
		}
	}
}

// removed tells the cuts that a node goes.
func (s *Spine) removed(number int) {
	if s.Cuts == nil {
		return
	}
	for m := s.Cuts.running; m != 0; m &= m - 1 {
		if w := &s.Cuts.walks[bits.TrailingZeros8(m)]; number < w.at {
			w.at--
		}
	}
}
