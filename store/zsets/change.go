package zsets

import (
	"encoding/binary"

	"valkey/store"
	"valkey/store/index"
	"valkey/store/mem"
	"valkey/store/packed"
	"valkey/store/tree"
)

// Expect prepares a set for the given number of new members, the longest of which has longest bytes. If these exceed
// the listpack limits, a small set becomes big at once. Expect reports whether it did, which invalidates earlier
// Lookups.
func Expect(ed *store.Edit, members, longest int) (grown bool) {
	ed.Batch(members)
	s := Set{ed.Value()}
	if s.big() || members <= s.Limits.ZSet.Entries && longest <= s.Limits.ZSet.Value {
		return false
	}
	growFor(ed, members)
	return true
}

// Append adds a new member that must sort after all existing ones.
func Append(ed *store.Edit, member []byte, score float64) {
	if s := (Set{ed.Value()}); s.big() {
		s.append(s.Hash.Sum64(member), member, score)
		return
	}
	Put(ed, &Lookup{}, member, score)
}

// Put sets a member's score, adding the member if it is new. p must be the result of Find for that member.
func Put(ed *store.Edit, p *Lookup, member []byte, score float64) {
	s := Set{ed.Value()}
	if !p.Found && !s.big() {
		if s.Len() >= s.Limits.ZSet.Entries || len(member) > s.Limits.ZSet.Value ||
			len(s.Body)+len(member) > store.PackedBytesMax {
			s = grow(ed)
			p.hash = s.Hash.Sum64(member)
		}
	}
	put(ed, s, p, member, score)
}

func put(ed *store.Edit, s Set, p *Lookup, member []byte, score float64) {
	switch {
	case !s.big():
		s.write(ed, p, member, score)
	case p.Found:
		s.move(p.ref, score)
	default:
		s.insert(p.hash, member, score)
	}
}

// write inserts a member into a small set's packed bytes at its sorted position, removing its old occurrence if
// p.Found.
func (s Set) write(ed *store.Edit, p *Lookup, member []byte, score float64) {
	var room [scoreBytesMax]byte
	tail := appendScore(room[:0], score)
	if p.keepSign && isNegativeZero(score) {
		tail = packed.Append(room[:0], []byte("-0"))
	}
	bound := tree.EntryBound(score, member, false)
	to := s.offsetOf(&bound)
	old := len(s.run())
	from := p.at
	count := s.Len()
	gone := 0 // bytes of the old member and score
	if p.Found {
		gone = packed.Size(s.run()[from:])
		gone += packed.Size(s.run()[from+gone:])
	} else {
		from, count = old, count+1
	}
	size := packed.SizeOf(member) + len(tail)
	if size > gone {
		s = Set{ed.Resize(store.Listpack, headBytes+old-gone+size)}
	}
	run := s.run()[:max(old, old-gone+size)]
	if to <= from {
		copy(run[from+size:], run[from+gone:old])
		copy(run[to+size:], run[to:from])
	} else {
		copy(run[from:], run[from+gone:to])
		copy(run[to-gone+size:], run[to:old])
		to -= gone
	}
	packed.Append(run[to:to:to+size], member) // This writes in place, since the capacity is exactly the gap.
	copy(run[to+size-len(tail):], tail)
	if size < gone {
		s = Set{ed.Resize(store.Listpack, headBytes+old-gone+size)}
	}
	binary.LittleEndian.PutUint32(s.Body, uint32(count))
}

// grow turns a small set into a big one.
func grow(ed *store.Edit) Set { return growFor(ed, 0) }

// reserveMax caps the capacity reserved in advance, so that a count from a damaged file cannot exhaust memory.
const reserveMax = 1 << 18

// growFor is like grow, and reserves capacity for about the given number of members.
func growFor(ed *store.Edit, members int) Set {
	s := Set{ed.Value()}
	ref := newRoot(s.Arena)
	big := Set{s.Loose(store.Skiplist, binary.LittleEndian.AppendUint64(nil, uint64(ref)))}
	big.members(nil).Reserve(min(members, reserveMax))
	var c Cursor
	for c.Seek(s, 0, false); c.Next(); {
		member := c.Member()
		big.append(s.Hash.Sum64(member), member, c.Score())
	}
	v := ed.Resize(store.Skiplist, refBytes)
	copy(v.Body, big.Body)
	return Set{v}
}

// shrink converts a big set to the small encoding, if the limits allow it. No snapshot may be walking the set.
func shrink(ed *store.Edit) {
	s := Set{ed.Value()}
	if s.Len() > s.Limits.ZSet.Entries {
		return
	}
	body := binary.LittleEndian.AppendUint32(nil, uint32(s.Len()))
	var c Cursor
	for c.Seek(s, 0, false); c.Next(); {
		if len(c.Member()) > s.Limits.ZSet.Value || len(body)+len(c.Member()) > store.PackedBytesMax {
			return
		}
		body = appendScore(packed.Append(body, c.Member()), c.Score())
	}
	for more := true; more; {
		more = Kind{}.Free(s.Value, removeBatch)
	}
	copy(ed.Resize(store.Listpack, len(body)).Body, body)
}

