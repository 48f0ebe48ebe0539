package crmath

import (
	"math"
	"math/big"
)

// precision is the number of bits that the slow functions work with. They lose up to 30 of them, and the hardest known
// arguments need fewer than 180 to round correctly.
const (
	precision = 256
	reliable  = precision - 40
)

func number() *big.Float             { return new(big.Float).SetPrec(precision) }
func exact(x float64) *big.Float     { return number().SetFloat64(x) }
func add(a, b *big.Float) *big.Float { return number().Add(a, b) }
func sub(a, b *big.Float) *big.Float { return number().Sub(a, b) }
func mul(a, b *big.Float) *big.Float { return number().Mul(a, b) }
func quo(a, b *big.Float) *big.Float { return number().Quo(a, b) }

// toFloat rounds a result to a float64. It first rounds off the unreliable bits, so that a power that lies exactly
// halfway between two float64s rounds to even.
func toFloat(x *big.Float) float64 {
	f, _ := x.SetPrec(reliable).Float64()
	return f
}

// fraction converts a fixed-point number whose binary point follows the first of words.
func fraction(words []uint64) *big.Float {
	n := new(big.Int)
	for _, w := range words {
		n.Lsh(n, 64).Or(n, new(big.Int).SetUint64(w))
	}
	f := new(big.Float).SetInt(n)
	return f.SetMantExp(f, -64*(len(words)-1))
}

var (
	bigTurns = fraction(turnsPerRadian[:])
	bigPi    = quo(exact(0.5), bigTurns)
	bigLn2   = mul(exact(2), arcSeries(quo(exact(1), exact(3)), 1))
)

// series adds up terms until they are too small to count. Term n is term n-1 times x and times a ratio of integers.
func series(first, x *big.Float, ratio func(n int64) (above, below int64)) *big.Float {
	total, term := new(big.Float).Set(first), new(big.Float).Set(first)
	spare, factor := new(big.Float), new(big.Float)
	spare.SetPrec(first.Prec())
	for n := int64(1); term.Sign() != 0 && total.MantExp(nil)-term.MantExp(nil) < int(first.Prec()); n++ {
		above, below := ratio(n)
		term.Mul(spare.Mul(term, x), factor.SetInt64(above))
		term.Set(spare.Quo(term, factor.SetInt64(below)))
		total.Set(spare.Add(total, term))
	}
	return total
}

// arcSeries returns atanh(x) if sign is 1, and atan(x) if it is -1. x must be small, and sets the precision.
func arcSeries(x *big.Float, sign int64) *big.Float {
	return series(x, new(big.Float).Mul(x, x), func(n int64) (int64, int64) { return sign * (2*n - 1), 2*n + 1 })
}

func slowExp(x *big.Float) *big.Float {
	rough, _ := x.Float64()
	k := math.Round(rough / math.Ln2)
	y := series(exact(1), sub(x, mul(exact(k), bigLn2)), func(n int64) (int64, int64) { return 1, n })
	return y.SetMantExp(y, int(k))
}

// slowHyperbolic is cosh(x) for a sign of 1 and sinh(x) for -1.
func slowHyperbolic(x, sign float64) *big.Float {
	up := slowExp(exact(x))
	return mul(add(up, quo(exact(sign), up)), exact(0.5))
}

func slowLog(x float64) *big.Float {
	m, e := math.Frexp(x)
	if m < math.Sqrt2/2 {
		m, e = 2*m, e-1
	}
	half := arcSeries(quo(exact(m-1), add(exact(m), exact(1))), 1)
	return add(add(half, half), mul(exact(float64(e)), bigLn2))
}

// slowSin returns sin(x + 2π·turns).
func slowSin(x, turns float64) *big.Float {
	halves := new(big.Float).Mul(bigTurns, exact(x))
	halves.Add(halves, exact(turns)).SetMantExp(halves, 1)
	whole, _ := new(big.Float).Add(halves, exact(math.Copysign(0.5, float64(halves.Sign())))).Int(nil)
	r := mul(sub(halves, new(big.Float).SetInt(whole)), bigPi)
	if whole.Bit(0) == 1 {
		r.Neg(r)
	}
	return series(r, mul(r, r), func(n int64) (int64, int64) { return -1, 2 * n * (2*n + 1) })
}

func slowOtherLeg(x float64) *big.Float { return number().Sqrt(sub(exact(1), mul(exact(x), exact(x)))) }

// slowAtan2 is the angle of a point with y >= 0.
func slowAtan2(y, x *big.Float) *big.Float {
	if x.Sign() < 0 {
		return sub(bigPi, slowAtan2(y, number().Neg(x)))
	}
	const halvings = 3 // Each addition of the radius to x halves the angle.
	for range halvings {
		x = add(x, number().Sqrt(add(mul(x, x), mul(y, y))))
	}
	return mul(arcSeries(quo(y, x), -1), exact(1<<halvings))
}
