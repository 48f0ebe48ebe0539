// Package crmath has correctly rounded elementary functions: each returns the float64 nearest to the true result. So
// every processor gives the same result, which also matches the C library wherever that rounds correctly. Go's math
// package promises neither. Special cases (zeros, infinities, NaN) follow the math package.
//
// The method is Ziv's. A table and a short polynomial give an estimate of about 70 bits with a bound on its error. If
// everything within the bound rounds to the same float64, that is the result. For about one argument in 10,000 it does
// not, and slow.go computes the function with math/big, which takes tens of microseconds.
//
// The compiler may fuse a product with a sum on some processors. That only makes a polynomial more accurate; where the
// rounding of a product matters, an explicit conversion to float64 forbids it.
package crmath

import "math"

// pair is the unevaluated sum hi+lo, with lo no larger than a few units in the last place of hi.
type pair struct{ hi, lo float64 }

func (p pair) neg() pair { return pair{-p.hi, -p.lo} }

// sum returns a+b exactly, as a pair.
func sum(a, b float64) pair {
	hi := a + b
	fromB := hi - a
	return pair{hi, (a - (hi - fromB)) + (b - fromB)}
}

// orderedSum is a faster sum, which requires that a is zero or at least as large in magnitude as b.
func orderedSum(a, b float64) pair {
	hi := a + b
	return pair{hi, b - (hi - a)}
}

// product returns a*b exactly, as a pair.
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

// Relative error bounds, with a safety margin.
const (
	pairError = 0x1p-98 // error of a few operations on pairs
	tailError = 0x1p-49 // error of a few operations on float64s, as in a polynomial's small terms
)

// estimate is a pair that is at most err from a true value.
type estimate struct {
	pair
	err float64
}

// withTail returns the estimate for head+tail, where head has the precision of a pair and tail that of a float64.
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

// nearest rounds x, which must be below 2^51 in magnitude, to an integer. It returns that both as a float64 and as an
// int (its low 32 bits).
func nearest(x float64) (float64, int) {
	const shift = 0x1.8p52
	k := x + shift
	return k - shift, int(int32(math.Float64bits(k)))
}

// powerOfTwo is 2^n for n from -1022 to 1023.
func powerOfTwo(n int) float64 { return math.Float64frombits(uint64(n+1023) << 52) }

// tiny is the magnitude below which x² is negligible compared to 1, so that sin(x) rounds to x and cos(x) to 1.
const tiny = 0x1p-27
