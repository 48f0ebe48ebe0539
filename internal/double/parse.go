package double

import (
	"errors"
	"math"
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

// divisors are the powers of ten that the digits of a short number are divided by.
var divisors = [...]float64{1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15}

// parseShort reads the usual number: a minus or none, and a few digits with a point or none. Either there is no point,
// or digits and divisor are exact: the result is rounded once.
func parseShort(text []byte) (f float64, ok bool) {
	sign := 1.0
	if len(text) > 0 && text[0] == '-' {
		sign, text = -1, text[1:]
	}
	if len(text) == 0 || len(text) > len(divisors) {
		return 0, false
	}
	digits, decimals := int64(0), 0
	for i, c := range text {
		switch {
		case c-'0' <= 9:
			digits = digits*10 + int64(c-'0')
		case c == '.' && decimals == 0 && i+1 < len(text):
			decimals = len(text) - 1 - i
		default:
			return 0, false
		}
	}
	return sign * float64(digits) / divisors[decimals], true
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
