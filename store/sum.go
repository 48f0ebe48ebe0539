package store

import (
	"hash/maphash"

	"valkey/internal/splitmix"
	"valkey/store/packed"
)

// Sum is a quick hash of a value's content, for comparisons within one process. Unlike a [Digest], it can be taken of a
// value in a file, element by element, without building that value.
type Sum struct {
	Seed maphash.Seed
	// Now is the time, in Unix milliseconds, by which elements count as expired.
	Now int64

	// ended is the sum of the sequences that have ended, and open is the hash of the current one.
	ended, open uint64
}

// Summable is a Kind that can take a Sum.
type Summable interface {
	Kind
	// Sum adds an element from Walk or from a Form's Read. Equal values give equal sums, however they are packed.
	Sum(s *Sum, e *Element)
}

// Number appends n to the current sequence.
func (s *Sum) Number(n uint64) {
	state := s.open ^ n
	s.open = splitmix.Next(&state)
}

// Text appends a string to the current sequence.
func (s *Sum) Text(text []byte) { s.Number(maphash.Bytes(s.Seed, text)) }

// Packed is Text for an element that may be packed as a number.
func (s *Sum) Packed(e packed.Element) {
	var digits [packed.IntTextMax]byte
	s.Text(e.Bytes(&digits))
}

// End ends the current sequence. The order within a sequence counts, but not that of the sequences.
func (s *Sum) End() { s.ended, s.open = s.ended+s.open, 0 }

// Take returns the sum, and begins a new one.
func (s *Sum) Take() uint64 {
	sum := s.ended + s.open
	s.ended, s.open = 0, 0
	return sum
}
