// Package lists is the type list: a store.Kind, and the functions that read and change its values.
//
// To clients a list has one of two encodings, with Valkey's limits to the byte, as OBJECT ENCODING, DUMP and replicas
// show them: `listpack`, one run of packed elements whatever their size, and `quicklist`, nodes of such runs that are
// cut as package spine says. In memory, a short run lies in the body of the value; everything else is a spine, whose
// root the body names.
//
//	body of a short list   count 16 bits │ run
//	body of a long one     ffff │ root 40 bits │ 0 │ fill 16 │ depth 16
//
// Fill and depth are list-max-listpack-size and list-compress-depth of the moment at which the list became a quicklist:
// it keeps them. A reader starts with this file; change.go has what commands do, kind.go what the store asks of a type.
package lists

import (
	"encoding/binary"
	"math"

	"valkey/store"
	"valkey/store/mem"
	"valkey/store/packed"
	"valkey/store/spine"
)

const (
	// shortMax is how many bytes of elements lie in the body: up to there a change moves them as cheaply as it finds them.
	shortMax = 500

	countBytes = 2
	longMark   = math.MaxUint16
	longBytes  = 12
	fillAt     = 8
	depthAt    = 10

	// Limits of what a quicklist of Valkey's can keep.
	fillMin, fillMax = -5, 1<<15 - 1
	depthMax         = 1<<16 - 1
)

// List is a list to be read, for as long as nothing changes it.
type List struct {
	long  bool
	spine spine.List // of a long one
	run   []byte     // of a short one
	count int
}

// Of returns the list that a value is.
func Of(v store.Value) List {
	if isLong(v) {
		return List{long: true, spine: spineOf(v)}
	}
	run, count := shortOf(v)
	return List{run: run, count: count}
}

func isLong(v store.Value) bool {
	return len(v.Body) == longBytes && binary.LittleEndian.Uint16(v.Body) == longMark
}

func shortOf(v store.Value) (run []byte, count int) {
	if len(v.Body) == 0 {
		return nil, 0
	}
	return v.Body[countBytes:], int(binary.LittleEndian.Uint16(v.Body))
}

func rootOf(v store.Value) mem.Ref {
	return mem.Ref(binary.LittleEndian.Uint64(v.Body) >> 16 & (1<<mem.RefBits - 1))
}

func spineOf(v store.Value) (l spine.List) {
	l.Bind(v.Arena, rootOf(v)) // in place: the copy of a List that was just written stalls (see store.Value)
	l.Fill = int(int16(binary.LittleEndian.Uint16(v.Body[fillAt:])))
	l.Large, l.Depth = v.Limits.ListLarge, int(binary.LittleEndian.Uint16(v.Body[depthAt:]))
	if c, ok := v.Cuts.(*cuts); ok {
		l.Cuts = &c.Cuts
	}
	return l
}

func setRoot(v store.Value, r mem.Ref) {
	binary.LittleEndian.PutUint64(v.Body, uint64(r)<<16|longMark)
}

// Len returns how many elements there are.
func (l *List) Len() int {
	if l.long {
		return l.spine.Len()
	}
	return l.count
}

// Get returns element i, which there must be.
func (l *List) Get(i int) packed.Element {
	if l.long {
		return l.spine.Get(i)
	}
	e, _ := packed.First(l.run[packed.Skip(l.run, i, l.count):])
	return e
}

// Each visits up to n elements from i on, until emit returns false.
func (l *List) Each(i, n int, emit func(packed.Element) bool) {
	if l.long {
		l.spine.Each(i, n, emit)
	} else if i < l.count {
		packed.Each(l.run[packed.Skip(l.run, i, l.count):], n, emit)
	}
}

// EachBack visits up to n elements from i on towards the head, until emit returns false.
func (l *List) EachBack(i, n int, emit func(packed.Element) bool) {
	if l.long {
		l.spine.EachBack(i, n, emit)
	} else if i >= 0 {
		packed.EachBack(l.run[:packed.Skip(l.run, i+1, l.count)], n, emit)
	}
}

// Search hands the index of each element that equals a text to found, until that returns false. It looks at up to limit
// elements from the head, or from the tail.
func (l *List) Search(text []byte, limit int, back bool, found func(i int) bool) {
	want, last := packed.Wanted(text), l.Len()-1
	fromHead := func(i int) bool {
		if back {
			i = last - i
		}
		return found(i)
	}
	if !l.long {
		want.Search(l.run, limit, back, fromHead)
	} else if last >= 0 {
		l.spine.Search(&want, limit, back, fromHead)
	}
}

// Find finds the first element that equals a text, or the last; -1 if there is none.
func (l *List) Find(text []byte, last bool) int {
	at := -1
	l.Search(text, l.Len(), last, func(i int) bool {
		at = i
		return false
	})
	return at
}
