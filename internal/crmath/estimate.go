// Package crmath has correctly rounded elementary functions: each returns the float64 nearest to the true result.
// So every processor gives the same result, and it is the C library's wherever that one rounds correctly. Go's math
// package promises neither. Special cases (zeros, infinities, NaN) are those of the math package.
//
// The method is Ziv's. A table and a short polynomial give an estimate of about 70 bits with a bound on its error. If
// everything within the bound rounds to the same float64, that is the result. For about one argument in 10,000 it does
// not, and slow.go computes the function with math/big, which takes tens of microseconds.
//
// The compiler may fuse a product with a sum on some processors. That only makes a polynomial more accurate; where
// the rounding of a product matters, an explicit conversion to float64 forbids it.
package crmath

import "math"

// pair is the unevaluated sum hi+lo, with lo no larger than a few units in the last place of hi.
type pair struct{ hi, lo float64 }

func (p pair) neg() pair { return pair{-p.hi, -p.lo} }

// sum is a+b without error.
func sum(a, b float64) pair {
	hi := a + b
	fromB := hi - a
	return pair{hi, (a - (hi - fromB)) + (b - fromB)}
}

// orderedSum is sum for an a that is zero or at least as large as b.
func orderedSum(a, b float64) pair {
	hi := a + b
	return pair{hi, b - (hi - a)}
}

// product is a*b without error.
func product(a, b float64) pair {
	hi := float64(a * b)
	return pair{hi, math.FMA(a, b, -hi)}
}

func (p pair) plus(q pair) pair {
	s := sum(p.hi, q.hi)
	return sum(s.hi, s.lo+(p.lo+q.lo))
}

func (p pair) times(q pair) pair {
	m := product(p.hi, q.hi)
	return pair{m.hi, m.lo + (p.hi*q.lo + p.lo*q.hi)}
}

func (p pair) over(q pair) pair {
	inverse := 1 / q.hi
	hi := float64(p.hi * inverse)
	return pair{hi, (math.FMA(-hi, q.hi, p.hi) + (p.lo - hi*q.lo)) * inverse}
}

// Error bounds, relative to the value in question and with a margin.
const (
	pairError = 0x1p-98 // of a few operations on pairs
	tailError = 0x1p-49 // of a few operations on float64s: the small terms of a polynomial
)

// estimate is a pair that is at most err from a true value.
type estimate struct {
	pair
	err float64
}

// withTail is the estimate of head+tail, where the head is as good as a pair and the tail as good as a float64.
func withTail(head pair, tail float64) estimate {
	return estimate{orderedSum(head.hi, head.lo+tail), math.Abs(tail)*tailError + math.Abs(head.hi)*pairError}
}

// round returns the float64 nearest to the true value, if the estimate is good enough to tell.
func (e estimate) round() (float64, bool) {
	up := e.hi + (e.lo + e.err)
	return up, up == e.hi+(e.lo-e.err)
}

func quotient(a, b estimate) estimate {
	q := a.over(b.pair)
	return estimate{q, (a.err + math.Abs(q.hi)*b.err) / math.Abs(b.hi)}
}

// nearest rounds a number of less than 2^51 to an integer.
func nearest(x float64) (float64, int) {
	const shift = 0x1.8p52
	k := x + shift
	return k - shift, int(int32(math.Float64bits(k)))
}

// powerOfTwo is 2^n for n from -1022 to 1023.
func powerOfTwo(n int) float64 { return math.Float64frombits(uint64(n+1023) << 52) }

// tiny is the size below which x² is too small to show beside 1, so that sin(x) rounds to x and cos(x) to 1.
const tiny = 0x1p-27
