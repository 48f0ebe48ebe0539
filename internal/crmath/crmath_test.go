package crmath

import (
	"flag"
	"math"
	"math/big"
	"math/rand/v2"
	"strconv"
	"testing"
)

var samples = flag.Int("samples", 1500, "arguments for each function")

// function is a function under test. Its arguments have magnitudes between 2^low and 2^high.
type function struct {
	name      string
	fast, std func(float64) float64
	slow      func(float64) *big.Float
	low, high float64
}

var functions = []function{
	{"exp", Exp, math.Exp, func(x float64) *big.Float { return slowExp(exact(x)) }, -60, 9.6},
	{"log", Log, math.Log, slowLog, -1074, 1023},
	{"log10", Log10, math.Log10, func(x float64) *big.Float { return quo(slowLog(x), slowLog(10)) }, -1074, 1023},
	{"sin", Sin, math.Sin, func(x float64) *big.Float { return slowSin(x, 0) }, -30, 1023},
	{"cos", Cos, math.Cos, func(x float64) *big.Float { return slowSin(x, 0.25) }, -30, 1023},
	{"tan", Tan, math.Tan, func(x float64) *big.Float { return quo(slowSin(x, 0), slowSin(x, 0.25)) }, -30, 60},
	{"asin", Asin, math.Asin, func(x float64) *big.Float { return slowAtan2(exact(x), slowOtherLeg(x)) }, -30, 0},
	{"acos", Acos, math.Acos, func(x float64) *big.Float { return slowAtan2(slowOtherLeg(x), exact(x)) }, -60, 0},
	{"atan", Atan, math.Atan, func(x float64) *big.Float { return slowAtan2(exact(x), exact(1)) }, -70, 70},
	{"sinh", Sinh, math.Sinh, func(x float64) *big.Float { return slowHyperbolic(x, -1) }, -30, 9.5},
	{"cosh", Cosh, math.Cosh, func(x float64) *big.Float { return slowHyperbolic(x, 1) }, -30, 9.5},
	{"tanh", Tanh, math.Tanh, func(x float64) *big.Float {
		return quo(slowHyperbolic(x, -1), slowHyperbolic(x, 1))
	}, -30, 5},
}

// argument draws a random argument: from the whole range, from everyday magnitudes, or from near 1.
func argument(rng *rand.Rand, low, high float64) float64 {
	x := math.Exp2(low + rng.Float64()*(high-low))
	switch rng.IntN(4) {
	case 0, 1:
		x = math.Exp2(min(high, 6) - 14*rng.Float64())
	case 2:
		x = 1 - math.Exp2(-50*rng.Float64())
	}
	return x * float64(1-2*rng.IntN(2))
}

func same(a, b float64) bool { return math.Float64bits(a) == math.Float64bits(b) || a != a && b != b }

func TestFastAgreesWithSlow(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for _, f := range functions {
		for range *samples {
			x := argument(rng, f.low, f.high)
			if math.IsNaN(f.std(x)) {
				x = -x
			}
			if got, want := f.fast(x), toFloat(f.slow(x)); !same(got, want) {
				t.Fatalf("%s(%x) = %x, want %x", f.name, x, got, want)
			}
		}
	}
	for range *samples {
		x, y := math.Abs(argument(rng, -1074, 1023)), argument(rng, -10, 10)
		if rng.IntN(4) == 0 {
			y = (1500*rng.Float64() - 750) / math.Log(x) // Aim at all results, including subnormal and infinite ones.
		}
		if got, want := Pow(x, y), toFloat(slowExp(mul(exact(y), slowLog(x)))); !same(got, want) {
			t.Fatalf("pow(%x, %x) = %x, want %x", x, y, got, want)
		}
		if got, want := Atan2(x, y), toFloat(slowAtan2(exact(x), exact(y))); !same(got, want) {
			t.Fatalf("atan2(%x, %x) = %x, want %x", x, y, got, want)
		}
		if got, want := Mod(y, x), math.Mod(y, x); !same(got, want) {
			t.Fatalf("mod(%x, %x) = %x, want %x", y, x, got, want)
		}
	}
}

