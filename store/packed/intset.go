package packed

import (
	"encoding/binary"
)

// An intset is a set of numbers: their width (2, 4 or 8 bytes), their count, and the numbers in rising order.
const intsetHead = 8

// Intset is the bytes of one that a walk has accepted or that was made here. An empty slice is an empty set.
type Intset []byte

// WalkIntset follows an intset and emits its numbers. It returns what is wrong, or "".
func WalkIntset(b []byte, each func(Element)) (why string) {
	if len(b) < intsetHead {
		return "an intset without a head"
	}
	width := int(binary.LittleEndian.Uint32(b))
	count := uint64(binary.LittleEndian.Uint32(b[4:]))
	if width != 2 && width != 4 && width != 8 {
		return "an intset of numbers of a width that there is not"
	}
	if uint64(len(b)-intsetHead) != count*uint64(width) {
		return "an intset that tells another number of elements"
	}
	var before int64
	for i := range int(count) {
		now := Intset(b).at(width, i)
		if now <= before && i > 0 {
			return "an intset out of order"
		}
		before = now
		each(Element{Num: now, IsNum: true})
	}
	return ""
}

// Len returns how many numbers there are.
func (s Intset) Len() int {
	if len(s) == 0 {
		return 0
	}
	return int(binary.LittleEndian.Uint32(s[4:]))
}

func (s Intset) width() int { return int(s[0]) }

// widthOf returns the bytes that a number needs.
func widthOf(n int64) int {
	switch {
	case int64(int16(n)) == n:
		return 2
	case int64(int32(n)) == n:
		return 4
	}
	return 8
}

// At returns number i.
func (s Intset) At(i int) int64 { return s.at(s.width(), i) }

func (s Intset) at(width, i int) int64 {
	switch b := s[intsetHead+i*width:]; width {
	case 2:
		return int64(int16(binary.LittleEndian.Uint16(b)))
	case 4:
		return int64(int32(binary.LittleEndian.Uint32(b)))
	default:
		return int64(binary.LittleEndian.Uint64(b))
	}
}

func (s Intset) put(width, i int, n int64) {
	switch b := s[intsetHead+i*width:]; width {
	case 2:
		binary.LittleEndian.PutUint16(b, uint16(n))
	case 4:
		binary.LittleEndian.PutUint32(b, uint32(n))
	default:
		binary.LittleEndian.PutUint64(b, uint64(n))
	}
}

// Find returns where a number is, or where it would have to be.
func (s Intset) Find(n int64) (at int, ok bool) {
	count := s.Len()
	if count == 0 {
		return 0, false
	}
	if last := s.At(count - 1); n > last { // the usual place of a new one
		return count, false
	}
	width := s.width()
	for ; count > 1; count -= count / 2 { // the place is among count numbers from at on
		if half := count / 2; s.at(width, at+half-1) < n {
			at += half
		}
	}
	return at, s.at(width, at) == n
}

// Sift keeps those of some rising numbers that the set has, or with in false those that it lacks.
func (s Intset) Sift(numbers []int64, in bool) []int64 {
	const stepsMax = 4 // beyond which a search costs less
	count := s.Len()
	at := 0
	kept := numbers[:0]
	for _, n := range numbers {
		for steps := 0; at < count && s.At(at) < n; steps++ {
			at++
			if steps == stepsMax {
				at, _ = s.Find(n)
			}
		}
		if found := at < count && s.At(at) == n; found == in {
			kept = append(kept, n)
		}
	}
	return kept
}

// IntsetSize returns the bytes of a set of rising numbers.
func IntsetSize(numbers []int64) int {
	if len(numbers) == 0 {
		return 0
	}
	return intsetHead + len(numbers)*max(widthOf(numbers[0]), widthOf(numbers[len(numbers)-1]))
}

// WriteIntset writes that set to s, which has its size.
func WriteIntset(s Intset, numbers []int64) {
	if len(numbers) == 0 {
		return
	}
	width := (len(s) - intsetHead) / len(numbers)
	binary.LittleEndian.PutUint32(s, uint32(width))
	binary.LittleEndian.PutUint32(s[4:], uint32(len(numbers)))
	for i, n := range numbers {
		s.put(width, i, n)
	}
}

// SizeWith returns the bytes of the set with one more number, which is n.
func (s Intset) SizeWith(n int64) int {
	width := widthOf(n)
	if len(s) > 0 {
		width = max(width, s.width())
	}
	return intsetHead + (s.Len()+1)*width
}

// Insert adds a number that is not there, at the place that Find has told, and returns the set, as append does: in
// the same memory when its capacity is SizeWith.
func (s Intset) Insert(at int, n int64) Intset {
	count := s.Len()
	width := widthOf(n)
	was := 0
	if len(s) > 0 {
		was = s.width()
		width = max(width, was)
	}
	size := intsetHead + (count+1)*width
	grown := s
	if cap(s) < size {
		grown = append(make(Intset, 0, size), s...)
	}
	grown = grown[:size]
	for i := count; width != was && i > 0; i-- { // from the end, so that no number is overwritten before it is read
		grown.put(width, i-1, grown.at(was, i-1))
	}
	from := intsetHead + at*width
	copy(grown[from+width:], grown[from:intsetHead+count*width])
	grown.put(width, at, n)
	binary.LittleEndian.PutUint32(grown, uint32(width))
	binary.LittleEndian.PutUint32(grown[4:], uint32(count+1))
	return grown
}

// Delete removes number i and returns the set, in the same memory. The width stays, as Valkey's does.
func (s Intset) Delete(i int) Intset {
	width, count := s.width(), s.Len()
	from := intsetHead + i*width
	copy(s[from:], s[from+width:])
	binary.LittleEndian.PutUint32(s[4:], uint32(count-1))
	return s[:len(s)-width]
}
