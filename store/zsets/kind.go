package zsets

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"

	"valkey/internal/double"
	"valkey/store"
	"valkey/store/index"
	"valkey/store/mem"
	"valkey/store/tree"
)

// Kind is the store.Kind of sorted sets.
type Kind struct{}

// Errors that Add returns for an invalid element.
var (
	errTwice = errors.New("a sorted set has a member twice")
	errNaN   = errors.New("a sorted set has a NAN score")
)

// Type is store.ZSet.
func (Kind) Type() store.Type { return store.ZSet }

// DropsEmpty returns true: a sorted set is deleted when it becomes empty.
func (Kind) DropsEmpty() bool { return true }

// Len counts the members.
func (Kind) Len(v store.Value) int { return Set{v}.Len() }

// Outside returns the arena bytes that a big set uses outside its body. It is 0 for a small set.
func (Kind) Outside(v store.Value) int {
	s := Set{v}
	if !s.big() {
		return 0
	}
	members, order := s.members(nil), s.order()
	return mem.Cap(rootBytes) + members.Bytes() + order.Bytes() + int(s.root().entries)
}

// Fetch prefetches a big set's bucket for hash or, if found is set, the entries in that bucket that may match.
func (Kind) Fetch(v store.Value, hash uint64, found bool) {
	s := Set{v}
	if !s.big() {
		return
	}
	members := index.At(s.Arena, nil, &s.root().members)
	if found {
		members.PrefetchEntry(hash)
	} else {
		members.PrefetchBucket(hash)
	}
}

// Free incrementally frees a big set's hash table, and then its tree with the entries.
func (Kind) Free(v store.Value, n int) (more bool) {
	s := Set{v}
	if !s.big() {
		return false
	}
	members, order := s.members(nil), s.order()
	if members.Drain(n, nil) {
		return true
	}
	if order.Drain(n, func(r mem.Ref) { s.root().entries -= uint64(tree.FreeEntry(s.Arena, r)) }) {
		return true
	}
	s.Arena.Free(mem.Ref(binary.LittleEndian.Uint64(v.Body)), rootBytes)
	return false
}

// Copy duplicates a big set's memory, adding the members in sorted order.
func (Kind) Copy(v store.Value) {
	s := Set{v}
	if !s.big() {
		return
	}
	var c Cursor
	c.Seek(s, 0, false)
	n := s.Len()
	binary.LittleEndian.PutUint64(v.Body, uint64(newRoot(s.Arena)))
	s.members(nil).Reserve(n)
	for c.Next() {
		s.append(s.Hash.Sum64(c.Member()), c.Member(), c.Score())
	}
}

// Walk emits the members in ascending order; the cursor is a rank.
func (Kind) Walk(v store.Value, at uint64, n int, each func(store.Element)) uint64 {
	s := Set{v}
	if !s.big() {
		n = math.MaxInt // A small set is emitted whole, since resuming would rescan it from the start.
	}
	var c Cursor
	for c.Seek(s, int(at), false); n > 0 && c.Next(); n-- {
		each(store.Element{Key: c.Member(), Score: c.Score()})
		at++
	}
	if at >= uint64(s.Len()) {
		return 0
	}
	return at
}

// WalkNodes is Walk for copying a value. It tags the members of a large set as being in order, so that Add can append
// them without a search.
func (k Kind) WalkNodes(v store.Value, at uint64, n int, each func(store.Element)) uint64 {
	total := int32(min(Set{v}.Len(), math.MaxInt32))
	if int(total) <= v.Limits.ZSet.Entries {
		return k.Walk(v, at, n, each)
	}
	return k.Walk(v, at, n, func(e store.Element) {
		e.Tag, e.Total = following, total
		each(e)
	})
}

// Add adds a member that is not there yet, or all members of a small set.
func (Kind) Add(ed *store.Edit, e store.Element) error {
	switch {
	case e.Tag == wholeRun:
		return addWhole(ed, e)
	case math.IsNaN(e.Score):
		return errNaN
	}
	s := Set{ed.Value()}
	// Adding to the small encoding would turn -0 into 0. Whether the sorted set ends up small is known only at its last
	// member, so use the big encoding until then, and shrink below.
	mayKeepSign := isNegativeZero(e.Score) && e.Tag != fromPacked
	if !s.big() && (mayKeepSign || int(e.Total) > s.Limits.ZSet.Entries) {
		s = growFor(ed, int(e.Total))
	}
	if e.Tag == following && s.big() {
		Append(ed, e.Key, e.Score)
		return nil
	}
	var p Lookup
	if e.Tag != fromPacked || s.big() { // addPacked has already checked fromPacked members for duplicates.
		p = s.Find(e.Key)
	}
	switch {
	case p.Found:
		return errTwice
	case e.Tag == fromPacked && s.Len() < s.Limits.ZSet.Entries:
		p.keepSign = true
		put(ed, s, &p, e.Key, e.Score)
	default:
		Put(ed, &p, e.Key, e.Score)
	}
	if s.big() && s.Len() == int(e.Total) {
		shrink(ed)
	}
	return nil
}

