package tree

import (
	"bytes"
	"math"

	"valkey/store/mem"
)

// Bound is a position between entries, in the order of score and then member.
type Bound struct {
	key    uint64
	member []byte
	// score is set if entries are compared with key, and text if they are compared with member.
	score, text bool
	// after puts the bound after the entries that compare equal, instead of before them.
	after bool
}

// ScoreBound returns the position before, or after, all entries with the given score.
func ScoreBound(score float64, after bool) Bound {
	return Bound{key: Order(score), score: true, after: after}
}

// MemberBound returns the position before, or after, member in a tree whose scores are all the same.
func MemberBound(member []byte, after bool) Bound {
	return Bound{member: member, text: true, after: after}
}

// End returns the position after all entries.
func End() Bound { return Bound{key: math.MaxUint64, score: true, after: true} }

// EntryBound returns the position before, or after, the entry with the given score and member.
func EntryBound(score float64, member []byte, after bool) Bound {
	return Bound{key: Order(score), member: member, score: true, text: true, after: after}
}

// Behind reports whether the bound lies after an entry with the given score and member.
func (b *Bound) Behind(score float64, member []byte) bool {
	if before, clear := b.BehindScore(score); clear {
		return before
	}
	return b.BehindMember(member)
}

// BehindScore is like [Bound.Behind], but compares only the score. If clear is false, the score does not decide, and
// the caller must use BehindMember.
func (b *Bound) BehindScore(score float64) (before, clear bool) { return b.behindKey(Order(score)) }

// Precedes reports whether b lies before o. Each must be a MemberBound or End.
func (b *Bound) Precedes(o *Bound) bool {
	if !b.text || !o.text {
		return b.text
	}
	c := bytes.Compare(b.member, o.member)
	return c < 0 || c == 0 && !b.after && o.after
}

// behindKey is like [Bound.BehindScore], but takes the score as the sortable integer that [Order] returns.
func (b *Bound) behindKey(key uint64) (before, clear bool) {
	switch {
	case !b.score:
		return false, false
	case key != b.key:
		return key < b.key, true
	}
	return b.after, !b.text
}

// BehindMember is like [Bound.Behind], but compares only the member. It is for an entry whose score does not decide.
func (b *Bound) BehindMember(member []byte) bool {
	c := bytes.Compare(member, b.member)
	return c < 0 || c == 0 && b.after
}

// before reports whether entry r, whose ordered score is key, lies before b.
func (t *Tree) before(r mem.Ref, key uint64, b *Bound) bool {
	if before, clear := b.behindKey(key); clear {
		return before
	}
	return b.BehindMember(Member(t.a, r))
}

// step is one level of a path: an inner node, and the index of the child taken.
type step struct {
	node mem.Ref
	at   int
}

// path is the route from the top node to a position in a leaf.
type path struct {
	steps [depthMax]step
	depth int
	leaf  mem.Ref
	// at is the index within leaf.
	at int
}

// child returns the child of a node that a bound points into.
func (t *Tree) child(n *inner, b *Bound) int {
	lo, hi := 1, int(n.count)
	for lo < hi {
		mid := int(uint(lo+hi) >> 1)
		if t.before(n.firsts[mid].ref(), n.keys[mid], b) {
			lo = mid + 1
		} else {
			hi = mid
		}
	}
	return lo - 1
}

// find sets p to the position of b, and returns how many entries are before it.
func (t *Tree) find(p *path, b *Bound) (rank int) {
	rt := t.root()
	r := rt.top
	p.depth = int(rt.depth)
	for d := range p.depth {
		n := t.inner(r)
		i := t.child(n, b)
		for _, c := range n.counts[:i] {
			rank += int(c)
		}
		p.steps[d] = step{r, i}
		r = n.kids[i].ref()
		t.prefetch(r)
	}
	p.leaf, p.at = r, 0
	if r != 0 {
		p.at = t.place(r, b)
	}
	return rank + p.at
}

func (t *Tree) prefetch(r mem.Ref) {
	const line = 8 // a cache line, in the 8-byte units of a mem.Ref
	for at := range mem.Ref(4) {
		t.a.Prefetch(r + at*line)
	}
}

// place returns how many entries of a leaf are before a bound.
func (t *Tree) place(r mem.Ref, b *Bound) int {
	h := t.leaf(r)
	lo, hi := 0, int(h.count)
	if b.score {
		if top := uint(h.shift) + 32; top < 64 && h.prefix>>top != b.key>>top {
			if h.prefix>>top < b.key>>top {
				return hi
			}
			return 0
		}
		lo, hi = equal(t.features(r)[:hi], uint32(b.key>>h.shift))
	}
	refs := t.refs(r)
	for lo < hi {
		mid := int(uint(lo+hi) >> 1)
		e := ref40(refs[mid*refBytes:]).ref()
		if t.before(e, t.key(e), b) {
			lo = mid + 1
		} else {
			hi = mid
		}
	}
	return lo
}

