package packed

import (
	"bytes"
	"encoding/binary"

	"valkey/internal/integer"
)

// A listpack is a header (its size and count), a run of elements, and a terminator. An element is a head, which holds a
// small number or describes the data that follows, then that data, then a back length: the size of head and data again,
// for reading backwards.
const (
	// ListpackHead is the size of a listpack's header, and ListpackExtra that of its header and terminator together.
	ListpackHead  = 6
	ListpackExtra = ListpackHead + 1

	end          = 0xff
	countUnknown = 1<<16 - 1

	text6   = 0x80
	int13   = 0xc0
	text12  = 0xe0
	text32  = 0xf0
	int16At = 0xf1
	int24At = 0xf2
	int32At = 0xf3
	int64At = 0xf4
)

// WalkListpack validates a listpack and emits its elements. It returns what is wrong, or "".
func WalkListpack(b []byte, each func(Element)) (why string) {
	_, why = walkListpack(b, each)
	return why
}

// CheckListpack is WalkListpack that only counts the elements.
func CheckListpack(b []byte) (count int, why string) { return walkListpack(b, nil) }

func walkListpack(b []byte, each func(Element)) (n int, why string) {
	if len(b) < ListpackExtra || uint64(binary.LittleEndian.Uint32(b)) != uint64(len(b)) {
		return 0, "a listpack that tells another length"
	}
	at := ListpackHead
	if each == nil {
		at, n = skipShort(b, at)
	}
	for ; b[at] != end; n++ {
		size := int(sizes[b[at]])
		// Only a valid short element can skip the full check.
		if size == 0 || at+size >= len(b) || int(b[at+size-1]) != size-1 {
			if size, why = checkElement(b[at:]); why != "" {
				return n, why
			}
		}
		if each != nil {
			e, _ := First(b[at:])
			each(e)
		}
		at += size
	}
	if at != len(b)-1 {
		return n, "a listpack ends before its end"
	}
	if told := int(binary.LittleEndian.Uint16(b[4:])); told != countUnknown && told != n {
		return n, "a listpack tells another number of elements"
	}
	return n, ""
}

// skipShort skips and counts the valid short elements from b[at] on. While consecutive elements have the same first
// byte, the processor can find the next one without waiting for a table lookup.
func skipShort(b []byte, at int) (next, n int) {
	for {
		first, from := b[at], at
		size := int(sizes[first])
		for size > 0 && at+size < len(b) && b[at] == first && int(b[at+size-1]) == size-1 {
			at, n = at+size, n+1
		}
		if at == from {
			return at, n
		}
	}
}

// checkElement validates the element at the start of p, the remainder of a listpack. It returns the element's size, or
// what is wrong with it.
func checkElement(p []byte) (size int, why string) {
	head, rest := measure(p)
	whole := uint64(head) + rest
	if head == 0 || whole >= uint64(len(p)) {
		return 0, "an element of a listpack reaches beyond its end"
	}
	back := toldBack(p[whole:len(p)-1], whole)
	if back == 0 {
		return 0, "an element of a listpack tells two lengths"
	}
	return int(whole) + back, ""
}

// Run returns the elements of a validated listpack, normally as a subslice of it. If a back length is in the unpadded
// form (see backLen), it returns a corrected copy, because all other functions rely on the padded form.
func Run(listpack []byte) []byte {
	run := listpack[ListpackHead : len(listpack)-1]
	if len(run) < firstPadded {
		return run
	}
	var fixed []byte
	copied := 0
	for at := 0; at < len(run); {
		head, size := measure(run[at:])
		whole := uint64(head) + size
		at += int(whole)
		back := toldBack(run[at:], whole)
		if back != backLen(whole) {
			fixed = appendBack(append(fixed, run[copied:at]...), whole, backLen(whole))
			copied = at + back
		}
		at += back
	}
	if fixed == nil {
		return run
	}
	return append(fixed, run[copied:]...)
}

// AppendListpack wraps run, which has count elements, in a header and a terminator, and appends that listpack to dst.
func AppendListpack(dst, run []byte, count int) []byte {
	dst = binary.LittleEndian.AppendUint32(dst, uint32(len(run)+ListpackExtra))
	dst = binary.LittleEndian.AppendUint16(dst, uint16(min(count, countUnknown)))
	dst = append(dst, run...)
	return append(dst, end)
}

