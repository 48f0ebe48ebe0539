package lua

import (
	"math"
	"slices"
	"strings"
)

func openStruct(s *State) {
	t := s.NewTable(0, 3)
	s.Register(t, "pack", structPack)
	s.Register(t, "unpack", structUnpack)
	s.Register(t, "size", structSize)
	s.Globals().SetText("struct", t.Value())
}

// layout iterates over a format string of the struct library: type letters with sizes, and the characters that set byte
// order and alignment.
type layout struct {
	state *State
	// rest is the part of the format that has not been read yet.
	rest string
	// big selects big-endian byte order.
	big bool
	// align is the maximum alignment in bytes.
	align int
}

func newLayout(s *State) layout { return layout{state: s, rest: cString(s.ArgString(1)), align: 1} }

// next reads one format character, and returns it with its size in bytes, which is 0 for control characters and
// variable-length strings. pad is the padding that aligns the item at offset at.
func (l *layout) next(at int) (letter byte, size, pad int) {
	letter, l.rest = l.rest[0], l.rest[1:]
	switch letter {
	case 'b', 'B', 'x':
		size = 1
	case 'h', 'H':
		size = 2
	case 'f':
		size = 4
	case 'l', 'L', 'T', 'd':
		size = 8
	case 'c':
		return letter, l.number(1), 0
	case 'i', 'I':
		if size = l.number(4); size > integerBytesMax {
			l.state.Errorf("integral size %d is larger than limit of %d", size, integerBytesMax)
		}
	}
	if size == 0 {
		return letter, 0, 0
	}
	a := min(size, l.align)
	return letter, size, (a - at&(a-1)) & (a - 1) // C uses this formula even if a is no power of two.
}

// number parses the digits after a format character. If there are none, it returns its argument as the default.
func (l *layout) number(without int) int {
	if !isDigit(byteAt(l.rest, 0)) {
		return without
	}
	n := 0
	for isDigit(byteAt(l.rest, 0)) {
		if n = n*10 + int(l.rest[0]-'0'); n > math.MaxInt32 {
			l.state.Errorf("integral size overflow")
		}
		l.rest = l.rest[1:]
	}
	return n
}

// control applies a format character that stands for no data: a space, a byte order or an alignment.
func (l *layout) control(sign byte) {
	switch sign {
	case ' ':
	case '>', '<':
		l.big = sign == '>'
	case '!':
		n := l.number(8)
		if n <= 0 || n&(n-1) != 0 {
			l.state.Errorf("alignment %d is not a power of 2", n)
		}
		l.align = n
	default:
		l.state.ArgError(1, "invalid format option '"+string([]byte{sign})+"'")
	}
}

func structPack(s *State) int {
	l := newLayout(s)
	b := s.Scratch()
	arg := 1
	for l.rest != "" {
		letter, size, pad := l.next(len(b))
		b = appendFill(s.space(b, pad+integerBytesMax), 0, pad)
		switch letter {
		case 'b', 'B', 'h', 'H', 'l', 'L', 'T', 'i', 'I':
			arg++
			b = l.appendInteger(b, toUnsigned(s.packNumber(arg)), size)
		case 'f':
			arg++
			b = l.appendInteger(b, uint64(math.Float32bits(float32(s.packNumber(arg)))), size)
		case 'd':
			arg++
			b = l.appendInteger(b, math.Float64bits(s.packNumber(arg)), size)
		case 'x':
			b = append(b, 0)
		case 'c', 's':
			arg++
			t := s.packString(arg)
			if size == 0 {
				size = len(t)
			}
			if len(t) < size {
				s.ArgError(arg+1, "string too short")
			}
			b = append(s.space(b, size+1), t[:size]...)
			if letter == 's' {
				b = append(b, 0)
			}
		default:
			l.control(letter)
		}
	}
	s.Push(s.Finish(b))
	return 1
}

// packNumber and packString return an argument of struct.pack. The C version pushes a nil after the arguments, so a
// missing one is reported as "got nil".

func (s *State) packNumber(arg int) float64 {
	if arg > s.Args() {
		s.ArgError(arg, "number expected, got nil")
	}
	return s.ArgNumber(arg)
}

func (s *State) packString(arg int) string {
	if arg > s.Args() {
		s.ArgError(arg, "string expected, got nil")
	}
	return s.ArgString(arg)
}

func (l *layout) appendInteger(b []byte, u uint64, size int) []byte {
	from := len(b)
	for range size {
		b = append(b, byte(u))
		u >>= 8
	}
	if l.big {
		slices.Reverse(b[from:])
	}
	return b
}

// integer decodes the integer in t. Only its lowest eight bytes count.
func (l *layout) integer(t string) (u uint64) {
	for i := range len(t) {
		if l.big {
			u = u<<8 | uint64(t[i])
		} else {
			u = u<<8 | uint64(t[len(t)-1-i])
		}
	}
	return u
}

// signed sign-extends u, an integer of size bytes. Shift counts of 64 and more wrap, as on amd64.
func signed(u uint64, size int) int {
	sign := ^uint64(0) << ((size*8 - 1) & 63)
	if u&sign != 0 {
		u |= sign
	}
	return int(u)
}

func structUnpack(s *State) int {
	l := newLayout(s)
	data := s.ArgString(2)
	at := s.OptInteger(3, 1)
	if at == 0 {
		s.ArgError(3, "offset must be 1 or greater")
	}
	at-- // As in C, a negative offset is treated as unsigned, and so lies past the data.
	results := 0
	take := func(size int) string {
		if size > len(data) || uint(at) > uint(len(data)-size) {
			s.ArgError(2, "data string too short")
		}
		at += size
		return data[at-size : at]
	}
	push := func(v Value) { s.Push(v); results++ }
	for l.rest != "" {
		letter, size, pad := l.next(at)
		at += pad
		t := take(size)
		s.slots(2, "too many results")
		switch letter {
		case 'b', 'h', 'l', 'i':
			push(Int(signed(l.integer(t), size)))
		case 'B', 'H', 'L', 'T', 'I':
			push(Number(float64(l.integer(t))))
		case 'f':
			push(Number(float64(math.Float32frombits(uint32(l.integer(t))))))
		case 'd':
			push(Number(math.Float64frombits(l.integer(t))))
		case 'x':
		case 'c':
			if size == 0 { // For c0, the previous result is the size.
				f, ok := s.stack[s.top-1].ToNumber()
				if results == 0 || !ok {
					s.Errorf("format 'c0' needs a previous size")
				}
				s.top--
				results--
				t = take(int(min(toUnsigned(f), math.MaxInt)))
			}
			push(s.NewString(t))
		case 's':
			end := strings.IndexByte(data[at:], 0)
			if end < 0 {
				s.Errorf("unfinished string in data")
			}
			push(s.NewString(take(end + 1)[:end]))
		default:
			l.control(letter)
		}
	}
	s.Push(Int(at + 1))
	return results + 1
}

func structSize(s *State) int {
	l := newLayout(s)
	at := 0
	for l.rest != "" {
		letter, size, pad := l.next(at)
		switch {
		case letter == 's':
			s.ArgError(1, "option 's' has no fixed size")
		case letter == 'c' && size == 0:
			s.ArgError(1, "option 'c0' has no fixed size")
		case !isAlpha(letter) && !isDigit(letter):
			l.control(letter)
		}
		at += pad + size
	}
	s.Push(Int(at))
	return 1
}