// fillGroup is how many members have their buckets prefetched together.
const fillGroup = 32

// Fill adds many members to a big set faster than Add would. It implements store.Filler.
func (Kind) Fill(ed *store.Edit, members []store.Element) (done bool, err error) {
	s := Set{ed.Value()}
	// A set that fits the small encoding's entry limit is left to Add, which may convert it back to that encoding.
	if !s.big() || members[0].Tag != 0 || int(members[0].Total) <= s.Limits.ZSet.Entries {
		return false, nil
	}
	var hashes [fillGroup]uint64
	for group := range slices.Chunk(members, fillGroup) {
		for i := range group {
			hashes[i] = s.Hash.Sum64(group[i].Key)
			s.members(nil).PrefetchBucket(hashes[i])
		}
		for i := range group {
			switch m := &group[i]; {
			case math.IsNaN(m.Score):
				return true, errNaN
			case s.lookup(hashes[i], m.Key) != 0:
				return true, errTwice
			default:
				s.insert(hashes[i], m.Key, m.Score)
			}
		}
	}
	return true, nil
}

// addWhole builds a new set from a wholeRun element: in one step if it is within the listpack limit, and otherwise
// member by member.
func addWhole(ed *store.Edit, whole store.Element) error {
	if int(whole.Total) <= ed.Value().Limits.ZSet.Entries {
		body := ed.Resize(store.Listpack, headBytes+len(whole.Value)).Body
		binary.LittleEndian.PutUint32(body, uint32(whole.Total))
		copy(body[headBytes:], whole.Value)
		return nil
	}
	for _, member := range unpack(whole) {
		if err := (Kind{}).Add(ed, member); err != nil {
			return err
		}
	}
	return nil
}

// Digest mixes in each member with its score, regardless of their order.
func (Kind) Digest(v store.Value, d *store.Digest) {
	var c Cursor
	var text [double.TextMax]byte
	for c.Seek(Set{v}, 0, false); c.Next(); {
		var one store.Digest
		one.Mix(c.Member())
		one.Mix(double.Shortest(text[:0], c.Score()))
		d.XorDigest(&one)
	}
}

// Commands emits one ZADD for the batch.
func (Kind) Commands(key []byte, batch []store.Element, emit func(argv ...[]byte)) {
	if batch[0].Tag == wholeRun {
		batch = unpack(batch[0])
	}
	argv := append(make([][]byte, 0, 2+2*len(batch)), []byte("ZADD"), key)
	for _, e := range batch {
		argv = append(argv, double.Append(nil, e.Score), e.Key)
	}
	emit(argv...)
}

// Compact moves a big set's entries, and the tree leaves that refer to them, to reduce fragmentation. The cursor is a
// rank.
func (Kind) Compact(v store.Value, at uint64, n int) (next uint64) {
	s := Set{v}
	if !s.big() {
		return 0
	}
	members, order := s.members(nil), s.order()
	for rank := int(at); n > 0 && rank < order.Len(); n -= rank - int(at) {
		at = uint64(rank)
		rank = order.Compact(rank, func(old mem.Ref) mem.Ref {
			r, moved := s.Arena.Move(old, tree.EntryBytes(s.Arena, old))
			if moved {
				members.Replace(s.hashOf(r), old, r)
			}
			return r
		})
		next = uint64(rank)
	}
	if next >= uint64(order.Len()) {
		return 0
	}
	return next
}

// Check verifies a set of either encoding.
func (Kind) Check(v store.Value) error {
	s := Set{v}
	if s.big() {
		members, order := s.members(s.hashOf), s.order()
		if err := members.Check(); err != nil {
			return err
		}
		if err := order.Check(); err != nil {
			return err
		}
		if members.Len() != order.Len() {
			return fmt.Errorf("zsets: %d members, %d in order", members.Len(), order.Len())
		}
	}
	return s.check()
}

// check walks the members in order, verifying that order and that Find locates each of them.
func (s Set) check() error {
	var c Cursor
	var last tree.Bound
	n, entries := 0, 0
	for c.Seek(s, 0, false); c.Next(); n++ {
		member, score := c.Member(), c.Score()
		if n > 0 && last.Behind(score, member) {
			return fmt.Errorf("zsets: member %d, %q, is not behind the one before", n, member)
		}
		last = tree.EntryBound(score, append([]byte(nil), member...), true)
		if p := s.Find(member); !p.Found || p.Score != score || p.ref != c.entry {
			return fmt.Errorf("zsets: member %d, %q with %v: found %v", n, member, score, p)
		}
		if s.big() {
			entries += mem.Cap(tree.EntryBytes(s.Arena, c.entry))
		}
	}
	if n != s.Len() || s.big() && entries != int(s.root().entries) {
		return fmt.Errorf("zsets: %d members, %d bytes of entries; recorded otherwise: %d members", n, entries, s.Len())
	}
	return nil
}
