package lua

import (
	"math"
	"math/bits"
)

func openBit(s *State) {
	t := s.NewTable(0, 12)
	s.Register(t, "tobit", func(s *State) int { return s.pushBits(s.argBits(1)) })
	s.Register(t, "bnot", func(s *State) int { return s.pushBits(^s.argBits(1)) })
	s.Register(t, "band", foldBits(func(a, b uint32) uint32 { return a & b }))
	s.Register(t, "bor", foldBits(func(a, b uint32) uint32 { return a | b }))
	s.Register(t, "bxor", foldBits(func(a, b uint32) uint32 { return a ^ b }))
	s.Register(t, "lshift", shiftBits(func(a uint32, n int) uint32 { return a << n }))
	s.Register(t, "rshift", shiftBits(func(a uint32, n int) uint32 { return a >> n }))
	s.Register(t, "arshift", shiftBits(func(a uint32, n int) uint32 { return uint32(int32(a) >> n) }))
	s.Register(t, "rol", shiftBits(bits.RotateLeft32))
	s.Register(t, "ror", shiftBits(func(a uint32, n int) uint32 { return bits.RotateLeft32(a, -n) }))
	s.Register(t, "bswap", func(s *State) int { return s.pushBits(bits.ReverseBytes32(s.argBits(1))) })
	s.Register(t, "tohex", bitHex)
	s.Globals().SetText("bit", t.Value())
}

// foldBits returns a Lua function that combines one or more arguments with f.
func foldBits(f func(a, b uint32) uint32) GoFunction {
	return func(s *State) int {
		a := s.argBits(1)
		for i := s.Args(); i > 1; i-- {
			a = f(a, s.argBits(i))
		}
		return s.pushBits(a)
	}
}

// shiftBits returns a Lua function that applies f to a value and a shift count, which is taken modulo 32.
func shiftBits(f func(a uint32, n int) uint32) GoFunction {
	return func(s *State) int {
		a := s.argBits(1)
		return s.pushBits(f(a, int(s.argBits(2)&31)))
	}
}

// argBits returns the lowest 32 bits of argument i, rounded to an integer as in LuaBitOp. Adding 2^52+2^51 moves them
// into the lowest bits of the double.
func (s *State) argBits(i int) uint32 {
	v := s.Arg(i)
	if !v.IsNumber() {
		v.n = s.ArgNumber(i)
	}
	return uint32(math.Float64bits(v.n + 3<<51))
}

// pushBits pushes b as a signed 32-bit integer, and returns 1, the number of results.
func (s *State) pushBits(b uint32) int {
	s.Push(Int(int(int32(b))))
	return 1
}

// bitHex is bit.tohex. It formats the lowest n hex digits, in upper case if n is negative.
func bitHex(s *State) int {
	b, n := s.argBits(1), 8
	if s.Args() > 1 {
		n = int(int32(s.argBits(2)))
	}
	digits := hexDigits
	if n < 0 {
		n, digits = -n, "0123456789ABCDEF"
	}
	n = min(n, 8)
	var text [8]byte
	for i := n - 1; i >= 0; i-- {
		text[i] = digits[b&15]
		b >>= 4
	}
	s.Push(s.NewBytes(text[:n]))
	return 1
}
