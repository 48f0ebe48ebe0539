// Package double parses and formats floating-point numbers as Valkey does, for replies, files and digests.
package double

import (
	"math"
	"strconv"
)

// TextMax is a buffer size that fits any formatted double: sign, 17 digits, point and exponent, or up to 25 characters
// of plain notation.
const TextMax = 32

// Append appends the text that clients see: integers as integers, everything else as Shortest does.
func Append(b []byte, f float64) []byte {
	if n, ok := Integer(f); ok && (n != 0 || !math.Signbit(f)) {
		return strconv.AppendInt(b, n, 10)
	}
	return Shortest(b, f)
}

// Integer returns a double as an integer, if it is one that is safe to convert: inside half the range of int64 the
// conversion is exact both ways. Negative zero is 0.
func Integer(f float64) (int64, bool) {
	if math.Abs(f) <= float64(math.MaxInt64/2) && f == math.Trunc(f) {
		return int64(f), true
	}
	return 0, false
}

// Shortest appends digits that parse back to the same number, in plain notation if that stays short, and otherwise with
// an exponent. DEBUG DIGEST uses this form.
func Shortest(b []byte, f float64) []byte {
	switch {
	case math.IsNaN(f):
		return append(b, "nan"...)
	case math.IsInf(f, 1):
		return append(b, "inf"...)
	case math.IsInf(f, -1):
		return append(b, "-inf"...)
	case f == 0:
		if math.Signbit(f) {
			return append(b, "-0"...)
		}
		return append(b, '0')
	}
	var space [TextMax]byte
	digits, exp10 := appendDecimal(space[:0], math.Abs(f))
	if f < 0 {
		b = append(b, '-')
	}
	return appendDigits(b, digits, exp10, f < 0)
}

// appendDigits lays the digits out. exp10 is the power of ten of the last digit.
func appendDigits(b, digits []byte, exp10 int, negative bool) []byte {
	n := len(digits)
	top := exp10 + n - 1 // power of ten of the first digit
	size := max(top, -top)
	switch {
	case exp10 >= 0 && size < n+7:
		b = append(b, digits...)
		for range exp10 {
			b = append(b, '0')
		}
		return b
	case exp10 < 0 && (exp10 > -7 || size < 4):
		whole := n + exp10
		if whole > 0 {
			b = append(b, digits[:whole]...)
			b = append(b, '.')
			return append(b, digits[whole:]...)
		}
		b = append(b, '0', '.')
		for range -whole {
			b = append(b, '0')
		}
		return append(b, digits...)
	}
	// Seventeen digits always suffice. The sign of a negative number takes the space of an eighteenth.
	room := 18
	if negative {
		room = 17
	}
	digits = digits[:min(n, room)]
	b = append(b, digits[0])
	if len(digits) > 1 {
		b = append(b, '.')
		b = append(b, digits[1:]...)
	}
	b = append(b, 'e')
	if top < 0 {
		b = append(b, '-')
	} else {
		b = append(b, '+')
	}
	return strconv.AppendInt(b, int64(size), 10)
}
