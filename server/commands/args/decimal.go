package args

import (
	"bytes"
	"math/big"
)

// INCRBYFLOAT and related commands compute like C's long double on x86: a 64-bit mantissa and binary exponents up to
// 16384. Numbers are parsed as by C's strtold, and printed with at most 17 decimal places and no trailing zeros.
const (
	decimalPrecision = 64
	exponentMax      = 16384
	exponentMin      = -16445
	decimalPlaces    = 17
	decimalTextMax   = 5*1024 - 1 // Longer input is rejected as not a number.
)

// ParseDecimal parses a number, which may be an infinity. ok is false if text is not a number or is outside the range
// of a long double.
func ParseDecimal(text []byte) (f *big.Float, ok bool) {
	if len(text) == 0 || len(text) > decimalTextMax {
		return nil, false
	}
	word := bytes.ToLower(text)
	negative := word[0] == '-'
	if negative || word[0] == '+' {
		word = word[1:]
	}
	f = new(big.Float).SetPrec(decimalPrecision)
	if string(word) == "inf" || string(word) == "infinity" {
		return f.SetInf(negative), true
	}
	base := 10
	digits := "0123456789"
	mark := byte('e')
	number := word
	if bytes.HasPrefix(word, []byte("0x")) {
		base = 0
		digits = "0123456789abcdef"
		mark = 'p'
		number = word[2:]
	}
	mantissa, ok := cutMantissa(number, digits, mark)
	if !ok {
		return nil, false
	}
	if _, _, err := f.Parse(string(word), base); err != nil || TooLarge(f) {
		return nil, false
	}
	if bytes.ContainsAny(mantissa, "123456789abcdef") && (f.Sign() == 0 || f.MantExp(nil) < exponentMin) {
		return nil, false // A nonzero number has underflowed.
	}
	if negative {
		f.Neg(f)
	}
	return f, true
}

// cutMantissa validates an unsigned number: digits with an optional point, then an optional exponent after the byte
// mark. It returns the part before the exponent.
func cutMantissa(number []byte, digits string, mark byte) (mantissa []byte, ok bool) {
	mantissa, exponent, signed := bytes.Cut(number, []byte{mark})
	if signed {
		if len(exponent) > 0 && (exponent[0] == '-' || exponent[0] == '+') {
			exponent = exponent[1:]
		}
		if len(exponent) == 0 || len(bytes.Trim(exponent, "0123456789")) > 0 {
			return nil, false
		}
	}
	whole, fraction, _ := bytes.Cut(mantissa, []byte{'.'})
	if len(whole)+len(fraction) == 0 || len(bytes.Trim(whole, digits)) > 0 || len(bytes.Trim(fraction, digits)) > 0 {
		return nil, false
	}
	return mantissa, true
}

// TooLarge reports whether f is infinite or overflows a long double.
func TooLarge(f *big.Float) bool { return f.IsInf() || f.MantExp(nil) > exponentMax }

// LargestDecimal returns the largest finite long double.
func LargestDecimal() *big.Float {
	ones := new(big.Float).SetUint64(1<<decimalPrecision - 1)
	return ones.SetMantExp(ones, exponentMax-decimalPrecision)
}

// AppendDecimal appends the finite number f with at most 17 decimal places and no trailing zeros.
func AppendDecimal(b []byte, f *big.Float) []byte {
	start := len(b)
	b = f.Append(b, 'f', decimalPlaces)
	b = bytes.TrimRight(b, "0")
	b = bytes.TrimSuffix(b, []byte{'.'})
	if string(b[start:]) == "-0" {
		return append(b[:start], '0')
	}
	return b
}