func newRoot(a *mem.Arena) mem.Ref {
	ref := a.Alloc(rootBytes)
	*mem.At[root](a, ref) = root{order: tree.New(a)}
	return ref
}

// members returns the hash table of a big set. hash is s.hashOf, or nil for operations that hash no stored member.
func (s Set) members(hash func(mem.Ref) uint64) index.Index {
	return index.At(s.Arena, hash, &s.root().members)
}

func (s Set) hashOf(r mem.Ref) uint64 { return s.Hash.Sum64(tree.Member(s.Arena, r)) }

func (s Set) insert(hash uint64, member []byte, score float64) {
	r := s.newEntry(hash, member, score)
	t := s.order()
	t.Insert(r)
}

// append is like insert, for a member that sorts after all existing ones.
func (s Set) append(hash uint64, member []byte, score float64) {
	r := s.newEntry(hash, member, score)
	t := s.order()
	t.Append(r)
}

// newEntry makes the entry of a new member and puts it into the hash table.
func (s Set) newEntry(hash uint64, member []byte, score float64) mem.Ref {
	r := tree.NewEntry(s.Arena, score, member)
	s.root().entries += uint64(mem.Cap(tree.EntryBytes(s.Arena, r)))
	members := s.members(s.hashOf)
	members.Insert(hash, r)
	return r
}

// move gives an entry of a big set another score.
func (s Set) move(r mem.Ref, score float64) {
	t := s.order()
	t.Remove(r)
	tree.SetScore(s.Arena, r, score)
	t.Insert(r)
}

// delete removes an entry of a big set.
func (s Set) delete(hash uint64, r mem.Ref) {
	t := s.order()
	t.Remove(r)
	s.forget(hash, r)
}

// forget removes an entry from the hash table and frees it. The entry must already be out of the tree.
func (s Set) forget(hash uint64, r mem.Ref) {
	members := s.members(s.hashOf)
	members.Delete(hash, r)
	s.root().entries -= uint64(tree.FreeEntry(s.Arena, r))
}

// Remove removes the member that Find has located at p.
func Remove(ed *store.Edit, p *Lookup) {
	s := Set{ed.Value()}
	if s.big() {
		s.delete(p.hash, p.ref)
		return
	}
	run := s.run()
	size := packed.Size(run[p.at:])
	size += packed.Size(run[p.at+size:])
	cut(ed, p.at, p.at+size, 1)
}

// cut removes the range [from, to) of a small set's packed bytes, which holds the given number of members.
func cut(ed *store.Edit, from, to, members int) {
	s := Set{ed.Value()}
	n := s.Len() - members
	copy(s.run()[from:], s.run()[to:])
	s = Set{ed.Resize(store.Listpack, len(s.Body)-(to-from))}
	binary.LittleEndian.PutUint32(s.Body, uint32(n))
}

// popBatchMin is the number of members from which it pays to remove them as a range.
const popBatchMin = 8

// Pop removes the n lowest members, or the n highest if high is set, and calls emit for each before removing it. The
// set must have at least n members.
func Pop(ed *store.Edit, n int, high bool, emit func(member []byte, score float64)) {
	s := Set{ed.Value()}
	if s.big() && n < popBatchMin {
		for t := s.order(); n > 0; n-- {
			r, soon := t.Pop(high)
			if soon != 0 {
				s.members(nil).PrefetchBucket(s.hashOf(soon))
			}
			member := tree.Member(s.Arena, r)
			emit(member, tree.Score(s.Arena, r))
			s.forget(s.Hash.Sum64(member), r)
		}
		return
	}
	first, rank := 0, 0
	if high {
		first, rank = s.Len()-n, s.Len()-1
	}
	var c Cursor
	c.Seek(s, rank, high)
	for range n {
		c.Next()
		emit(c.Member(), c.Score())
	}
	RemoveRange(ed, first, first+n)
}

// removeBatch is how many entries are looked up at a time, so that their cache misses overlap.
const removeBatch = 64

// RemoveRange removes the members with ranks in [from, to).
func RemoveRange(ed *store.Edit, from, to int) {
	s := Set{ed.Value()}
	if !s.big() {
		start := packed.Skip(s.run(), 2*from, 2*s.Len())
		cut(ed, start, start+packed.Skip(s.run()[start:], 2*(to-from), 2*(s.Len()-from)), to-from)
		return
	}
	var room [removeBatch]mem.Ref
	var hashes [removeBatch]uint64
	for from < to {
		t := s.order()
		batch := t.RemoveRun(from, room[:min(to-from, removeBatch)])
		for i, r := range batch {
			hashes[i] = s.hashOf(r)
			s.members(nil).PrefetchBucket(hashes[i])
		}
		for i, r := range batch {
			s.forget(hashes[i], r)
		}
		to -= len(batch)
	}
}
