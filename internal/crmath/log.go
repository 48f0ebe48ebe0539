package crmath

import (
	"math"
	"math/bits"
)

// logTable holds -log(i/logSteps) for i from logFirst to 2*logFirst, so i/logSteps ranges from √½ to √2.
const (
	logSteps = 256
	logFirst = 181
)

// log estimates the logarithm of a positive, finite number. With x = 2^e * m and c near 1/m, it is
// e*log(2) - log(c) + log(1+r), where r = m*c-1 is exact and below 2^-8.5.
func log(x float64) estimate {
	e := 0
	if x < 0x1p-1022 {
		x, e = x*0x1p52, -52
	}
	const rootOfHalf = 0x3fe6a09e667f3bcd
	raw := math.Float64bits(x)
	shift := int64(raw-rootOfHalf) >> 52
	m := math.Float64frombits(raw - uint64(shift)<<52)
	c, i := nearest(logSteps / m)
	r := math.FMA(m, c/logSteps, -1)

	exponent := float64(e + int(shift))
	t := logTable[i-logFirst]
	whole := product(exponent, ln2.hi)
	square := product(r, r)
	a := orderedSum(whole.hi, t.hi)
	b := orderedSum(r, -square.hi/2)
	head := sum(a.hi, b.hi)
	head.lo += (whole.lo + exponent*ln2.lo + t.lo) + (a.lo + b.lo - square.lo/2)
	rr := square.hi
	return withTail(head, r*rr*(1./3-r*(1./4)+rr*(1./5-r*(1./6)+rr*(1./7-r*(1./8)+rr*(1./9)))))
}

func positiveAndFinite(x float64) bool { return x > 0 && x <= math.MaxFloat64 }

// Log returns the natural logarithm of x.
func Log(x float64) float64 {
	if !positiveAndFinite(x) {
		return math.Log(x)
	}
	if y, ok := log(x).round(); ok {
		return y
	}
	return toFloat(slowLog(x))
}

// Log10 returns the decimal logarithm of x.
func Log10(x float64) float64 {
	if !positiveAndFinite(x) {
		return math.Log(x)
	}
	e := log(x)
	if y, ok := (estimate{e.times(log10OfE), e.err}).round(); ok {
		return y
	}
	return toFloat(quo(slowLog(x), slowLog(10)))
}

// Pow returns x^y.
func Pow(x, y float64) float64 {
	switch {
	case y == 2:
		return x * x
	case !positiveAndFinite(math.Abs(x)) || !positiveAndFinite(math.Abs(y)):
		return math.Pow(x, y)
	case x > 0:
		return pow(x, y)
	case y != math.Trunc(y):
		return math.NaN()
	case y/2 != math.Trunc(y/2):
		return -pow(-x, y)
	}
	return pow(-x, y)
}

// pow is Pow for a positive x and a finite y.
func pow(x, y float64) float64 {
	if y == 0.5 {
		return math.Sqrt(x)
	}
	if z, ok := exactPower(x, y); ok {
		return z
	}
	l := log(x)
	t := product(y, l.hi)
	t.lo += y * l.lo
	switch {
	case t.hi >= expMax:
		return math.Inf(1)
	case t.hi <= expMin:
		return 0
	}
	e, exponent := exp(t)
	e.err += 2 * math.Abs(y) * l.err // An error in the exponent is a relative error in the estimate, which is below 2.
	if z, ok := e.roundScaled(exponent); ok {
		return z
	}
	return toFloat(slowExp(mul(exact(y), slowLog(x))))
}

// exactPower computes x^y for a small integer y by multiplication, if only the last product needs rounding. That is
// fast, and such powers, 10^23 among them, can lie exactly halfway between two float64s, where no estimate can decide.
func exactPower(x, y float64) (z float64, ok bool) {
	if !(y >= 1 && y <= 64) || float64(int(y)) != y {
		return 0, false
	}
	p, n := pair{hi: x}, uint(int(y))
	for bit := uint(1) << bits.Len(n) >> 2; bit > 0; bit >>= 1 {
		if p.lo != 0 {
			return 0, false
		}
		p = product(p.hi, p.hi)
		if n&bit == 0 {
			continue
		}
		if p.lo != 0 {
			return 0, false
		}
		p = product(p.hi, x)
	}
	return p.hi, p.hi > 0x1p-900 // Below 2^-900, p.lo may have underflowed.
}

// Mod returns the same exact result as math.Mod, but much faster.
func Mod(x, y float64) float64 {
	a, b := math.Abs(x), math.Abs(y)
	if !(a < b*0x1p52 && b <= math.MaxFloat64) {
		return math.Mod(x, y)
	}
	r := math.FMA(-math.Trunc(a/b), b, a)
	if r < 0 { // the quotient was rounded up to an integer
		r += b
	}
	return math.Copysign(r, x)
}
