package double

import (
	"encoding/binary"
	"errors"
	"math"
	"math/bits"
	"strconv"
)

// Errors of Parse.
var (
	ErrSyntax = errors.New("double: not a number")
	ErrRange  = errors.New("double: beyond the range of a double")
)

// Parse parses a decimal number or an infinity; it rejects hexadecimal, white space and NaN. On overflow or underflow
// it returns ErrRange, with the nearest infinity or zero.
func Parse(text []byte) (float64, error) {
	if f, ok := parseShort(text); ok {
		return f, nil
	}
	nonzero := false // whether the mantissa has a non-zero digit
	exponent := false
	for _, c := range text {
		switch {
		case '0' <= c && c <= '9':
			nonzero = nonzero || c != '0' && !exponent
		case c == 'e' || c == 'E':
			exponent = true
		case c == '.' || c == '+' || c == '-':
		default:
			return infinity(text)
		}
	}
	f, err := strconv.ParseFloat(string(text), 64)
	if err != nil && !math.IsInf(f, 0) {
		return 0, ErrSyntax
	}
	if err != nil || f == 0 && nonzero {
		return f, ErrRange
	}
	return f, nil
}

const (
	// digitsMax is how many digits always fit into 64 bits.
	digitsMax = 19
	// powerMax is the greatest n for which 5^n fits into 64 bits.
	powerMax = 27
)

// fives has the powers of five. The other factor of a power of ten only changes a double's exponent.
var fives = func() (powers [powerMax + 1]uint64) {
	for i, p := 0, uint64(1); i <= powerMax; i, p = i+1, p*5 {
		powers[i] = p
	}
	return powers
}()

// parseShort is the fast path for common numbers: an optional minus, digits with an optional point, and an optional
// exponent as Shortest writes it. It rounds correctly, and returns false for other text, too many digits or too large
// an exponent.
func parseShort(text []byte) (f float64, ok bool) {
	sign := 1.0
	if len(text) > 0 && text[0] == '-' {
		sign, text = -1, text[1:]
	}
	digits, rest := takeDigits(0, text)
	length, power := len(text)-len(rest), 0
	if len(rest) > 1 && rest[0] == '.' {
		decimals := rest[1:]
		digits, rest = takeDigits(digits, decimals)
		power = len(rest) - len(decimals)
		length -= power
	}
	if len(rest) > 0 {
		exponent, ok := parseExponent(rest)
		if !ok {
			return 0, false
		}
		power += exponent
	}
	switch {
	case length == 0 || length > digitsMax && length-leadingZeros(text) > digitsMax || max(power, -power) > powerMax:
		return 0, false
	case power == 0 || digits == 0:
		return sign * float64(digits), true
	case power > 0:
		return sign * product(digits, power), true
	}
	return sign * quotient(digits, -power), true
}

// parseExponent reads an "e", a sign, and one or two digits.
func parseExponent(text []byte) (exponent int, ok bool) {
	if len(text) < len("e+0") || len(text) > len("e+00") || text[0] != 'e' {
		return 0, false
	}
	n, rest := takeDigits(0, text[2:])
	if text[1] == '-' {
		return -int(n), len(rest) == 0
	}
	return int(n), len(rest) == 0 && text[1] == '+'
}

// leadingZeros counts the zeros that a number begins with, on both sides of its point.
func leadingZeros(text []byte) (n int) {
	for _, c := range text {
		if c == '0' {
			n++
		} else if c != '.' {
			break
		}
	}
	return n
}

// takeDigits accumulates the leading digits of text into n, eight at a time where it can; see Daniel Lemire, "Number
// Parsing at a Gigabyte per Second", 2021.
func takeDigits(n uint64, text []byte) (_ uint64, rest []byte) {
	const ones = 0x0101010101010101
	for ; len(text) >= 8; text = text[8:] {
		w := binary.LittleEndian.Uint64(text) ^ '0'*ones
		if (w|(w+6*ones))&(0xf0*ones) != 0 {
			break
		}
		w = (w*10 + w>>8) & 0x00ff00ff00ff00ff
		w = (w*100 + w>>16) & 0x0000ffff0000ffff
		n = n*1e8 + (w*1e4+w>>32)&math.MaxUint32
	}
	for i, c := range text {
		if c-'0' > 9 {
			return n, text[i:]
		}
		n = n*10 + uint64(c-'0')
	}
	return n, nil
}

// quotient returns a ÷ 10^power with a single rounding: integer division yields at least 61 bits, the last of which is
// set (as a sticky bit) if there is a remainder.
func quotient(a uint64, power int) float64 {
	b := fives[power]
	shiftA, shiftB := bits.LeadingZeros64(a), bits.LeadingZeros64(b)
	a, b = a<<shiftA, b<<shiftB
	q, remainder := bits.Div64(a>>2, a<<62, b)
	return float64(int64(q|min(remainder, 1))) * powerOfTwo(shiftB-shiftA-62-power)
}

// product returns a × 10^power with a single rounding, using a sticky bit as quotient does.
func product(a uint64, power int) float64 {
	b := fives[power]
	shiftA, shiftB := bits.LeadingZeros64(a), bits.LeadingZeros64(b)
	high, low := bits.Mul64(a<<shiftA, b<<shiftB)
	return float64(int64(high>>1|min(high&1|low, 1))) * powerOfTwo(65-shiftA-shiftB+power)
}

func powerOfTwo(n int) float64 { return math.Float64frombits(uint64(1023+n) << 52) }

// infinity reads "inf" or "infinity" in any case, with a sign or none.
func infinity(text []byte) (float64, error) {
	sign, word := 1, text
	if len(word) > 0 && (word[0] == '+' || word[0] == '-') {
		if word[0] == '-' {
			sign = -1
		}
		word = word[1:]
	}
	const name = "infinity"
	if len(word) != len("inf") && len(word) != len(name) {
		return 0, ErrSyntax
	}
	for i, c := range word {
		if c|0x20 != name[i] {
			return 0, ErrSyntax
		}
	}
	return math.Inf(sign), nil
}
