package slot

import (
	"encoding/binary"
	"iter"
	"math/bits"
	"strconv"
	"strings"
)

// Set is a set of hash slots, laid out as on the cluster bus: slot n is bit n%8 of byte n/8.
type Set [Count / 8]byte

// Has reports whether slot n is in the set.
func (s *Set) Has(n int) bool { return s[n/8]&(1<<(n%8)) != 0 }

// Add puts slot n into the set.
func (s *Set) Add(n int) { s[n/8] |= 1 << (n % 8) }

// Remove takes slot n out of the set.
func (s *Set) Remove(n int) { s[n/8] &^= 1 << (n % 8) }

// Empty reports whether the set has no slot.
func (s *Set) Empty() bool { return *s == Set{} }

// Len is the number of slots in the set.
func (s *Set) Len() (n int) {
	for _, b := range s {
		n += bits.OnesCount8(b)
	}
	return n
}

// All yields the slots in ascending order. The loop may remove the slot that it is given.
func (s *Set) All() iter.Seq[int] {
	return func(yield func(int) bool) {
		for i := 0; i < len(s); i += 8 {
			for word := binary.LittleEndian.Uint64(s[i:]); word != 0; word &= word - 1 {
				if !yield(i*8 + bits.TrailingZeros64(word)) {
					return
				}
			}
		}
	}
}

// Range is the slots from First to Last, both included.
type Range struct{ First, Last int }

// Ranges returns the set as the fewest ranges, in ascending order.
func (s *Set) Ranges() (ranges []Range) {
	var carry uint64 // the previous word's last bit
	for i := 0; i < len(s); i += 8 {
		word := binary.LittleEndian.Uint64(s[i:])
		// edges marks each slot whose bit differs from the previous slot's.
		for edges := word ^ (word<<1 | carry); edges != 0; edges &= edges - 1 {
			if n := i*8 + bits.TrailingZeros64(edges); s.Has(n) {
				ranges = append(ranges, Range{n, Count - 1})
			} else {
				ranges[len(ranges)-1].Last = n - 1
			}
		}
		carry = word >> 63
	}
	return ranges
}

// SetOf returns the set of the slots in some ranges.
func SetOf(ranges ...Range) *Set {
	s := new(Set)
	for _, r := range ranges {
		for n := r.First; n <= r.Last; n++ {
			s.Add(n)
		}
	}
	return s
}

// Join adds the slots of another set.
func (s *Set) Join(other *Set) {
	for i, b := range other {
		s[i] |= b
	}
}

// Meets reports whether two sets have a slot in common.
func (s *Set) Meets(other *Set) bool {
	for i, b := range other {
		if s[i]&b != 0 {
			return true
		}
	}
	return false
}

// RangesText writes ranges as "0-99 120-120".
func RangesText(ranges []Range) string {
	var b []byte
	for i, r := range ranges {
		if i > 0 {
			b = append(b, ' ')
		}
		b = append(strconv.AppendInt(b, int64(r.First), 10), '-')
		b = strconv.AppendInt(b, int64(r.Last), 10)
	}
	return string(b)
}

// ParseRanges returns the slots of a text that RangesText has written. The set is empty if the text is malformed.
func ParseRanges(text string) (s *Set, valid bool) {
	var ranges []Range
	for word := range strings.FieldsSeq(text) {
		firstText, lastText, _ := strings.Cut(word, "-")
		first, firstErr := strconv.ParseUint(firstText, 10, 16)
		last, lastErr := strconv.ParseUint(lastText, 10, 16)
		if firstErr != nil || lastErr != nil || first > last || last >= Count || len(ranges) == Count {
			return new(Set), false
		}
		ranges = append(ranges, Range{First: int(first), Last: int(last)})
	}
	return SetOf(ranges...), true
}

// Every returns the set of all slots.
func Every() *Set { return SetOf(Range{Last: Count - 1}) }

// Without returns the slots of s that other lacks.
func (s *Set) Without(other *Set) *Set {
	rest := *s
	for i := range rest {
		rest[i] &^= other[i]
	}
	return &rest
}

// Key returns a key that begins with prefix and hashes to a slot of s, which must not be empty.
func (s *Set) Key(prefix string) string {
	key := prefix
	for i := 0; !s.Has(Of([]byte(key))); i++ {
		key = prefix + strconv.Itoa(i)
	}
	return key
}
