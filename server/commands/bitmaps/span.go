package bitmaps

import (
	"math/bits"

	"valkey/internal/integer"
	"valkey/server/engine"
	bitloops "valkey/store/bits"
)

// span is the range of a string that BITCOUNT or BITPOS examines. first and last are inclusive byte or bit indexes;
// negative indexes count from the end.
type span struct {
	first, last int64
	// ends is true if the command gave an end index.
	ends   bool
	inBits bool
}

// parse reads the optional arguments [start [end [BYTE|BIT]]], beginning at argument i.
func (s *span) parse(c *engine.Call, i int) error {
	s.last = -1
	n := len(c.Argv) - i
	if n == 0 {
		return nil
	}
	if n > 3 {
		return engine.ErrSyntax
	}
	var err error
	if s.first, err = c.Int(i); err != nil {
		return err
	}
	if n == 3 {
		if s.inBits = c.Is(i+2, "bit"); !s.inBits && !c.Is(i+2, "byte") {
			return engine.ErrSyntax
		}
	}
	if s.ends = n > 1; s.ends {
		s.last, err = c.Int(i + 1)
	}
	return err
}

// of returns the span as the half-open bit range [from, to) within a string of n bytes.
func (s *span) of(n int) (from, to int64) {
	total, unit := int64(n), int64(8)
	if s.inBits {
		total, unit = 8*total, 1
	}
	first, last := s.first, s.last
	if first < 0 {
		first = max(0, total+first)
	}
	if last < 0 {
		last = max(0, total+last)
	}
	if last = min(last, total-1); first > last {
		return 0, 0
	}
	return first * unit, (last + 1) * unit
}

// ones counts the set bits of b in the bit range [from, to).
func ones(b []byte, from, to int64) int {
	if from == to {
		return 0
	}
	b = b[from/8 : (to+7)/8]
	before, behind := uint(from%8), uint(-to&7)
	return bitloops.Count(b) - bits.OnesCount8(b[0]>>(8-before)) - bits.OnesCount8(b[len(b)-1]<<(8-behind))
}

// find returns the offset of the first bit in [from, to) whose value is on, or -1 if there is none.
func find(b []byte, from, to int64, on bool) int64 {
	for ; from < to && from%8 != 0; from++ {
		if get(b, from, 1) == 1 == on {
			return from
		}
	}
	if from >= to {
		return -1
	}
	at := int64(bitloops.Find(b[from/8:(to+7)/8], on))
	if at < 0 || from+at >= to {
		return -1
	}
	return from + at
}

// flag reads a 0 or 1.
func flag(arg []byte) (on bool, err error) {
	n, ok := integer.Parse(arg)
	if !ok {
		return false, engine.ErrNotInteger
	}
	if n&^1 != 0 {
		return false, errBitPos
	}
	return n == 1, nil
}
