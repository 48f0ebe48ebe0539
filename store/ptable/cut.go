package ptable

import (
	"math/bits"

	"valkey/internal/invariant"
	"valkey/store/block"
)

// A cut of a table is a snapshot of its elements, emitted while writes continue, as a store.Cut is of the databases.
// The unit is the block: the walk emits blocks in scan order. A change to a block that the walk has not reached first
// emits the block as it was, and marks its slot so that the walk skips it. Marks exist only ahead of a walk.

const (
	// CutsMax is how many cuts can walk over a table at once.
	CutsMax = 5
	// CutsMask has one bit for each snapshot (cut) that can run at once.
	CutsMask = 1<<CutsMax - 1
)

// Cuts tracks the cuts (snapshots in progress) of one table. The zero value is ready to use once Save is set.
type Cuts struct {
	// Save receives each block that a cut emits. It must not change the table, and the block is valid only during the
	// call.
	Save func(cut int, b block.Block)

	running uint8
	// aborted has a bit for each running cut (snapshot) that was aborted. Its walk emits nothing more, and only clears the
	// marks on blocks emitted early.
	aborted uint8
	cursors [CutsMax]uint64
}

// Begin starts the cut with the given number, as a snapshot of the current elements.
func (c *Cuts) Begin(cut int) {
	invariant.Check(c.running>>cut&1 == 0, "ptable: cut %d runs already", cut)
	c.running |= 1 << cut
	c.cursors[cut] = 0
}

// Abort stops emitting blocks for the given cut (snapshot in progress). Walk must still be called, to clear the marks
// that the cut left on blocks emitted early.
func (c *Cuts) Abort(cut int) { c.aborted |= 1 << cut & c.running }

// Running reports whether a cut has more to walk.
func (c *Cuts) Running(cut int) bool { return c.running>>cut&1 != 0 }

// Walk advances a cut by about the given number of elements, and reports whether there is more.
func (t *Table) Walk(cut, elements int) (more bool) {
	c, rt := t.Cuts, t.root()
	mark := slot(1) << (markShift + cut)
	for elements > 0 && c.Running(cut) {
		if rt.buckets == 0 {
			c.end(cut)
			break
		}
		n, depth := rt.place(c.cursors[cut])
		s, next := t.slot(rt, n), after(c.cursors[cut], depth)
		ahead, _ := rt.place(next)
		t.prefetch(*t.slot(rt, ahead))
		elements -= s.few() + 1
		if *s&mark != 0 {
			*s &^= mark
		} else {
			t.save(rt, cut, *s)
		}
		c.cursors[cut] = next
		if next == 0 {
			c.end(cut)
		}
	}
	return c.Running(cut)
}

func (c *Cuts) end(cut int) {
	c.running &^= 1 << cut
	c.aborted &^= 1 << cut
}

func (t *Table) save(rt *root, cut int, s slot) {
	if s.ref() != 0 && t.Cuts.aborted>>cut&1 == 0 {
		t.Cuts.Save(cut, t.block(rt, s))
	}
}

// before must precede a change to bucket n. It emits the bucket's block to the running snapshots (cuts) that have not
// saved it yet.
func (t *Table) before(rt *root, n uint64) {
	if t.Cuts == nil || t.Cuts.running == 0 {
		return
	}
	s, depth := t.slot(rt, n), rt.depth(n)
	for m := t.Cuts.running &^ s.marks(); m != 0; m &= m - 1 {
		cut := bits.TrailingZeros8(m)
		if !visited(n, depth, t.Cuts.cursors[cut]) {
			t.save(rt, cut, *s)
			*s |= 1 << (markShift + cut)
		}
	}
}

// level prepares buckets n and last for a merge. If a running snapshot (cut) has yet to save only one of the two, that
// one is emitted now, so that the merged bucket is either wholly emitted or wholly pending.
func (t *Table) level(rt *root, n, last uint64) {
	if t.Cuts == nil || t.Cuts.running == 0 {
		return
	}
	a, b := t.slot(rt, n), t.slot(rt, last)
	depth := rt.depth(last)
	for m := t.Cuts.running; m != 0; m &= m - 1 {
		cut := bits.TrailingZeros8(m)
		mark := slot(1) << (markShift + cut)
		cursor := t.Cuts.cursors[cut]
		doneA, doneB := *a&mark != 0 || visited(n, depth, cursor), *b&mark != 0 || visited(last, depth, cursor)
		if doneA != doneB {
			if doneA {
				t.save(rt, cut, *b)
			} else {
				t.save(rt, cut, *a)
			}
		}
		*a &^= mark
		*b &^= mark
		if (doneA || doneB) && !visited(n, depth-1, cursor) {
			*a |= mark
		}
	}
}

// ahead returns those "already saved" marks of s that bucket n, of the given depth, must inherit in a split: the marks
// of the running snapshots that have yet to pass that bucket.
func (t *Table) ahead(s slot, n uint64, depth int) slot {
	if t.Cuts == nil {
		return 0
	}
	m := s.marks() & t.Cuts.running
	for left := m; left != 0; left &= left - 1 {
		cut := bits.TrailingZeros8(left)
		if visited(n, depth, t.Cuts.cursors[cut]) {
			m &^= 1 << cut
		}
	}
	return slot(m) << markShift
}
