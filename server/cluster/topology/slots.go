package topology

import (
	"iter"
	"math/bits"

	"valkey/internal/slot"
)

// Slots is a set of hash slots, laid out as on the cluster bus: slot n is bit n%8 of byte n/8.
type Slots [slot.Count / 8]byte

// Has reports whether slot n is in the set.
func (s *Slots) Has(n int) bool { return s[n/8]&(1<<(n%8)) != 0 }

// Add puts slot n into the set.
func (s *Slots) Add(n int) { s[n/8] |= 1 << (n % 8) }

// Remove takes slot n out of the set.
func (s *Slots) Remove(n int) { s[n/8] &^= 1 << (n % 8) }

// Empty reports whether the set has no slot.
func (s *Slots) Empty() bool { return *s == Slots{} }

// Len is the number of slots in the set.
func (s *Slots) Len() (n int) {
	for _, b := range s {
		n += bits.OnesCount8(b)
	}
	return n
}

// All yields the slots in ascending order. The loop may remove the slot that it is given.
func (s *Slots) All() iter.Seq[int] {
	return func(yield func(int) bool) {
		for i := range s {
			for b := s[i]; b != 0; b &= b - 1 {
				if !yield(i*8 + bits.TrailingZeros8(b)) {
					return
				}
			}
		}
	}
}

// Range is the slots from First to Last, both included.
type Range struct{ First, Last int }

// Ranges returns the set as the fewest ranges, in ascending order.
func (s *Slots) Ranges() (ranges []Range) {
	for n := range s.All() {
		if last := len(ranges) - 1; last >= 0 && ranges[last].Last == n-1 {
			ranges[last].Last = n
		} else {
			ranges = append(ranges, Range{n, n})
		}
	}
	return ranges
}
