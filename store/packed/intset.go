package packed

import (
	"encoding/binary"
	"math/bits"
	"slices"
)

// An intset is a sorted set of integers: a head with their width and count, then the numbers in ascending order. In a
// file the width is 2, 4 or 8 bytes. In memory it is any from 2 to 8, and is rounded up for a file.
const intsetHead = 8

// Intset is an intset that has been validated, or was built by this package. An empty slice is an empty set.
type Intset []byte

// WalkIntset validates an intset from a file and emits its numbers. It returns what is wrong, or "".
func WalkIntset(b []byte, each func(Element)) (why string) {
	if why := CheckIntset(b); why != "" {
		return why
	}
	for i := range Intset(b).Len() {
		each(Element{Num: Intset(b).At(i), IsNum: true})
	}
	return ""
}

// CheckIntset returns what is wrong with an intset of a file, or "".
func CheckIntset(b []byte) (why string) {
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

// widthOf returns the bytes that a number needs, with its sign.
func widthOf(n int64) int { return max(bits.Len64(uint64(n^n>>63))/8+1, 2) }

// fileWidth rounds a width up to one that files allow: 2, 4 or 8.
func fileWidth(width int) int { return 1 << bits.Len(uint(width-1)) }

// At returns number i.
func (s Intset) At(i int) int64 { return s.at(s.width(), i) }

// word returns the eight bytes that end with the last byte of number i. They always exist, since the set's header
// precedes the first number.
func (s Intset) word(width, i int) []byte { return s[(i+1)*width:][:8] }

// spareBits returns how many low bits of the eight bytes that [Intset.word] returns belong to the preceding data, not
// to the number.
func spareBits(width int) int { return (64 - 8*width) & 63 }

func (s Intset) at(width, i int) int64 {
	return int64(binary.LittleEndian.Uint64(s.word(width, i))) >> spareBits(width)
}

func (s Intset) put(width, i int, n int64) {
	word, spare := s.word(width, i), spareBits(width)
	binary.LittleEndian.PutUint64(word, binary.LittleEndian.Uint64(word)&(1<<spare-1)|uint64(n)<<spare)
}

// putLast is a faster put that clobbers the bytes before number i. That is safe when a set is written back to front.
func (s Intset) putLast(width, i int, n int64) {
	binary.LittleEndian.PutUint64(s.word(width, i), uint64(n)<<spareBits(width))
}

func (s Intset) putHead(width, count int) {
	binary.LittleEndian.PutUint32(s, uint32(width))
	binary.LittleEndian.PutUint32(s[4:], uint32(count))
}

// ForFile returns the set in a width that files allow. If that needs a conversion, the result is written to *room,
// which grows as needed.
func (s Intset) ForFile(room *[]byte) Intset {
	if len(s) == 0 || s.width() == fileWidth(s.width()) {
		return s
	}
	size := intsetHead + s.Len()*fileWidth(s.width())
	*room = slices.Grow((*room)[:0], size)[:size]
	s.CopyTo(*room)
	return *room
}

// NarrowSize returns the fewest bytes in which a non-empty set from a file can be held in memory. The numbers stay
// wider than half of their width in the file, so that saving rounds them back up to that width.
func (s Intset) NarrowSize() int {
	count := s.Len()
	return intsetHead + count*max(widthOf(s.At(0)), widthOf(s.At(count-1)), s.width()/2+1)
}

// CopyTo copies a non-empty set into the destination. It converts the numbers to the width at which they fill the
// destination exactly.
func (s Intset) CopyTo(to Intset) {
	if len(to) == len(s) {
		copy(to, s)
		return
	}
	count, was := s.Len(), s.width()
	width := (len(to) - intsetHead) / count
	down, up := spareBits(was), spareBits(width)
	for from, at := count*was, count*width; from > 0; from, at = from-was, at-width { // The loop body is putLast, inlined.
		n := int64(binary.LittleEndian.Uint64(s[from:from+8:from+8])) >> down
		binary.LittleEndian.PutUint64(to[at:at+8:at+8], uint64(n)<<up)
	}
	to.putHead(width, count)
}

// Find returns the index of n and true, or the index at which to insert n and false.
func (s Intset) Find(n int64) (at int, ok bool) {
	count := s.Len()
	if count == 0 {
		return 0, false
	}
	if last := s.At(count - 1); n > last { // New numbers are usually the largest.
		return count, false
	}
	width := s.width()
	for ; count > 1; count -= count / 2 { // The result is among the count indexes from at on.
		if half := count / 2; s.at(width, at+half-1) < n {
			at += half
		}
	}
	return at, s.at(width, at) == n
}

// Sift filters the ascending numbers in place. It keeps those that are in s or, when in is false, those that are not.
func (s Intset) Sift(numbers []int64, in bool) []int64 {
	const stepsMax = 4 // linear steps after which a binary search is cheaper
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

// IntsetSize returns the size in bytes of an intset of the given numbers, which must be ascending.
func IntsetSize(numbers []int64) int {
	if len(numbers) == 0 {
		return 0
	}
	return intsetHead + len(numbers)*max(widthOf(numbers[0]), widthOf(numbers[len(numbers)-1]))
}

// WriteIntset writes an intset of the ascending numbers to s, whose length must be IntsetSize(numbers).
func WriteIntset(s Intset, numbers []int64) {
	if len(numbers) == 0 {
		return
	}
	width := (len(s) - intsetHead) / len(numbers)
	for i, n := range slices.Backward(numbers) {
		s.putLast(width, i, n)
	}
	s.putHead(width, len(numbers))
}

// SizeWith returns the size in bytes that the set will have once n is added.
func (s Intset) SizeWith(n int64) int {
	width := widthOf(n)
	if len(s) > 0 {
		width = max(width, s.width())
	}
	return intsetHead + (s.Len()+1)*width
}

// Insert adds n, which must be missing, at the index that Find returned. Like append, it returns the grown set, which
// uses the same memory if cap(s) is at least SizeWith(n).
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
	for i := count; width != was && i > 0; i-- { // Widen from the end, so that no number is overwritten before it is read.
		grown.put(width, i-1, grown.at(was, i-1))
	}
	from := intsetHead + at*width
	copy(grown[from+width:], grown[from:intsetHead+count*width])
	grown.put(width, at, n)
	grown.putHead(width, count+1)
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