// First returns the first element of a run that is not empty, and the bytes that it takes.
func First(run []byte) (e Element, size int) {
	switch c := run[0]; { // The most common encodings come first.
	case c < text6:
		return Element{Num: int64(c), IsNum: true}, 2
	case c < int13:
		n := int(c&0x3f) + 1
		return Element{Text: run[1:n]}, n + 1
	case c < text12 || c >= int16At && c <= int64At:
		n, size := FirstInt(run)
		return Element{Num: n, IsNum: true}, size
	case c < text32:
		n := int(c&0x0f)<<8 + int(run[1]) + 2
		return Element{Text: run[2:n]}, n + backLen(uint64(n))
	}
	head, rest := measure(run)
	whole := head + int(rest)
	return element(run[:whole], head), whole + backLen(uint64(whole))
}

// Size returns the bytes that the first element of a run takes.
func Size(run []byte) int {
	if size := sizes[run[0]]; size != 0 {
		return int(size)
	}
	return longSize(run)
}

// sizes maps an element's first byte to its total size, for numbers and short texts. It is 0 if the first byte does not
// determine the size.
var sizes = func() (table [1 << 8]uint8) {
	for c := range table {
		if head, rest := measure([]byte{byte(c)}); head == 1 {
			table[c] = uint8(rest) + 2
		}
	}
	return table
}()

func longSize(run []byte) int {
	head, rest := measure(run)
	whole := head + int(rest)
	return whole + backLen(uint64(whole))
}

// FirstInt is First for an element that should be a number. A text is parsed, and is 0 if it spells none.
func FirstInt(run []byte) (n int64, size int) {
	switch c := run[0]; {
	case c < text6:
		return int64(c), 2
	case c >= int13 && c < text12:
		return int64(int16(uint16(c&0x1f)<<11|uint16(run[1])<<3) >> 3), 3
	case c == int16At:
		return int64(int16(binary.LittleEndian.Uint16(run[1:]))), 4
	case c == int24At:
		return int64(int32(binary.LittleEndian.Uint32(run)) >> 8), 5
	case c == int32At:
		return int64(int32(binary.LittleEndian.Uint32(run[1:]))), 6
	case c == int64At:
		return int64(binary.LittleEndian.Uint64(run[1:])), 10
	}
	e, size := First(run)
	n, _ = integer.Parse(e.Text)
	return n, size
}

// LastSize returns the bytes that the last element of a run takes.
func LastSize(run []byte) int {
	whole, n := 0, 0
	for at := len(run) - 1; ; at-- {
		whole |= int(run[at]&127) << (7 * n)
		n++
		if run[at] < 128 {
			return whole + n
		}
	}
}

// Last returns the last element of a run that is not empty, and the bytes that it takes.
func Last(run []byte) (e Element, size int) {
	size = LastSize(run)
	e, _ = First(run[len(run)-size:])
	return e, size
}

// End returns the last element of a non-empty run if last is true, and otherwise the first, along with its size.
func End(run []byte, last bool) (e Element, size int) {
	if last {
		return Last(run)
	}
	return First(run)
}

// Skip returns where element n of a run begins; it walks from the nearer end. The run has count elements.
func Skip(run []byte, n, count int) int {
	if n <= count/2 {
		return Advance(run, 0, n)
	}
	return Retreat(run, count-n)
}

// SizeOf returns the bytes that a text takes as an element.
func SizeOf(text []byte) int {
	if n, ok := integer.Parse(text); ok {
		return SizeOfInt(n)
	}
	head := 1
	switch n := len(text); {
	case n >= 1<<12:
		head = 5
	case n >= 1<<6:
		head = 2
	}
	whole := head + len(text)
	return whole + backLen(uint64(whole))
}

// SizeOfInt returns the bytes that a number takes as an element.
func SizeOfInt(n int64) int {
	switch {
	case n >= 0 && n < 1<<7:
		return 2
	case n >= -1<<12 && n < 1<<12:
		return 3
	case int64(int16(n)) == n:
		return 4
	case n >= -1<<23 && n < 1<<23:
		return 5
	case int64(int32(n)) == n:
		return 6
	}
	return 10
}

// Append appends an element to a run: a number when the text is one in canonical form.
func Append(run, text []byte) []byte {
	if n, ok := integer.Parse(text); ok {
		return AppendInt(run, n)
	}
	return AppendText(run, text)
}

