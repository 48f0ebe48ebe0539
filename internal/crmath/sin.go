package crmath

import (
	"math"
	"math/bits"
)

// A full turn is divided into 4*quarter steps. sinTable holds the sine of steps 0 to quarter.
const (
	quarter  = 256
	stepBits = 10
)

// angle is a whole number of steps plus a remainder, rest, in radians, which is at most half a step: 2^-8.3.
type angle struct {
	steps int
	rest  pair
}

// restError bounds the absolute error of angle.rest. It comes on top of the relative error of the double-double type
// [pair].
const restError = 0x1p-120

// reduce splits a positive, finite angle in radians into steps and a remainder.
func reduce(x float64) angle {
	if x > 0x1p30 {
		return reduceHuge(x)
	}
	k, steps := nearest(x * (2 * quarter / math.Pi))
	middle := product(k, step[1])
	rest := sum(math.FMA(-k, step[0], x), -middle.hi)
	rest.lo -= middle.lo + k*step[2]
	return angle{steps, rest}
}

// reduceHuge is Payne and Hanek's reduction: it multiplies by those bits of 1/2π that decide the fraction of a turn.
func reduceHuge(x float64) angle {
	mantissa := math.Float64bits(x)&(1<<52-1) | 1<<52
	first := int(math.Float64bits(x)>>52) - 1075 + 64 // turnsPerRadian starts with a word of zeros
	word := func(i int) uint64 {
		i, shift := i+first/64, first%64
		return turnsPerRadian[i]<<shift | turnsPerRadian[i+1]>>(64-shift)
	}
	carry, low := bits.Mul64(mantissa, word(2))
	high, middle := bits.Mul64(mantissa, word(1))
	middle, carry = bits.Add64(middle, carry, 0)
	high += mantissa*word(0) + carry

	// The top bits count steps. The other bits are a signed fraction of a step, converted in parts that fit a float64.
	steps := int((high + 1<<(63-stepBits)) >> (64 - stepBits))
	high, middle = high<<stepBits|middle>>(64-stepBits), middle<<stepBits|low>>(64-stepBits)
	fraction := sum(float64(int64(high)>>16)*0x1p-48, float64(high&0xffff<<32|middle>>32)*0x1p-96)
	fraction.lo += float64(middle&0xffffffff) * 0x1p-128
	return angle{steps, fraction.times(pair{step[0], step[1]})}
}

// sinOfStep looks up the sine of a whole number of steps.
func sinOfStep(steps int) pair {
	i := steps & (2*quarter - 1)
	s := sinTable[min(i, 2*quarter-i)]
	if steps&(2*quarter) != 0 {
		return s.neg()
	}
	return s
}

// sin estimates sin(a+r) = sin(a) + cos(a)*r + sin(a)*(cos(r)-1) + cos(a)*(sin(r)-r).
func sin(steps int, r pair) estimate {
	s, c := sinOfStep(steps), sinOfStep(steps+quarter)
	rr := r.hi * r.hi
	even := s.hi * rr * (-1./2 + rr*(1./24-rr*(1./720)))
	odd := c.hi * r.hi * rr * (-1./6 + rr*(1./120-rr*(1./5040)))
	linear := product(c.hi, r.hi)
	head := orderedSum(s.hi, linear.hi)
	head.lo += linear.lo + s.lo + (c.lo*r.hi + r.lo*(c.hi-s.hi*r.hi))
	// The sum of the even terms is zero or at least three times that of the odd ones, so they do not cancel.
	e := withTail(head, even+odd)
	e.err += restError
	return e
}

// Sin returns the sine of x radians.
func Sin(x float64) float64 {
	size := math.Abs(x)
	switch {
	case size < tiny:
		return x
	case !positiveAndFinite(size):
		return math.Sin(x)
	}
	a := reduce(size)
	if y, ok := sin(a.steps, a.rest).round(); ok {
		return y * math.Copysign(1, x)
	}
	return toFloat(slowSin(x, 0))
}

// Cos returns the cosine of x radians.
func Cos(x float64) float64 {
	size := math.Abs(x)
	if !positiveAndFinite(size) {
		return math.Cos(x)
	}
	a := reduce(size)
	if y, ok := sin(a.steps+quarter, a.rest).round(); ok {
		return y
	}
	return toFloat(slowSin(x, 0.25))
}

// Tan returns the tangent of x radians.
func Tan(x float64) float64 {
	size := math.Abs(x)
	switch {
	case size < tiny:
		return x
	case !positiveAndFinite(size):
		return math.Tan(x)
	}
	a := reduce(size)
	if y, ok := quotient(sin(a.steps, a.rest), sin(a.steps+quarter, a.rest)).round(); ok {
		return y * math.Copysign(1, x)
	}
	return toFloat(quo(slowSin(x, 0), slowSin(x, 0.25)))
}
