package hotkeys

import (
	"container/heap"
	"slices"
)

// nameBytesMax is how much of a key's name is kept. Longer names are told apart by their hashes, and reported
// truncated.
const nameBytesMax = 4096

// Access is one use of a key.
type Access struct {
	Name []byte
	// Hash is the store's hash of the whole name.
	Hash uint64
	DB   int
}

// identity identifies a key by its hash and database. Among the thousand or so tracked keys, collisions are negligible.
type identity struct {
	hash uint64
	db   int
}

// counter counts the accesses to one key. Their true number lies between count-inherited and count.
type counter struct {
	identity
	name  []byte
	count uint64
	// inherited is the part of count that was accumulated by the keys which used this counter before the current one.
	inherited uint64
	// place is the counter's index in the heap.
	place int
}

// summary implements the Space-Saving algorithm (Metwally, Agrawal and El Abbadi, 2005): a key without a counter takes
// over the lowest counter. With n accesses and k counters, every key with more than n/k accesses has a counter.
type summary struct {
	byKey    map[identity]*counter
	counters counters
	accesses uint64
}

func newSummary() summary { return summary{byKey: make(map[identity]*counter)} }

// add counts an access, using at most countersMax counters.
func (s *summary) add(a Access, countersMax int) {
	s.accesses++
	id := identity{a.Hash, a.DB}
	c := s.byKey[id]
	if c == nil {
		if len(s.counters) < countersMax {
			heap.Push(&s.counters, new(counter))
		} else {
			delete(s.byKey, s.counters[0].identity)
		}
		c = s.counters[0] // A new counter is the only one at zero, and so is at the top of the heap.
		c.identity, c.inherited = id, c.count
		c.name = append(c.name[:0], a.Name[:min(len(a.Name), nameBytesMax)]...)
		s.byKey[id] = c
	}
	c.count++
	heap.Fix(&s.counters, c.place)
}

// drop removes the counters of the keys for which gone returns true.
func (s *summary) drop(gone func(identity) bool) {
	for _, c := range slices.Clone(s.counters) {
		if gone(c.identity) {
			heap.Remove(&s.counters, c.place)
			delete(s.byKey, c.identity)
		}
	}
}

// counters is a heap with the lowest count first.
type counters []*counter

func (h *counters) Len() int { return len(*h) }

func (h *counters) Less(i, j int) bool { return (*h)[i].count < (*h)[j].count }

func (h *counters) Swap(i, j int) {
	list := *h
	list[i], list[j] = list[j], list[i]
	list[i].place, list[j].place = i, j
}

func (h *counters) Push(x any) {
	c := x.(*counter)
	c.place, *h = len(*h), append(*h, c)
}

func (h *counters) Pop() any {
	last := len(*h) - 1
	c := (*h)[last]
	*h = slices.Delete(*h, last, last+1)
	return c
}