// AppendText appends an element that stays a text, whatever it spells.
func AppendText(run, text []byte) []byte {
	from := len(run)
	switch n := len(text); {
	case n < 1<<6:
		run = append(run, text6|byte(n))
	case n < 1<<12:
		run = append(run, text12|byte(n>>8), byte(n))
	default:
		run = binary.LittleEndian.AppendUint32(append(run, text32), uint32(n))
	}
	run = append(run, text...)
	whole := uint64(len(run) - from)
	return appendBack(run, whole, backLen(whole))
}

// AppendInt appends a number to a run.
func AppendInt(run []byte, n int64) []byte {
	u := uint64(n)
	size := SizeOfInt(n)
	switch size {
	case 2:
		run = append(run, byte(n))
	case 3:
		run = append(run, int13|byte(u>>8)&0x1f, byte(u))
	case 4:
		run = append(run, int16At, byte(u), byte(u>>8))
	case 5:
		run = append(run, int24At, byte(u), byte(u>>8), byte(u>>16))
	case 6:
		run = binary.LittleEndian.AppendUint32(append(run, int32At), uint32(u))
	default:
		run = binary.LittleEndian.AppendUint64(append(run, int64At), u)
	}
	return append(run, byte(size-1))
}

// measure returns the sizes of the head and the data of the element at p. head is 0 if p has no valid head.
func measure(p []byte) (head int, size uint64) {
	c := p[0]
	switch {
	case c < text6: // a number of 7 bits
		return 1, 0
	case c < int13:
		return 1, uint64(c & 0x3f)
	case c < text12: // a number of 13 bits
		return 1, 1
	case c < text32:
		if len(p) < 2 {
			return 0, 0
		}
		return 2, uint64(c&0x0f)<<8 | uint64(p[1])
	case c == text32:
		if len(p) < 5 {
			return 0, 0
		}
		return 5, uint64(binary.LittleEndian.Uint32(p[1:]))
	case c <= int32At:
		return 1, uint64(c-int16At) + 2
	case c == int64At:
		return 1, 8
	}
	return 0, 0
}

// element decodes p, which is one element without its back length. head is the size of its head.
func element(p []byte, head int) Element {
	c := p[0]
	switch {
	case c < text6:
		return Element{Num: int64(c), IsNum: true}
	case c < int13 || c >= text12 && c <= text32:
		return Element{Text: p[head:]}
	case c < text12:
		return Element{Num: int64(int16(uint16(c&0x1f)<<11|uint16(p[1])<<3) >> 3), IsNum: true}
	}
	return Element{Num: littleEndian(p[head:]), IsNum: true}
}

const (
	// backMax is the maximum size of a back length, the trailer that allows reading an element backwards.
	backMax = 5
	// firstPadded is the smallest length whose back length has both a padded and an unpadded form; see backLen.
	firstPadded = 1<<14 - 1
)

// backLen returns the size of the back length for an element of n bytes. Redis pads 2^14-1, 2^21-1 and 2^28-1 with a
// zero byte, and reads them only in that form. Valkey 9.1.2 omits the padding; this package reads that form, but never
// writes it.
func backLen(n uint64) int {
	switch {
	case n < 1<<7:
		return 1
	case n < firstPadded:
		return 2
	case n < 1<<21-1:
		return 3
	case n < 1<<28-1:
		return 4
	}
	return backMax
}

// toldBack returns the size of the back length at the start of p if it encodes n, padded or not, and 0 otherwise.
func toldBack(p []byte, n uint64) int {
	if n < 1<<7 && len(p) > 0 && p[0] == byte(n) {
		return 1
	}
	var room [backMax]byte
	told := appendBack(room[:0], n, backLen(n))
	if !bytes.HasPrefix(p, told) && told[0] == 0 {
		told = appendBack(room[:0], n, len(told)-1)
	}
	if !bytes.HasPrefix(p, told) {
		return 0
	}
	return len(told)
}

// appendBack appends the back length n in size bytes: seven bits in each, with the top bit set in all but the first.
func appendBack(dst []byte, n uint64, size int) []byte {
	dst = append(dst, byte(n>>(7*(size-1))))
	for shift := 7 * (size - 2); shift >= 0; shift -= 7 {
		dst = append(dst, byte(n>>shift)&127|128)
	}
	return dst
}
