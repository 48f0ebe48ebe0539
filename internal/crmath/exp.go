package crmath

import "math"

const (
	expSteps = 256 // number of entries in expTable, which holds 2^(i/expSteps)

	expMax = 711  // exp, sinh and cosh overflow above this
	expMin = -746 // exp is zero below this
)

// exp estimates e^x as 2^(k/expSteps) * e^r, with r below 2^-9.5. The estimate is to be multiplied by 2^exponent.
func exp(x pair) (e estimate, exponent int) {
	k, n := nearest(x.hi * (expSteps / math.Ln2))
	r := sum(math.FMA(-k, ln2.hi/expSteps, x.hi), x.lo-k*(ln2.lo/expSteps))
	rr := r.hi * r.hi
	tail := rr * (1./2 + r.hi*(1./6) + rr*(1./24+r.hi*(1./120)+rr*(1./720)))
	t := expTable[n&(expSteps-1)]
	linear := product(t.hi, r.hi)
	head := orderedSum(t.hi, linear.hi)
	head.lo += linear.lo + t.lo + (t.lo*r.hi + head.hi*r.lo)
	e = withTail(head, t.hi*tail)
	e.err += math.Abs(k) * 0x1p-110 // error of the argument reduction
	return e, n >> 8
}

// roundScaled is like round, but rounds the estimate multiplied by 2^exponent.
func (e estimate) roundScaled(exponent int) (float64, bool) {
	if exponent > -1022 {
		y, ok := e.round()
		half := exponent >> 1
		return y * powerOfTwo(half) * powerOfTwo(exponent-half), ok
	}
	// In units of 2^-1022, subnormal numbers are spaced as the numbers between 1 and 2 are.
	unit := powerOfTwo(exponent + 1022)
	e = estimate{pair{float64(e.hi * unit), e.lo * unit}, e.err*unit + pairError}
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
	e, exponent := exp(pair{hi: x})
	if y, ok := e.roundScaled(exponent); ok {
		return y
	}
	return toFloat(slowExp(exact(x)))
}

// hyperbolic estimates sinh and cosh of a positive number, both to be multiplied by 2^exponent.
func hyperbolic(x float64) (sinh, cosh estimate, exponent int) {
	if x < 0x1p-6 { // Use series, since e^x and e^-x would cancel.
		square := product(x, x)
		xx := square.hi
		sinh = withTail(pair{hi: x}, x*xx*(1./6+xx*(1./120+xx*(1./5040+xx*(1./362880)))))
		head := pair{hi: 1}.plus(pair{xx / 2, square.lo / 2})
		cosh = withTail(head, xx*xx*(1./24+xx*(1./720+xx*(1./40320))))
		return sinh, cosh, 0
	}
	up, exponent := exp(pair{hi: x})
	down := pair{hi: powerOfTwo(max(-2*exponent, -200))}.over(up.pair)
	less, more := orderedSum(up.hi, -down.hi), orderedSum(up.hi, down.hi)
	less.lo += up.lo - down.lo
	more.lo += up.lo + down.lo
	return estimate{less, 2 * up.err}, estimate{more, 2 * up.err}, exponent - 1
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
	sinh, _, exponent := hyperbolic(size)
	if y, ok := sinh.roundScaled(exponent); ok {
		return math.Copysign(y, x)
	}
	return toFloat(slowHyperbolic(x, -1))
}

// Cosh returns the hyperbolic cosine of x.
func Cosh(x float64) float64 {
	if !(math.Abs(x) < expMax) {
		return math.Cosh(x)
	}
	_, cosh, exponent := hyperbolic(math.Abs(x))
	if y, ok := cosh.roundScaled(exponent); ok {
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
	sinh, cosh, _ := hyperbolic(size)
	if y, ok := quotient(sinh, cosh).round(); ok {
		return math.Copysign(y, x)
	}
	return toFloat(quo(slowHyperbolic(x, -1), slowHyperbolic(x, 1)))
}
