package tree

import (
	"bytes"
	"math/bits"

	"valkey/internal/invariant"
	"valkey/store/mem"
)

// A cut of a tree is a snapshot of its entries, emitted while writes continue. A walk emits them leaf by leaf. Before a
// leaf is changed, those of its entries that the walk has not reached are emitted, and the leaf is marked so that
// nothing more is emitted from it. Only a leaf with an entry ahead of the walk can be marked.

// CutsMax is how many cuts (point-in-time snapshots) of a tree can be in progress at once.
const CutsMax = 5

// Cuts tracks the cuts (snapshots in progress) of one tree. The zero value is ready to use once Save is set.
type Cuts struct {
	// Save receives each entry that a cut (a point-in-time snapshot) emits. It must not change the tree, and the entry is
	// valid only during the call.
	Save func(cut int, r mem.Ref)

	running uint8
	// aborted has a bit for each aborted snapshot (cut). Its walk emits nothing more, and only clears its marks on the
	// leaves.
	aborted uint8
	passed  [CutsMax]cursor
}

// cursor is a copy of the score and member of the last entry that a walk has passed. A reference would not do, because
// the entry may be deleted.
type cursor struct {
	any    bool
	key    uint64
	member []byte
}

// Begin starts the cut with the given number, as a snapshot of the current entries.
func (c *Cuts) Begin(cut int) {
	invariant.Check(c.running>>cut&1 == 0, "tree: cut %d runs already", cut)
	c.running |= 1 << cut
	c.passed[cut].any = false
}

// Abort makes the snapshot numbered cut emit no more entries. Walk must still be called, to clear the marks that the
// snapshot has left on leaves.
func (c *Cuts) Abort(cut int) { c.aborted |= 1 << cut & c.running }

// Running reports whether the snapshot numbered cut is still in progress.
func (c *Cuts) Running(cut int) bool { return c.running>>cut&1 != 0 }

// ahead reports whether the cut's walk has yet to reach entry r.
func (t *Tree) ahead(cut int, r mem.Ref) bool {
	p := &t.Cuts.passed[cut]
	key := t.key(r)
	return !p.any || key > p.key || key == p.key && bytes.Compare(Member(t.a, r), p.member) > 0
}

// Walk advances the snapshot numbered cut by about the given number of entries, and reports whether there is more.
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

// save emits the entries of leaf r that the cut's walk has not passed yet.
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

// done reports whether the walk of the snapshot numbered cut has passed every entry of leaf r.
func (t *Tree) done(cut int, r mem.Ref) bool {
	n := int(t.leaf(r).count)
	return n == 0 || !t.ahead(cut, t.at(r, n-1))
}

// beforeChange must precede a change to leaf r, and emits the leaf to the snapshots (cuts) that still need it. comes is
// the entry being inserted, or zero for a removal.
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

// clearPassedMarks clears leaf r's "already emitted" mark for each snapshot (cut) whose walk is beyond all of r's
// entries, as can happen after a split, merge or removal.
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

// level prepares leaves l and r for a merge: if a snapshot has marked only one of them as emitted, the other is emitted
// now. It returns the marks for the merged leaf.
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
