package tree

import (
	"valkey/internal/invariant"
	"valkey/store/mem"
)

// Remove unlinks entry r, which must be in the tree. It does not free the entry.
func (t *Tree) Remove(r mem.Ref) {
	var p path
	t.locate(&p, r)
	t.removeAt(&p, 1)
}

// Pops tend to come in series. Pop prefetches the entry popFar positions ahead. Its result named soon is the entry
// popNear positions ahead, which an earlier call has prefetched.
const popFar, popNear = 6, 3

// Pop unlinks the last entry, or else the first, and returns it for the caller to free. The tree must not be empty.
// soon is an entry that further pops will reach shortly, for prefetching, or 0.
func (t *Tree) Pop(last bool) (r, soon mem.Ref) {
	var p path
	rank, way := 0, 1
	if last {
		rank, way = t.Len()-1, -1
	}
	t.descend(&p, rank)
	r = t.at(p.leaf, p.at)
	if t.leaf(p.leaf).count > popFar {
		t.a.Prefetch(t.at(p.leaf, p.at+way*popFar))
		soon = t.at(p.leaf, p.at+way*popNear)
	}
	t.removeAt(&p, 1)
	return r, soon
}

// RemoveRun unlinks consecutive entries starting at rank: len(room) of them, or fewer if the leaf ends first. It
// returns them in room.
func (t *Tree) RemoveRun(rank int, room []mem.Ref) []mem.Ref {
	var p path
	t.descend(&p, rank)
	room = room[:min(len(room), int(t.leaf(p.leaf).count)-p.at)]
	for i := range room {
		room[i] = t.at(p.leaf, p.at+i)
		t.a.Prefetch(room[i])
	}
	t.removeAt(&p, len(room))
	return room
}

// removeAt unlinks the given number of entries from p's leaf, starting at p's position.
func (t *Tree) removeAt(p *path, entries int) {
	t.beforeChange(p.leaf, 0)
	rt := t.root()
	rt.count -= uint64(entries)
	for d := range p.depth {
		s := p.steps[d]
		t.inner(s.node).counts[s.at] -= uint32(entries)
	}
	h := t.leaf(p.leaf)
	n := int(h.count)
	refs, f := t.refs(p.leaf), t.features(p.leaf)
	copy(refs[p.at*refBytes:], refs[(p.at+entries)*refBytes:n*refBytes])
	copy(f[p.at:], f[p.at+entries:n])
	h.count -= uint8(entries)
	if h.count == 0 {
		t.freeLeaf(p.leaf)
		t.dropChild(p, p.depth-1)
		t.lower()
		return
	}
	if p.at == 0 {
		first := t.at(p.leaf, 0)
		t.newFirst(p, first, t.key(first))
	}
	t.clearPassedMarks(p.leaf)
	if h.count < nodeMin && t.joinLeaf(p) {
		t.joinInner(p)
		t.lower()
	} else if int(h.cap-h.count) >= leafSlack {
		t.moved(p, t.resize(p.leaf, int(h.count)+leafStep/2))
	}
}

// Replace substitutes r for old, which must have the same score and member. It does not free old.
func (t *Tree) Replace(old, r mem.Ref) {
	var p path
	t.locate(&p, old)
	to := pack(r)
	copy(t.refs(p.leaf)[p.at*refBytes:], to[:])
	if p.at == 0 {
		t.newFirst(&p, r, t.key(r))
	}
}

// locate sets p to the position of entry r, which must be in the tree.
func (t *Tree) locate(p *path, r mem.Ref) {
	// Search for the position after the entry, which is always in the entry's leaf. The position before it may be at the
	// end of the previous leaf.
	b := Bound{key: t.key(r), member: Member(t.a, r), score: true, text: true, after: true}
	t.find(p, &b)
	p.at--
	invariant.Check(p.leaf != 0 && p.at >= 0 && t.at(p.leaf, p.at) == r,
		"tree: entry %d is not there", r)
}

// dropChild removes, from the node at depth d of path p, the reference to the next node on p, which is already freed.
// Nodes that become empty are removed too.
func (t *Tree) dropChild(p *path, d int) {
	for ; d >= 0; d-- {
		s := p.steps[d]
		n := t.inner(s.node)
		if n.count > 1 {
			n.remove(s.at)
			if s.at == 0 { // The subtree now begins with a different entry.
				t.newFirstAbove(p, d, n.firsts[0].ref(), n.keys[0])
			}
			t.joinAt(p, d)
			return
		}
		t.freeInner(s.node)
	}
	rt := t.root()
	rt.top, rt.depth = 0, 0
}