// equal returns the index range of the elements of f that equal want. f is a leaf's sorted 32-bit excerpts of scores.
func equal(f []uint32, want uint32) (lo, hi int) {
	lo, hi = 0, len(f)
	for lo < hi {
		mid := int(uint(lo+hi) >> 1)
		if f[mid] < want {
			lo = mid + 1
		} else {
			hi = mid
		}
	}
	for hi = lo; hi < len(f) && f[hi] == want; hi++ {
	}
	return lo, hi
}

// Rank returns how many entries are before a bound.
func (t *Tree) Rank(b Bound) int {
	var p path
	return t.find(&p, &b)
}

// Cursor iterates over the entries in either direction. It is valid until the tree next changes.
type Cursor struct {
	t Tree
	p path
}

// ahead is the prefetch distance of a Cursor, in entries.
const ahead = 8

// Seek returns a cursor at the entry with the given rank, or after the last entry if rank is too large.
func (t *Tree) Seek(rank int) Cursor {
	c := Cursor{t: *t}
	t.descend(&c.p, rank)
	return c
}

// SeekBound returns a cursor at the first entry after b.
func (t *Tree) SeekBound(b *Bound) Cursor {
	c := Cursor{t: *t}
	t.find(&c.p, b)
	return c
}

// Ends returns the first and the last entry of a tree that is not empty.
func (t *Tree) Ends() (first, last mem.Ref) {
	first, last = t.root().top, t.root().top
	for range t.root().depth {
		n := t.inner(last)
		first, last = t.inner(first).kids[0].ref(), n.kids[n.count-1].ref()
	}
	return t.at(first, 0), t.at(last, int(t.leaf(last).count)-1)
}

// descend sets p to the entry with the given rank, or to after the last entry if rank is too large.
func (t *Tree) descend(p *path, rank int) {
	rt := t.root()
	r, atEnd := rt.top, rank >= int(rt.count)
	p.depth = int(rt.depth)
	for d := range p.depth {
		n := t.inner(r)
		i := 0
		if atEnd {
			i = int(n.count) - 1 // rank is not reduced, so it stays at or beyond the leaf's count.
		}
		for ; i+1 < int(n.count) && rank >= int(n.counts[i]); i++ {
			rank -= int(n.counts[i])
		}
		p.steps[d] = step{r, i}
		r = n.kids[i].ref()
	}
	p.leaf, p.at = r, 0
	if r != 0 {
		p.at = min(rank, int(t.leaf(r).count))
	}
}

// Next returns the entry at the cursor and advances past it. It returns zero at the end.
func (c *Cursor) Next() mem.Ref {
	if c.p.leaf == 0 {
		return 0
	}
	if c.p.at >= int(c.t.leaf(c.p.leaf).count) {
		if !c.p.sideways(&c.t, 1) {
			return 0
		}
		c.p.at = 0
	}
	if c.p.at%ahead == 0 {
		c.prefetch(c.p.at, c.p.at+2*ahead)
	}
	c.p.at++
	return c.t.at(c.p.leaf, c.p.at-1)
}

// Prev moves the cursor back by one entry and returns that entry. It returns zero at the beginning.
func (c *Cursor) Prev() mem.Ref {
	if c.p.leaf == 0 {
		return 0
	}
	if c.p.at == 0 {
		if !c.p.sideways(&c.t, -1) {
			return 0
		}
		c.p.at = int(c.t.leaf(c.p.leaf).count)
	}
	if c.p.at%ahead == 0 {
		c.prefetch(c.p.at-2*ahead, c.p.at)
	}
	c.p.at--
	return c.t.at(c.p.leaf, c.p.at)
}

// prefetch prefetches the entries from..to-1 of the current leaf, so that their cache misses overlap.
func (c *Cursor) prefetch(from, to int) {
	for i := max(from, 0); i < min(to, int(c.t.leaf(c.p.leaf).count)); i++ {
		c.t.a.Prefetch(c.t.at(c.p.leaf, i))
	}
}

// sideways moves p to the next leaf (by is 1) or the previous one (by is −1), and reports whether there is one.
func (p *path) sideways(t *Tree, by int) bool {
	for d := p.depth - 1; d >= 0; d-- {
		s := &p.steps[d]
		n := t.inner(s.node)
		if next := s.at + by; next < 0 || next >= int(n.count) {
			continue
		}
		s.at += by
		r := n.kids[s.at].ref()
		for d++; d < p.depth; d++ {
			n = t.inner(r)
			p.steps[d] = step{r, 0}
			if by < 0 {
				p.steps[d].at = int(n.count) - 1
			}
			r = n.kids[p.steps[d].at].ref()
		}
		p.leaf = r
		return true
	}
	return false
}
