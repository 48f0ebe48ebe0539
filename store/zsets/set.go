// Package zsets is the kind of sorted sets.
//
// A small one is a run of packed elements, member and score in turn and in order, behind their number: what a listpack
// of Valkey has between its head and its end. A big one is a root in the arena:
//
//	root ──► members: a hash table of references ──┐
//	     └─► order: a counted tree of references ──┴─► entry: score, member
//
// Members are in the order of scores, and those of equal scores in the order of bytes. Every range is two ranks. A
// reader starts with this file, then change.go.
package zsets

import (
	"encoding/binary"
	"unsafe"

	"valkey/store"
	"valkey/store/index"
	"valkey/store/mem"
	"valkey/store/packed"
	"valkey/store/tree"
)

// headBytes is the number of members in front of a run.
const headBytes = 4

// root is what a big sorted set is, in the arena.
type root struct {
	members index.State
	order   mem.Ref // a tree
	entries uint64  // bytes
}

const (
	rootBytes = int(unsafe.Sizeof(root{}))
	refBytes  = 8 // the body of a big one
)

// Set is a value as a sorted set, for as long as nothing changes it.
type Set struct{ store.Value }

// Of returns the sorted set of an entry, which may be missing.
func Of(e store.Entry) Set {
	if !e.Exists() {
		return Set{store.NoValue}
	}
	return Set{e.Value()}
}

func (s Set) big() bool { return s.Encoding == store.Skiplist }

func (s Set) root() *root {
	return mem.At[root](s.Arena, mem.Ref(binary.LittleEndian.Uint64(s.Body)))
}

// order returns the tree of a big set.
func (s Set) order() tree.Tree {
	t := tree.At(s.Arena, s.root().order)
	if c, ok := s.Cuts.(*cuts); ok {
		t.Cuts = &c.Cuts
	}
	return t
}

// run returns the elements of a small set.
func (s Set) run() []byte { return s.Body[min(headBytes, len(s.Body)):] }

// Len returns the number of members.
func (s Set) Len() int {
	switch {
	case s.big():
		t := s.order()
		return t.Len()
	case len(s.Body) == 0: // just made
		return 0
	}
	return int(binary.LittleEndian.Uint32(s.Body))
}

// Lookup is where a member is, if it is there. It is good until the next change.
type Lookup struct {
	Score float64
	Found bool

	hash uint64  // in a big set
	ref  mem.Ref // of the entry there
	at   int     // where the member begins in a run
	rank int     // in a run

	keepSign bool // a score of -0 goes into a run as it is: old files have it there
}

// Find looks for a member.
func (s Set) Find(member []byte) (p Lookup) {
	if s.big() {
		p.hash = s.Hash.Sum64(member)
		if p.ref = s.lookup(p.hash, member); p.ref != 0 {
			p.Found, p.Score = true, tree.Score(s.Arena, p.ref)
		}
		return p
	}
	run, want := s.run(), packed.Wanted(member)
	if p.at, p.rank, p.Found = want.FindKey(run); p.Found {
		p.Score = firstScore(run[p.at+packed.Size(run[p.at:]):])
	}
	return p
}

// Score returns a member's score: Find for a caller that changes nothing.
func (s Set) Score(member []byte) (score float64, ok bool) {
	if !s.big() {
		p := s.Find(member)
		return p.Score, p.Found
	}
	if r := s.lookup(s.Hash.Sum64(member), member); r != 0 {
		return tree.Score(s.Arena, r), true
	}
	return 0, false
}

// lookup returns the entry of a member of a big set, or zero.
func (s Set) lookup(hash uint64, member []byte) mem.Ref {
	members := index.At(s.Arena, nil, &s.root().members) // a search asks for no hash
	p := members.Probe(hash)
	for r := p.Next(); r != 0; r = p.Next() {
		if string(tree.Member(s.Arena, r)) == string(member) {
			return r
		}
	}
	return 0
}

// Prefetch asks for the memory that Find of a member of a big set touches first.
func (s Set) Prefetch(member []byte) {
	if s.big() {
		members := index.At(s.Arena, nil, &s.root().members)
		members.PrefetchBucket(s.Hash.Sum64(member))
	}
}

// Rank returns how many members are before one, and its score.
func (s Set) Rank(member []byte) (rank int, score float64, ok bool) {
	p := s.Find(member)
	if !p.Found {
		return 0, 0, false
	}
	if s.big() {
		t := s.order()
		return t.Rank(tree.EntryBound(p.Score, member, false)), p.Score, true
	}
	return p.rank, p.Score, true
}
