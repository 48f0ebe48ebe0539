package crmath

import "math"

// atanSteps is the resolution of atanTable, which holds atan(i/atanSteps) for i up to atanSteps.
const atanSteps = 128

// atan2 estimates the angle of a point with y >= 0 whose coordinates are far from overflow and underflow.
// For y <= x it is atan(c) + atan(r), with c near y/x and r = (y-c*x)/(x+c*y) below 2^-8.
func atan2(y, x pair) estimate {
	left := x.hi < 0
	if left {
		x = x.neg()
	}
	steep := y.hi > x.hi
	if steep {
		x, y = y, x
	}
	k, i := nearest(atanSteps * y.hi / x.hi)
	c := k / atanSteps
	cx, cy := product(c, x.hi), product(c, y.hi)
	across := sum(y.hi, -cx.hi)
	across = sum(across.hi, across.lo+(y.lo-cx.lo-c*x.lo))
	along := orderedSum(x.hi, cy.hi)
	along.lo += x.lo + cy.lo + c*y.lo
	r := across.over(along)
	rr := r.hi * r.hi
	t := atanTable[i]
	head := orderedSum(t.hi, r.hi)
	head.lo += t.lo + r.lo*(1-rr)
	e := withTail(head, r.hi*rr*(-1./3+rr*(1./5-rr*(1./7-rr*(1./9)))))
	if !steep && !left {
		return e
	}
	if steep != left {
		e.pair = e.neg()
	}
	axis := pair{quarter * step[0], quarter * step[1]}
	if !steep {
		axis = pair{2 * axis.hi, 2 * axis.lo}
	}
	total := orderedSum(axis.hi, e.hi)
	total.lo += axis.lo + e.lo
	return estimate{total, e.err + pairError}
}

// Atan2 returns the angle of the point (x, y) in radians.
func Atan2(y, x float64) float64 {
	high, wide := math.Abs(y), math.Abs(x)
	switch {
	case !positiveAndFinite(high) || !positiveAndFinite(wide):
		return math.Atan2(y, x)
	case high > wide*0x1p60:
		return math.Copysign(math.Pi/2, y)
	case wide > high*0x1p60 && x < 0:
		return math.Copysign(math.Pi, y)
	case wide > high*0x1p1021: // A subnormal quotient can lie exactly halfway between two float64s.
		return math.Copysign(toFloat(mul(quo(exact(high), exact(x)), sub(exact(1), exact(0x1p-200)))), y)
	case wide > high*0x1p60:
		return y / x
	case wide > 0x1p500:
		x, high = x*0x1p-600, high*0x1p-600
	case wide < 0x1p-500:
		x, high = x*0x1p600, high*0x1p600
	}
	z, ok := atan2(pair{hi: high}, pair{hi: x}).round()
	if !ok {
		z = toFloat(slowAtan2(exact(high), exact(x)))
	}
	return math.Copysign(z, y)
}

// Atan returns the arctangent of x in radians.
func Atan(x float64) float64 {
	if size := math.Abs(x); size >= tiny && size < 0x1p60 {
		if y, ok := atan2(pair{hi: size}, pair{hi: 1}).round(); ok {
			return math.Copysign(y, x)
		}
	}
	return Atan2(x, 1)
}

// otherLeg is sqrt(1-x²) for x between -1 and 1, ends excluded.
func otherLeg(x float64) pair {
	xx := product(x, x)
	square := orderedSum(1, -xx.hi)
	square = orderedSum(square.hi, square.lo-xx.lo)
	root := math.Sqrt(square.hi)
	return pair{root, (math.FMA(-root, root, square.hi) + square.lo) / (2 * root)}
}

// Asin returns the arcsine of x in radians.
func Asin(x float64) float64 {
	size := math.Abs(x)
	var e estimate
	switch {
	case size < tiny:
		return x
	case size < 0x1p-7:
		xx := x * x
		e = withTail(pair{hi: size}, size*xx*(1./6+xx*(3./40+xx*(15./336+xx*(105./3456)))))
	case size < 1:
		e = atan2(pair{hi: size}, otherLeg(x))
	default:
		return math.Asin(x)
	}
	if y, ok := e.round(); ok {
		return math.Copysign(y, x)
	}
	return math.Copysign(toFloat(slowAtan2(exact(size), slowOtherLeg(x))), x)
}

// Acos returns the arccosine of x in radians.
func Acos(x float64) float64 {
	if !(math.Abs(x) < 1) {
		return math.Acos(x)
	}
	if y, ok := atan2(otherLeg(x), pair{hi: x}).round(); ok {
		return y
	}
	return toFloat(slowAtan2(slowOtherLeg(x), exact(x)))
}