// TestErrorBoundsHold checks the error bounds that rounding relies on. A bound that is too small spoils so few results
// that comparing results would rarely reveal it.
func TestErrorBoundsHold(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 4))
	worst := map[string]float64{}
	check := func(name string, x float64, e estimate, exponent int, truth *big.Float) {
		off, _ := sub(sub(truth.SetMantExp(truth, -exponent), exact(e.hi)), exact(e.lo)).Float64()
		if math.Abs(off) > e.err {
			t.Fatalf("%s(%x) is off by %g, bound %g", name, x, off, e.err)
		}
		worst[name] = max(worst[name], math.Abs(off)/e.err)
	}
	for range *samples {
		x := argument(rng, -27, 9.4)
		e, exponent := exp(pair{hi: x})
		check("exp", x, e, exponent, slowExp(exact(x)))
		x = math.Abs(x)
		sinh, cosh, exponent := hyperbolic(x)
		check("sinh", x, sinh, exponent, slowHyperbolic(x, -1))
		check("cosh", x, cosh, exponent, slowHyperbolic(x, 1))
		x = math.Abs(argument(rng, -1074, 1023))
		check("log", x, log(x), 0, slowLog(x))
		x = math.Abs(argument(rng, -27, 100))
		if rng.IntN(4) == 0 {
			x = float64(1+rng.IntN(1<<rng.IntN(40))) * (math.Pi / (2 * quarter)) // almost a whole number of steps
		}
		a := reduce(x)
		check("sin", x, sin(a.steps, a.rest), 0, slowSin(x, 0))
		x = argument(rng, -27, 0)
		check("acos", x, atan2(otherLeg(x), pair{hi: x}), 0, slowAtan2(slowOtherLeg(x), exact(x)))
	}
	t.Log("largest share of the bound:", worst)
}

// TestKnownValues takes its answers from the compiler's exact constants and from the literature, not from slow.go.
func TestKnownValues(t *testing.T) {
	for i, c := range [][2]float64{
		{Exp(1), math.E}, {Exp(0.5), math.SqrtE}, {Exp(0x1p-53), 1 + 0x1p-52}, {Exp(-745), 0x1p-1074},
		{Log(2), math.Ln2}, {Log(10), math.Ln10}, {Log10(2), math.Ln2 / math.Ln10},
		{Pow(8, 1./3), 2}, {Pow(4, 0.25), math.Sqrt2}, {Pow(-3, 33), -5559060566555523}, {Pow(2, -1075), 0},
		{Pow(3, 34), 16677181699666569}, {Pow(9, 17), 16677181699666569}, {Pow(81, 8.5), 16677181699666569},
		{Sin(math.Pi), 1.2246467991473532e-16}, {Sin(1e22), -0.8522008497671888}, {Cos(1), 0.5403023058681397174},
		{Cos(0x1.6ac5b262ca1ffp+849), -4.687165924254627611e-19}, {Tan(math.Pi / 2), 1.633123935319537e+16},
		{Asin(0.5), math.Pi / 6}, {Acos(-0.5), 2 * math.Pi / 3}, {Acos(0), math.Pi / 2}, {Atan(1), math.Pi / 4},
		{Atan2(-1e300, -1e300), -3 * math.Pi / 4}, {Atan2(5e-324, 5e-324), math.Pi / 4},
		{Atan2(0x3p-1074, 2), 0x1p-1074},
		{Sinh(1), (math.E - 1/math.E) / 2}, {Cosh(1), (math.E + 1/math.E) / 2},
		{Tanh(1), (math.E*math.E - 1) / (math.E*math.E + 1)},
	} {
		if c[0] != c[1] {
			t.Errorf("value %d is %v, want %v", i, c[0], c[1])
		}
	}
	for n := -323; n <= 308; n++ {
		want, _ := strconv.ParseFloat("1e"+strconv.Itoa(n), 64)
		if got := Pow(10, float64(n)); got != want || n >= -307 && Log10(want) != float64(n) {
			t.Errorf("10^%d = %v, with a logarithm of %v", n, got, Log10(want))
		}
	}
}

func TestSpecialCasesAreTheStandardOnes(t *testing.T) {
	special := []float64{0, math.Copysign(0, -1), math.Inf(1), math.Inf(-1), math.NaN()}
	for _, x := range special {
		for _, f := range functions {
			if got, want := f.fast(x), f.std(x); !same(got, want) {
				t.Errorf("%s(%v) = %v, want %v", f.name, x, got, want)
			}
		}
		for _, y := range append(special, 1, -1, 2, -3, 0.5) {
			for _, a := range [][2]float64{{x, y}, {y, x}} {
				if x, y := a[0], a[1]; !same(Pow(x, y), math.Pow(x, y)) || !same(Atan2(x, y), math.Atan2(x, y)) ||
					!same(Mod(x, y), math.Mod(x, y)) {
					t.Errorf("%v, %v: pow %v, atan2 %v, mod %v", x, y, Pow(x, y), Atan2(x, y), Mod(x, y))
				}
			}
		}
	}
}

func BenchmarkFunctions(b *testing.B) {
	for _, f := range append(functions, function{name: "pow", fast: func(x float64) float64 { return Pow(x, 1.7) }}) {
		b.Run(f.name, func(b *testing.B) {
			for i := 0; b.Loop(); i++ {
				f.fast(float64(i&0xfffff+1) / (1<<20 + 7))
			}
		})
	}
}
