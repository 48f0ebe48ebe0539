package packed

import (
	"encoding/binary"
	"math/bits"
	"slices"
)

// An intset is a set of numbers: their width, their count, and the numbers in rising order. In a file the width is 2, 4
// or 8 bytes. In memory it is any from 2 to 8, and the file has the next of its three.
const intsetHead = 8

// Intset is the bytes of one that a walk has accepted or that was made here. An empty slice is an empty set.
type Intset []byte

// WalkIntset follows an intset of a file and emits its numbers. It returns what is wrong, or "".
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

// fileWidth returns the width that a file has for numbers of a width.
func fileWidth(width int) int { return 1 << bits.Len(uint(width-1)) }

// At returns number i.
func (s Intset) At(i int) int64 { return s.at(s.width(), i) }

// word returns the eight bytes that end with number i. The head precedes the first number, so they always exist.
func (s Intset) word(width, i int) []byte { return s[(i+1)*width:][:8] }

// spareBits returns how many bits of a word lie before its number.
func spareBits(width int) int { return (64 - 8*width) & 63 }

func (s Intset) at(width, i int) int64 {
	return int64(binary.LittleEndian.Uint64(s.word(width, i))) >> spareBits(width)
}

func (s Intset) put(width, i int, n int64) {
	word, spare := s.word(width, i), spareBits(width)
	binary.LittleEndian.PutUint64(word, binary.LittleEndian.Uint64(word)&(1<<spare-1)|uint64(n)<<spare)
}

// putLast is put that may overwrite all that precedes the number. A set that is written from its end needs no more.
func (s Intset) putLast(width, i int, n int64) {
	binary.LittleEndian.PutUint64(s.word(width, i), uint64(n)<<spareBits(width))
}

func (s Intset) putHead(width, count int) {
	binary.LittleEndian.PutUint32(s, uint32(width))
	binary.LittleEndian.PutUint32(s[4:], uint32(count))
}

// ForFile returns the set as a file has it. If that differs, it is written to room, which grows as needed.
func (s Intset) ForFile(room *[]byte) Intset {
	if len(s) == 0 || s.width() == fileWidth(s.width()) {
		return s
	}
	size := intsetHead + s.Len()*fileWidth(s.width())
	*room = slices.Grow((*room)[:0], size)[:size]
	s.CopyTo(*room)
	return *room
}

// NarrowSize returns the least bytes that a file's set, which has numbers, needs in memory. The width stays above the
// next smaller one of files, so that the set is saved as it was loaded.
func (s Intset) NarrowSize() int {
	count := s.Len()
	return intsetHead + count*max(widthOf(s.At(0)), widthOf(s.At(count-1)), s.width()/2+1)
}

// CopyTo writes a set that has numbers to other memory, in the width that fills it.
func (s Intset) CopyTo(to Intset) {
	if len(to) == len(s) {
		copy(to, s)
		return
	}
	count, was := s.Len(), s.width()
	width := (len(to) - intsetHead) / count
	down, up := spareBits(was), spareBits(width)
	for from, at := count*was, count*width; from > 0; from, at = from-was, at-width { // This is putLast of each.
		n := int64(binary.LittleEndian.Uint64(s[from:from+8:from+8])) >> down
		binary.LittleEndian.PutUint64(to[at:at+8:at+8], uint64(n)<<up)
	}
	to.putHead(width, count)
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
	for i, n := range slices.Backward(numbers) {
		s.putLast(width, i, n)
	}
	s.putHead(width, len(numbers))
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
