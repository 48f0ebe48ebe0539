package crmath

import "math"

const (
	expSteps = 256 // entries of expTable, which has 2^(i/expSteps)

	expMax = 711  // exp, sinh and cosh overflow above this
	expMin = -746 // exp is zero below this
)

// scaled is an estimate times 2^exponent.
type scaled struct {
	estimate
	exponent int
}

// exp estimates e^x as 2^(k/expSteps) * e^r, with r below 2^-9.5.
func exp(x pair) scaled {
	k, n := nearest(x.hi * (expSteps / math.Ln2))
	r := sum(math.FMA(-k, ln2.hi/expSteps, x.hi), x.lo-k*(ln2.lo/expSteps))
	rr := r.hi * r.hi
	tail := rr * (1./2 + r.hi*(1./6) + rr*(1./24+r.hi*(1./120)+rr*(1./720)))
	t := expTable[n&(expSteps-1)]
	linear := product(t.hi, r.hi)
	head := orderedSum(t.hi, linear.hi)
	head.lo += linear.lo + t.lo + (t.lo*r.hi + head.hi*r.lo)
	e := withTail(head, t.hi*tail)
	e.err += math.Abs(k) * 0x1p-110 // of the reduction
	return scaled{e, n >> 8}
}

func (s scaled) round() (float64, bool) {
	if s.exponent > -1022 {
		y, ok := s.estimate.round()
		half := s.exponent / 2
		return y * powerOfTwo(half) * powerOfTwo(s.exponent-half), ok
	}
	// In units of 2^-1022, subnormal numbers are spaced as the numbers between 1 and 2 are.
	unit := powerOfTwo(s.exponent + 1022)
	e := estimate{pair{float64(s.hi * unit), s.lo * unit}, s.err*unit + pairError}
	bias := 0.0
	if e.hi < 1 {
		bias = 1
	}
	e.pair = e.plus(pair{hi: bias})
	y, ok := e.round()
	return (y - bias) * 0x1p-1022, ok
}

// Exp returns e^x.
func Exp(x float64) float64 {
	if !(x > expMin && x < expMax) {
		return math.Exp(x)
	}
	if y, ok := exp(pair{hi: x}).round(); ok {
		return y
	}
	return toFloat(slowExp(exact(x)))
}

// hyperbolic estimates sinh and cosh of a positive number. Both have the same exponent.
func hyperbolic(x float64) (sinh, cosh scaled) {
	if x < 0x1p-6 { // e^x and e^-x would cancel
		square := product(x, x)
		xx := square.hi
		sinh.estimate = withTail(pair{hi: x}, x*xx*(1./6+xx*(1./120+xx*(1./5040+xx*(1./362880)))))
		head := pair{hi: 1}.plus(pair{xx / 2, square.lo / 2})
		cosh.estimate = withTail(head, xx*xx*(1./24+xx*(1./720+xx*(1./40320))))
		return sinh, cosh
	}
	up := exp(pair{hi: x})
	down := pair{hi: powerOfTwo(max(-2*up.exponent, -200))}.over(up.pair)
	sinh = scaled{estimate{up.plus(down.neg()), 2 * up.err}, up.exponent - 1}
	cosh = scaled{estimate{up.plus(down), 2 * up.err}, up.exponent - 1}
	return sinh, cosh
}

// Sinh returns the hyperbolic sine of x.
func Sinh(x float64) float64 {
	size := math.Abs(x)
	switch {
	case size < tiny:
		return x
	case !(size < expMax):
		return math.Sinh(x)
	}
	sinh, _ := hyperbolic(size)
	if y, ok := sinh.round(); ok {
		return math.Copysign(y, x)
	}
	return toFloat(slowHyperbolic(x, -1))
}

// Cosh returns the hyperbolic cosine of x.
func Cosh(x float64) float64 {
	if !(math.Abs(x) < expMax) {
		return math.Cosh(x)
	}
	_, cosh := hyperbolic(math.Abs(x))
	if y, ok := cosh.round(); ok {
		return y
	}
	return toFloat(slowHyperbolic(x, 1))
}

// Tanh returns the hyperbolic tangent of x.
func Tanh(x float64) float64 {
	size := math.Abs(x)
	switch {
	case !(size >= tiny):
		return x
	case size > 20:
		return math.Copysign(1, x)
	}
	sinh, cosh := hyperbolic(size)
	if y, ok := quotient(sinh.estimate, cosh.estimate).round(); ok {
		return math.Copysign(y, x)
	}
	return toFloat(quo(slowHyperbolic(x, -1), slowHyperbolic(x, 1)))
}
