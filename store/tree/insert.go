package tree

import (
	"math/bits"

	"valkey/store/mem"
)

// Insert adds an entry, which must not be there.
func (t *Tree) Insert(r mem.Ref) {
	b := Bound{key: t.key(r), member: Member(t.a, r), score: true, text: true}
	var p path
	if t.root().top == 0 {
		t.root().top = t.newLeaf(1)
	}
	t.find(&p, &b)
	t.insert(&p, r, b.key)
}

// Append is Insert for an entry that sorts after all others. It is for building a tree from sorted entries.
func (t *Tree) Append(r mem.Ref) {
	var p path
	if t.root().top == 0 {
		t.root().top = t.newLeaf(1)
	}
	t.descend(&p, t.Len())
	t.insert(&p, r, t.key(r))
}

// insert adds entry e, whose ordered score is key, at the position that p leads to.
func (t *Tree) insert(p *path, e mem.Ref, key uint64) {
	t.beforeChange(p.leaf, e)
	rt := t.root()
	rt.count++
	for d := range p.depth {
		s := p.steps[d]
		t.inner(s.node).counts[s.at]++
	}
	h := t.leaf(p.leaf)
	if h.count == leafMax {
		t.splitLeaf(p, e, key)
		return
	}
	if h.count == h.cap {
		t.moved(p, t.resize(p.leaf, int(h.cap)+leafStep))
	}
	t.put(p.leaf, p.at, e, key)
	if p.at == 0 {
		t.newFirst(p, e, key)
	}
}

// moved updates p, and the reference in the leaf's parent, after p's leaf has moved to a new address.
func (t *Tree) moved(p *path, to mem.Ref) {
	p.leaf = to
	if p.depth == 0 {
		t.root().top = to
		return
	}
	s := p.steps[p.depth-1]
	t.inner(s.node).kids[s.at] = pack(to)
}

// newFirst updates the separator in the inner nodes after e has become the first entry of p's leaf.
func (t *Tree) newFirst(p *path, e mem.Ref, key uint64) { t.newFirstAbove(p, p.depth, e, key) }

func (t *Tree) newFirstAbove(p *path, depth int, e mem.Ref, key uint64) {
	for d := depth - 1; d >= 0; d-- {
		if s := p.steps[d]; s.at > 0 {
			n := t.inner(s.node)
			n.keys[s.at], n.firsts[s.at] = key, pack(e)
			return
		}
	}
}

// put inserts e at index at of leaf r, which must have free capacity.
func (t *Tree) put(r mem.Ref, at int, e mem.Ref, key uint64) {
	t.widen(r, key)
	h := t.leaf(r)
	n := int(h.count)
	refs, f := t.refs(r), t.features(r)
	copy(refs[(at+1)*refBytes:(n+1)*refBytes], refs[at*refBytes:n*refBytes])
	copy(f[at+1:n+1], f[at:n])
	p := pack(e)
	copy(refs[at*refBytes:], p[:])
	f[at] = uint32(key >> h.shift)
	h.count++
}

// widen shortens the prefix that the scores of leaf r have in common, if necessary, so that key has it too.
func (t *Tree) widen(r mem.Ref, key uint64) {
	h := t.leaf(r)
	if h.count == 0 {
		h.prefix, h.shift = key, 0
		return
	}
	width := bits.Len64(h.prefix ^ key)
	if width <= int(h.shift)+32 {
		return
	}
	t.shift(r, uint8(width-32))
}

// shift raises to the value to the number of low bits that leaf r drops from its features (32-bit excerpts of its
// scores). Each feature loses low bits, and gains high bits from the scores' common prefix.
func (t *Tree) shift(r mem.Ref, to uint8) {
	h := t.leaf(r)
	high := h.prefix >> h.shift >> 32 << 32
	f := t.features(r)
	for i := range int(h.count) {
		f[i] = uint32((high | uint64(f[i])) << h.shift >> to)
	}
	h.shift = to
}

// refine recomputes leaf r's features (32-bit excerpts of its scores) and their common prefix, to regain precision
// after the leaf's score range has narrowed.
func (t *Tree) refine(r mem.Ref) {
	h := t.leaf(r)
	n := int(h.count)
	if n == 0 {
		return
	}
	first, last := t.key(t.at(r, 0)), t.key(t.at(r, n-1))
	shift := uint8(max(0, bits.Len64(first^last)-32))
	h.prefix = first
	if shift == h.shift {
		return
	}
	h.shift = shift
	f := t.features(r)
	for i := range n {
		f[i] = uint32(t.key(t.at(r, i)) >> shift)
	}
}