// lower removes top nodes that have only one child, which reduces the tree's depth.
func (t *Tree) lower() {
	rt := t.root()
	for rt.depth > 0 && t.inner(rt.top).count == 1 {
		r := rt.top
		rt.top = t.inner(r).kids[0].ref()
		rt.depth--
		t.freeInner(r)
	}
}

// neighbours returns the node at depth d of path p, and two adjacent child indexes i < j, one of which is on p. ok is
// false if that child has no sibling.
func (t *Tree) neighbours(p *path, d int) (n *inner, i, j int, ok bool) {
	if d < 0 {
		return nil, 0, 0, false
	}
	n = t.inner(p.steps[d].node)
	i = p.steps[d].at
	if n.count < 2 {
		return n, 0, 0, false
	}
	if j = i + 1; j == int(n.count) {
		i, j = i-1, i
	}
	return n, i, j, true
}

// joinLeaf joins the path's leaf with a neighbour if both are small, and reports whether it did.
func (t *Tree) joinLeaf(p *path) bool {
	n, i, j, ok := t.neighbours(p, p.depth-1)
	if !ok {
		return false
	}
	l, r := n.kids[i].ref(), n.kids[j].ref()
	lc, rc := int(t.leaf(l).count), int(t.leaf(r).count)
	if lc+rc > nodeJoined {
		return false
	}
	marks := t.level(l, r)
	to := t.newLeaf(lc + rc + leafStep/2)
	t.copyEntries(to, 0, l, 0, lc)
	t.copyEntries(to, lc, r, 0, rc)
	h := t.leaf(to)
	h.count, h.marks = uint8(lc+rc), marks
	h.shift = 255 // This impossible shift makes refine recompute the score bits cached for every entry.
	t.refine(to)
	n.kids[i] = pack(to)
	n.counts[i] += n.counts[j]
	n.remove(j)
	t.freeLeaf(l)
	t.freeLeaf(r)
	t.clearPassedMarks(to)
	return true
}

// joinInner joins the nodes above the path's leaf with neighbours where they are small.
func (t *Tree) joinInner(p *path) { t.joinAt(p, p.depth-1) }

// joinAt merges p's node at depth d with a neighbour if both are small, and repeats that on the levels above.
func (t *Tree) joinAt(p *path, d int) {
	for ; d > 0 && t.inner(p.steps[d].node).count < nodeMin; d-- {
		n, i, j, ok := t.neighbours(p, d-1)
		if !ok {
			continue
		}
		l, r := n.kids[i].ref(), n.kids[j].ref()
		x, y := t.inner(l), t.inner(r)
		if x.count+y.count > nodeJoined {
			return
		}
		y.keys[0], y.firsts[0] = n.keys[j], n.firsts[j] // The separator of y's first child was kept in the parent.
		x.take(y, 0)
		n.counts[i] += n.counts[j]
		n.remove(j)
		t.freeInner(r)
	}
}

// Drain frees the tree from its end, leaf by leaf, and emits about n entries for the caller to free. It reports whether
// there is more; the last call frees the root too. After the first call, the tree must not be used otherwise.
func (t *Tree) Drain(n int, emit func(mem.Ref)) (more bool) {
	rt := t.root()
	for rt.top != 0 {
		if n <= 0 {
			return true
		}
		var p path
		t.descend(&p, int(rt.count))
		h := t.leaf(p.leaf)
		for i := range int(h.count) {
			t.a.Prefetch(t.at(p.leaf, i))
		}
		for i := int(h.count) - 1; i >= 0; i-- {
			emit(t.at(p.leaf, i))
		}
		n -= int(h.count)
		rt.count -= uint64(h.count)
		t.freeLeaf(p.leaf)
		t.dropLast(&p)
	}
	t.a.Free(t.ref, rootBytes)
	return false
}

// dropLast removes the reference to the tree's last leaf, which p leads to and which is already freed. It frees the
// inner nodes that become empty.
func (t *Tree) dropLast(p *path) {
	for d := p.depth - 1; d >= 0; d-- {
		n := t.inner(p.steps[d].node)
		n.count--
		if n.count > 0 {
			return
		}
		t.freeInner(p.steps[d].node)
	}
	t.root().top = 0
}
