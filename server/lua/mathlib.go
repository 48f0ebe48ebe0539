package lua

import (
	"math"

	"valkey/internal/crmath"
)

// openMath registers the math library in the same order as Valkey, since pairs(math) reveals that order.
func openMath(s *State) {
	t := s.NewTable(0, len(mathFunctions))
	for _, f := range mathFunctions {
		s.Register(t, f.name, f.f)
		t.GetText(f.name).Function().unary = f.unary
	}
	t.SetText("pi", Number(math.Pi))
	t.SetText("huge", Number(math.Inf(1)))
	t.SetText("mod", t.GetText("fmod"))
	s.globals.SetText("math", t.Value())
}

type mathFunction struct {
	name  string
	f     GoFunction
	unary func(float64) float64
}

var mathFunctions = []mathFunction{
	unary("abs", math.Abs),
	unary("acos", partial(crmath.Acos, math.NaN())),
	unary("asin", partial(crmath.Asin, math.NaN())),
	{name: "atan2", f: ofTwo(func(y, x float64) float64 { return withNaN(crmath.Atan2(y, x), x, y) })},
	unary("atan", partial(crmath.Atan, math.NaN())),
	unary("ceil", math.Ceil),
	unary("cosh", partial(crmath.Cosh, math.NaN())),
	unary("cos", partial(crmath.Cos, invalidNaN())),
	unary("deg", func(x float64) float64 { return x / (math.Pi / 180) }),
	unary("exp", partial(crmath.Exp, math.NaN())),
	unary("floor", math.Floor),
	{name: "fmod", f: ofTwo(remainder)},
	{name: "frexp", f: mathFrexp},
	{name: "ldexp", f: mathLdexp},
	unary("log10", partial(crmath.Log10, math.NaN())),
	unary("log", partial(crmath.Log, invalidNaN())),
	{name: "max", f: mathMax},
	{name: "min", f: mathMin},
	{name: "modf", f: mathModf},
	{name: "pow", f: ofTwo(power)},
	unary("rad", func(x float64) float64 { return x * (math.Pi / 180) }),
	{name: "random", f: mathRandom},
	{name: "randomseed", f: mathRandomSeed},
	unary("sinh", partial(crmath.Sinh, math.NaN())),
	unary("sin", partial(crmath.Sin, invalidNaN())),
	unary("sqrt", partial(math.Sqrt, invalidNaN())),
	unary("tanh", crmath.Tanh),
	unary("tan", partial(crmath.Tan, invalidNaN())),
}

func unary(name string, f func(float64) float64) mathFunction {
	return mathFunction{name: name, unary: f, f: func(s *State) int {
		s.Push(Number(f(s.ArgNumber(1))))
		return 1
	}}
}

func ofTwo(f func(x, y float64) float64) GoFunction {
	return func(s *State) int {
		x := s.ArgNumber(1)
		s.Push(Number(f(x, s.ArgNumber(2))))
		return 1
	}
}

// invalidNaN returns the NaN that C yields for an invalid operation: the processor's default NaN, which prints as -nan
// on amd64 and as nan on arm64.
func invalidNaN() float64 {
	infinity := math.Inf(1)
	return difference(infinity, infinity)
}

// difference is not inlined, so that the processor computes it and not the compiler.
//
//go:noinline
func difference(x, y float64) float64 { return x - y }

// partial wraps f to return the same NaNs as C: a NaN argument is returned unchanged, and any other NaN result is
// replaced by the parameter undefined.
func partial(f func(float64) float64, undefined float64) func(float64) float64 {
	return func(x float64) float64 {
		if r := f(x); r == r {
			return r
		}
		if x != x {
			return x
		}
		return undefined
	}
}

// withNaN returns r unless it is NaN. In that case it returns the NaN that C would: x or else y if that is NaN, or else
// invalidNaN.
func withNaN(r, x, y float64) float64 {
	switch {
	case r == r:
		return r
	case x != x:
		return x
	case y != y:
		return y
	}
	return invalidNaN()
}

func power(x, y float64) float64 {
	if x != x && math.Abs(crmath.Mod(y, 2)) == 1 {
		return math.Abs(x) // C's pow drops the sign of a NaN for an odd exponent.
	}
	return withNaN(crmath.Pow(x, y), x, y)
}

// modulo is Lua's % operator. The float64 conversion rounds the product, which the compiler could otherwise fuse with
// the subtraction on some processors.
func modulo(x, y float64) float64 { return x - float64(math.Floor(x/y)*y) }

func remainder(x, y float64) float64 { return withNaN(crmath.Mod(x, y), x, y) }

func mathLdexp(s *State) int {
	x := s.ArgNumber(1)
	s.Push(Number(math.Ldexp(x, s.ArgInt(2))))
	return 1
}

func mathRandomSeed(s *State) int {
	s.machine.random.Seed(int32(s.ArgInt(1)))
	return 0
}

func mathFrexp(s *State) int {
	f, e := math.Frexp(s.ArgNumber(1))
	s.Push(Number(f))
	s.Push(Int(e))
	return 2
}

func mathModf(s *State) int {
	x := s.ArgNumber(1)
	whole, part := math.Trunc(x), 0.0
	if !math.IsInf(x, 0) {
		part = x - whole
	}
	s.Push(Number(whole))
	s.Push(Number(math.Copysign(part, x)))
	return 2
}

func mathMax(s *State) int {
	most := s.ArgNumber(1)
	for i := 2; i <= s.args; i++ {
		if x := s.ArgNumber(i); x > most {
			most = x
		}
	}
	s.Push(Number(most))
	return 1
}

func mathMin(s *State) int {
	least := s.ArgNumber(1)
	for i := 2; i <= s.args; i++ {
		if x := s.ArgNumber(i); x < least {
			least = x
		}
	}
	s.Push(Number(least))
	return 1
}

func mathRandom(s *State) int {
	r := s.machine.random.Float()
	switch s.args {
	case 0:
		s.Push(Number(r))
	case 1:
		high := s.ArgInt(1)
		if high < 1 {
			s.ArgError(1, "interval is empty")
		}
		s.Push(Number(math.Floor(r*float64(high)) + 1))
	case 2:
		low, high := s.ArgInt(1), s.ArgInt(2)
		if low > high {
			s.ArgError(2, "interval is empty")
		}
		size := int32(high - low + 1) // This overflows like C's int.
		s.Push(Number(math.Floor(r*float64(size)) + float64(low)))
	default:
		s.Errorf("wrong number of arguments")
	}
	return 1
}

func openOS(s *State) {
	t := s.NewTable(0, 1)
	s.Register(t, "clock", func(s *State) int {
		s.Push(Number(s.machine.clock().Seconds()))
		return 1
	})
	s.globals.SetText("os", t.Value())
}