// splitLeaf splits p's full leaf and inserts e. For an insert at either end of the tree, the old entries stay together
// in a full leaf.
func (t *Tree) splitLeaf(p *path, e mem.Ref, key uint64) {
	mid := leafMax / 2
	switch {
	case p.at == leafMax && p.atEnd(t, 1):
		mid = leafMax
	case p.at == 0 && p.atEnd(t, -1):
		mid = 0
	}
	left := p.leaf
	right := t.newLeaf(max(leafMax-mid, 1) + 1)
	t.copyEntries(right, 0, left, mid, leafMax-mid)
	h, rh := t.leaf(left), t.leaf(right)
	rh.count = uint8(leafMax - mid)
	rh.shift = h.shift
	rh.prefix = h.prefix
	rh.marks = h.marks
	h.count = uint8(mid)
	if mid < leafMax {
		left = t.resize(left, mid+1)
		t.refine(left)
		t.refine(right)
	}
	t.moved(p, left)
	if goesRight := p.at > mid || mid == leafMax; goesRight {
		t.put(right, p.at-mid, e, key)
	} else {
		t.put(left, p.at, e, key)
		if p.at == 0 {
			t.newFirst(p, e, key)
		}
	}
	t.clearPassedMarks(left)
	t.clearPassedMarks(right)
	first := t.at(right, 0)
	t.insertChild(p, p.depth-1, right, int(t.leaf(right).count), first, t.key(first))
}

// atEnd reports whether p leads to the last leaf (by is 1) or to the first (by is −1).
func (p *path) atEnd(t *Tree, by int) bool {
	for d := range p.depth {
		s := p.steps[d]
		if by < 0 && s.at != 0 || by > 0 && s.at != int(t.inner(s.node).count)-1 {
			return false
		}
	}
	return true
}

// insertChild adds kid to the node at depth d of path p, splitting the node if it is full. kid holds count entries that
// were split off the child through which p descends, and goes right after that child.
func (t *Tree) insertChild(p *path, d int, kid mem.Ref, count int, first mem.Ref, key uint64) {
	if d < 0 {
		t.raise(kid, count, first, key)
		return
	}
	s := p.steps[d]
	n, at := t.inner(s.node), s.at+1
	n.counts[s.at] -= uint32(count)
	if n.count < innerMax {
		n.insert(at, kid, count, first, key)
		return
	}
	mid := innerMax / 2
	if at == innerMax && p.atEnd(t, 1) {
		mid = innerMax - 1
	}
	rr := t.newInner()
	n = t.inner(s.node)
	x := t.inner(rr)
	x.take(n, mid)
	if at > mid {
		x.insert(at-mid, kid, count, first, key)
	} else {
		n.insert(at, kid, count, first, key)
	}
	t.insertChild(p, d-1, rr, x.total(), x.firsts[0].ref(), x.keys[0])
}

// raise adds a level to the tree: a new top node, whose children are the old top and kid.
func (t *Tree) raise(kid mem.Ref, count int, first mem.Ref, key uint64) {
	r := t.newInner()
	rt, n := t.root(), t.inner(r)
	n.count = 1
	n.kids[0], n.counts[0] = pack(rt.top), uint32(int(rt.count)-count)
	n.insert(1, kid, count, first, key)
	rt.top = r
	rt.depth++
}

func (n *inner) insert(at int, kid mem.Ref, count int, first mem.Ref, key uint64) {
	c := int(n.count)
	copy(n.keys[at+1:c+1], n.keys[at:c])
	copy(n.counts[at+1:c+1], n.counts[at:c])
	copy(n.kids[at+1:c+1], n.kids[at:c])
	copy(n.firsts[at+1:c+1], n.firsts[at:c])
	n.keys[at] = key
	n.counts[at] = uint32(count)
	n.kids[at] = pack(kid)
	n.firsts[at] = pack(first)
	n.count++
}

// take moves the children of from, starting at index mid, to the end of n.
func (n *inner) take(from *inner, mid int) {
	c := int(n.count)
	copy(n.keys[c:], from.keys[mid:from.count])
	copy(n.counts[c:], from.counts[mid:from.count])
	copy(n.kids[c:], from.kids[mid:from.count])
	copy(n.firsts[c:], from.firsts[mid:from.count])
	n.count += from.count - uint64(mid)
	from.count = uint64(mid)
}

func (n *inner) remove(at int) {
	c := int(n.count)
	copy(n.keys[at:c-1], n.keys[at+1:c])
	copy(n.counts[at:c-1], n.counts[at+1:c])
	copy(n.kids[at:c-1], n.kids[at+1:c])
	copy(n.firsts[at:c-1], n.firsts[at+1:c])
	n.count--
}

func (n *inner) total() (sum int) {
	for _, c := range n.counts[:n.count] {
		sum += int(c)
	}
	return sum
}
