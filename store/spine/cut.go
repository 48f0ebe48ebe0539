package spine

import (
	"math/bits"
	"slices"

	"valkey/internal/invariant"
)

// A cut of a spine is a snapshot of its nodes, emitted while writes continue. Each node is emitted with its number,
// which is its index when the cut began. A write to a node ahead of the walk emits it out of turn, and the cut's owner
// restores the order by the numbers. A mark on a node ahead of the walk says to skip it: it has been emitted already,
// or it is new.
//
// Numbers are found by counting. Unmarked nodes keep their order, so a node with j unmarked nodes between the walk and
// itself has the j-th (from 0) of the numbers not yet emitted.

// CutsMax is how many snapshots (cuts) of a spine can be in progress at once.
const CutsMax = 5

// Piece is a node as it was when a snapshot cut began.
type Piece struct {
	// Number is the index that the node had when the snapshot cut began.
	Number int
	Run    []byte
	Count  int
	Plain  bool
	// Next says that the walk has passed all earlier nodes, so the piece arrives in order.
	Next bool
	ID   [2]uint64
}

// Cuts tracks the cuts (snapshots in progress) of one spine. The zero value is ready to use once Save is set.
type Cuts struct {
	// Save receives each node that a cut emits. It must not change the spine, and p.Run is valid only during the call.
	Save func(cut int, p Piece)
	// Unnumbered skips computing Piece.Number, which is then 0. It is for owners that do not need the pieces' order.
	Unnumbered bool
	// Between, if set, is called between the nodes of a change that affects many nodes. It may call Walk.
	Between func(s Spine)

	running uint8
	// aborted has a bit for each aborted snapshot cut that is still walking. Such a cut emits nothing more, and only
	// clears the skip marks that it left on nodes.
	aborted uint8
	walks   [CutsMax]walk
}

type walk struct {
	// at is the current index of the node that the walk visits next.
	at int
	// next is the lowest Piece.Number that has not been emitted.
	next int
	// early holds, in ascending order, the node numbers above the next field that writes have emitted ahead of the walk.
	early []int
}

// Begin starts the cut with the given number, as a snapshot of the current nodes.
func (c *Cuts) Begin(cut int) {
	invariant.Check(c.running>>cut&1 == 0, "spine: cut %d runs already", cut)
	c.running |= 1 << cut
	c.walks[cut] = walk{early: c.walks[cut].early[:0]}
}

// Abort stops emitting nodes for the given snapshot cut. Walk must still be called, to clear the skip marks that the
// cut left on nodes.
func (c *Cuts) Abort(cut int) { c.aborted |= 1 << cut & c.running }

// Running reports whether a cut has more to walk.
func (c *Cuts) Running(cut int) bool { return c.running>>cut&1 != 0 }

// Walk advances the given snapshot cut by up to the given number of nodes, and reports whether there is more.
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

// take returns the j-th (from 0) of the node numbers that the snapshot has yet to emit, and records that number as
// emitted.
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

// before must precede a change or removal of n. It emits the node to the snapshots in progress that still need its old
// contents.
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

// between calls Cuts.Between, so that snapshots can advance in the middle of a long change.
func (s *Spine) between() {
	if s.Cuts != nil && s.Cuts.Between != nil {
		s.Cuts.Between(*s)
	}
}

// unmarked counts the nodes that the given snapshot cut has not marked to be skipped. It starts at the index from, and
// stops before the node to.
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

// inserted updates the running snapshots for the new node n at index number, which none of them may emit.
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

// removed adjusts the running snapshots' positions for the removal of the node at index number.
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
