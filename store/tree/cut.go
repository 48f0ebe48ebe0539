package tree

import (
	"bytes"
	"math/bits"

	"valkey/internal/invariant"
	"valkey/store/mem"
)

// A cut of a tree is its entries at one moment, emitted while writes continue. The unit is the leaf: the walk goes
// from leaf to leaf, and a change to a leaf with entries ahead of it emits those first, and marks the leaf. A mark
// says that nothing of this leaf is to be emitted; there are marks only on leaves with an entry ahead of the walk.

// CutsMax is how many cuts can walk over a tree at once.
const CutsMax = 5

// Cuts are the walks over one tree. The zero value with a Save is ready.
type Cuts struct {
	// Save is given each entry for a cut. It must not change the tree; the entry is good until it returns.
	Save func(cut int, r mem.Ref)

	running uint8
	aborted uint8 // of running: only clears marks
	passed  [CutsMax]cursor
}

// cursor is the last entry that a walk has passed, by its value: the entry may be gone.
type cursor struct {
	any    bool
	key    uint64
	member []byte
}

// Begin starts a cut: the entries as they are now.
func (c *Cuts) Begin(cut int) {
	invariant.Check(c.running>>cut&1 == 0, "tree: cut %d runs already", cut)
	c.running |= 1 << cut
	c.passed[cut].any = false
}

// Abort stops the output; the walk continues until it has cleared its marks.
func (c *Cuts) Abort(cut int) { c.aborted |= 1 << cut & c.running }

// Running reports whether a cut has more to walk.
func (c *Cuts) Running(cut int) bool { return c.running>>cut&1 != 0 }

// ahead reports whether a walk has yet to come to an entry.
func (t *Tree) ahead(cut int, r mem.Ref) bool {
	p := &t.Cuts.passed[cut]
	key := t.key(r)
	return !p.any || key > p.key || key == p.key && bytes.Compare(Member(t.a, r), p.member) > 0
}

// Walk takes a cut about so many entries further, and reports whether there is more.
func (t *Tree) Walk(cut, entries int) (more bool) {
	c := t.Cuts
	for entries > 0 && c.Running(cut) {
		at := &c.passed[cut]
		var p path
		b := (Bound{key: at.key, member: at.member, score: true, text: true, after: true})
		if at.any {
			t.find(&p, &b)
		} else {
			t.descend(&p, 0)
		}
		if p.leaf != 0 && p.at == int(t.leaf(p.leaf).count) && p.sideways(t, 1) {
			p.at = 0
		}
		if p.leaf == 0 || p.at == int(t.leaf(p.leaf).count) {
			c.running &^= 1 << cut
			c.aborted &^= 1 << cut
			break
		}
		h := t.leaf(p.leaf)
		entries -= int(h.count)
		if h.marks>>cut&1 == 0 {
			t.save(cut, p.leaf)
		}
		h.marks &^= 1 << cut
		last := t.at(p.leaf, int(h.count)-1)
		at.any, at.key = true, t.key(last)
		at.member = append(at.member[:0], Member(t.a, last)...)
	}
	return c.Running(cut)
}

// save emits the entries of a leaf that are ahead of a walk.
func (t *Tree) save(cut int, r mem.Ref) {
	if t.Cuts.aborted>>cut&1 != 0 {
		return
	}
	for i := range int(t.leaf(r).count) {
		if e := t.at(r, i); t.ahead(cut, e) {
			t.Cuts.Save(cut, e)
		}
	}
}

// done reports whether a walk has nothing to look for in a leaf: all of it is behind.
func (t *Tree) done(cut int, r mem.Ref) bool {
	n := int(t.leaf(r).count)
	return n == 0 || !t.ahead(cut, t.at(r, n-1))
}

// beforeChange lets the cuts have a leaf before it changes: by an entry that comes, or one that goes (zero).
func (t *Tree) beforeChange(r, comes mem.Ref) {
	if t.Cuts == nil {
		return
	}
	h := t.leaf(r)
	for m := t.Cuts.running &^ h.marks; m != 0; m &= m - 1 {
		cut := bits.TrailingZeros8(m)
		if !t.done(cut, r) || comes != 0 && t.ahead(cut, comes) {
			t.save(cut, r)
			h.marks |= 1 << cut
		}
	}
}

// clearPassedMarks clears the marks of a leaf that is behind their walks now.
func (t *Tree) clearPassedMarks(r mem.Ref) {
	h := t.leaf(r)
	if h.marks == 0 {
		return
	}
	for m := h.marks; m != 0; m &= m - 1 {
		if cut := bits.TrailingZeros8(m); t.done(cut, r) {
			h.marks &^= 1 << cut
		}
	}
}

// level makes two leaves that are about to be one agree about each cut, and returns the marks of both.
func (t *Tree) level(l, r mem.Ref) (marks uint8) {
	if t.Cuts == nil {
		return 0
	}
	a, b := t.leaf(l).marks, t.leaf(r).marks
	for m := a ^ b; m != 0; m &= m - 1 {
		cut := bits.TrailingZeros8(m)
		if a>>cut&1 == 0 {
			t.save(cut, l)
		} else {
			t.save(cut, r)
		}
	}
	return a | b
}
