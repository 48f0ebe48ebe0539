package args

import (
	"bytes"
	"math/bits"
	"strconv"
)

// fixed is a 128-bit two's complement fixed-point number in units of 2^-fixedPoint. It holds any long double of
// ordinary size exactly, so adding two needs no big.Float.
type fixed struct{ high, low uint64 }

const (
	fixedPoint = 88
	highPoint  = fixedPoint - 64

	// shortWhole and shortFraction are the most digits that a short number may have before and after its point.
	shortWhole, shortFraction = 11, 19
)

// AppendShortSum is a fast path that appends the sum of the decimal numbers a and b, formatted as by AppendDecimal. ok
// is false unless both are short numbers (see shortWhole) without an exponent.
func AppendShortSum(dst, a, b []byte) (sum []byte, ok bool) {
	x, okA := parseFixed(a)
	y, okB := parseFixed(b)
	if !okA || !okB {
		return dst, false
	}
	x = x.plus(y)
	negative := int64(x.high) < 0
	if negative {
		x = x.negated()
	}
	whole, places := x.rounded().decimal()
	if negative && whole|places != 0 {
		dst = append(dst, '-')
	}
	dst = strconv.AppendUint(dst, whole, 10)
	if places == 0 {
		return dst, true
	}
	point := len(dst)
	// Adding placesUnit keeps the fraction's leading zeros. Its leading 1 is then overwritten by the decimal point.
	dst = strconv.AppendUint(dst, placesUnit+places, 10)
	dst[point] = '.'
	return bytes.TrimRight(dst, "0"), true
}

func parseFixed(text []byte) (x fixed, ok bool) {
	text, negative := bytes.CutPrefix(text, []byte{'-'})
	before, behind, _ := bytes.Cut(text, []byte{'.'})
	if len(before) == 0 || len(before) > shortWhole || len(behind) > shortFraction {
		return x, false
	}
	whole, _, okWhole := digitsOf(before)
	fraction, unit, okFraction := digitsOf(behind)
	if !okWhole || !okFraction {
		return x, false
	}
	first, rest := bits.Div64(fraction, 0, unit)
	second, rest := bits.Div64(rest, 0, unit)
	inexact := min(second<<highPoint|rest, 1) // A sticky bit: it stands for all truncated bits when rounding.
	x = fixed{whole<<highPoint | first>>(64-highPoint), first<<highPoint | second>>(64-highPoint) | inexact}
	if x.high < 2 && fraction != 0 { // The number is so small that too few bits remain to round it correctly.
		return x, false
	}
	x = x.rounded()
	if negative {
		x = x.negated()
	}
	return x, true
}

// digitsOf returns the value n of the decimal digits in text, and unit, which is 10 to the power of len(text).
func digitsOf(text []byte) (n, unit uint64, ok bool) {
	unit = 1
	for _, c := range text {
		if c-'0' > 9 {
			return 0, 0, false
		}
		n, unit = n*10+uint64(c-'0'), unit*10
	}
	return n, unit, true
}

func (x fixed) plus(y fixed) fixed {
	low, carry := bits.Add64(x.low, y.low, 0)
	return fixed{x.high + y.high + carry, low}
}

func (x fixed) negated() fixed { return fixed{^x.high, ^x.low}.plus(fixed{0, 1}) }

// rounded rounds the non-negative x to decimalPrecision significant bits, with ties to even.
func (x fixed) rounded() fixed {
	drop := bits.Len64(x.high)
	if drop == 0 {
		return x
	}
	x = x.plus(fixed{0, 1<<(drop-1) - 1 + x.low>>drop&1})
	x.low &^= 1<<drop - 1
	return x
}

// placesUnit is 10 to the power of decimalPlaces.
const placesUnit = 1e17

// decimal rounds the non-negative x to decimalPlaces places, with ties to even. It returns the digits before and after
// the point as integers.
func (x fixed) decimal() (whole, places uint64) {
	const below = 1<<highPoint - 1
	carry, low := bits.Mul64(x.low, placesUnit)
	high, middle := bits.Mul64(x.high&below, placesUnit)
	product := fixed{high, middle}.plus(fixed{0, carry}) // The upper 128 bits of the product; low holds the lowest 64.
	places = product.high<<(64-highPoint) | product.low>>highPoint
	rest := fixed{product.low & below, low}.plus(fixed{below >> 1, 1<<64 - 1}).plus(fixed{0, places & 1})
	places += rest.high >> highPoint
	return x.high>>highPoint + places/placesUnit, places % placesUnit
}
