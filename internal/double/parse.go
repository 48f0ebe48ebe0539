package double

import (
	"encoding/binary"
	"errors"
	"math"
	"math/bits"
	"strconv"
)

// What is wrong with a text that Parse refuses.
var (
	ErrSyntax = errors.New("double: not a number")
	ErrRange  = errors.New("double: beyond the range of a double")
)

// Parse reads a decimal number or an infinity; hexadecimal digits, blanks and NaN are none. Of a number beyond the
// range it returns ErrRange with the infinity or zero that is nearest.
func Parse(text []byte) (float64, error) {
	if f, ok := parseShort(text); ok {
		return f, nil
	}
	nonzero := false // a digit before the exponent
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

// shortMax is the length of a short number without its sign: its digits fit into 64 bits.
const shortMax = 19

// divisors has the powers of ten that the digits of a short number are divided by.
var divisors = func() (powers [shortMax]uint64) {
	for i, p := 0, uint64(1); i < shortMax; i, p = i+1, p*10 {
		powers[i] = p
	}
	return powers
}()

// parseShort reads the usual number: an optional minus, and digits with an optional point among them. An exponent of
// one digit may move the point to the right, as Shortest writes numbers with many decimals.
func parseShort(text []byte) (f float64, ok bool) {
	sign, exponent := 1.0, 0
	if len(text) > 0 && text[0] == '-' {
		sign, text = -1, text[1:]
	}
	if e := len(text) - len("e+0"); e > 0 && text[e] == 'e' && text[e+1] == '+' && text[e+2]-'0' <= 9 {
		text, exponent = text[:e], int(text[e+2]-'0')
	}
	if len(text) == 0 || len(text) > shortMax {
		return 0, false
	}
	digits, rest := takeDigits(0, text)
	decimals := 0
	if len(rest) > 1 && rest[0] == '.' {
		decimals = len(rest) - 1
		digits, rest = takeDigits(digits, rest[1:])
	}
	decimals -= exponent
	switch {
	case len(rest) > 0 || decimals < 0:
		return 0, false
	case decimals == 0 || digits == 0:
		return sign * float64(digits), true
	}
	return sign * quotient(digits, divisors[decimals]), true
}

// takeDigits continues a number with the digits that a text begins with, eight at a time where it can: Daniel Lemire,
// "Number Parsing at a Gigabyte per Second", 2021.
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

// quotient is a/b, rounded once: it takes at least 61 bits by integer division, with the last one set for a remainder.
func quotient(a, b uint64) float64 {
	shiftA, shiftB := bits.LeadingZeros64(a), bits.LeadingZeros64(b)
	a, b = a<<shiftA, b<<shiftB
	q, remainder := bits.Div64(a>>2, a<<62, b)
	scale := math.Float64frombits(uint64(1023-62-shiftA+shiftB) << 52)
	return float64(int64(q|min(remainder, 1))) * scale
}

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
