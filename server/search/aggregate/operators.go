package aggregate

import "math"

type operator struct {
	token string
	apply func(a, b Value) Value
}

// grammar defines the precedence and associativity of operators.
type grammar struct {
	// levels groups the binary operators by precedence, from the loosest to the tightest.
	levels [][]operator
	// fromRight is the index of the level that is right-associative, or -1 if none is.
	fromRight int
	// negated is the precedence level, an index into levels, at which the operand of ! is parsed.
	negated int
}

// In valkey-search, && has the same precedence as ||, ^ has the same as *, and a division by zero yields NaN.
var (
	valkeyGrammar = grammar{
		levels:    [][]operator{{or, and}, comparisons, sums, {times, {"/", arithmetic(divideOrNaN)}, modulo, power}},
		fromRight: -1, negated: 4,
	}
	redisGrammar = grammar{
		levels:    [][]operator{{or}, {and}, comparisons, sums, {times, {"/", arithmetic(divide)}, modulo}, {power}},
		fromRight: 5, negated: 2,
	}
)

var (
	or  = operator{"||", func(a, b Value) Value { return boolean(a.isTrue() || b.isTrue()) }}
	and = operator{"&&", func(a, b Value) Value { return boolean(a.isTrue() && b.isTrue()) }}
	// Tokens are tried in order, so "<=" and ">=" must precede "<" and ">".
	comparisons = []operator{
		{"==", func(a, b Value) Value { return boolean(equal(a, b)) }},
		{"!=", func(a, b Value) Value { return boolean(!equal(a, b)) }},
		{"<=", comparison(func(c int) bool { return c <= 0 })},
		{">=", comparison(func(c int) bool { return c >= 0 })},
		{"<", comparison(func(c int) bool { return c < 0 })},
		{">", comparison(func(c int) bool { return c > 0 })},
	}
	sums = []operator{
		{"+", arithmetic(func(x, y float64) float64 { return x + y })},
		{"-", arithmetic(func(x, y float64) float64 { return x - y })},
	}
	times  = operator{"*", arithmetic(func(x, y float64) float64 { return x * y })}
	modulo = operator{"%", arithmetic(math.Mod)}
	power  = operator{"^", arithmetic(func(x, y float64) float64 { return signedNaN(math.Pow(x, y)) })}
)

func equal(a, b Value) bool {
	return a.isNil() && b.isNil() || a.isScalar() && b.isScalar() && compare(a, b) == 0
}

func comparison(holds func(c int) bool) func(a, b Value) Value {
	return func(a, b Value) Value { return boolean(a.isScalar() && b.isScalar() && holds(compare(a, b))) }
}

func arithmetic(f func(x, y float64) float64) func(a, b Value) Value {
	return func(a, b Value) Value {
		x, xOK := a.toNumber()
		y, yOK := b.toNumber()
		if !xOK || !yOK {
			return null()
		}
		return number(f(x, y))
	}
}

func divide(x, y float64) float64 { return signedNaN(x / y) }

func divideOrNaN(x, y float64) float64 {
	if y == 0 {
		return math.NaN()
	}
	return x / y
}

// signedNaN makes a NaN negative, as C's math functions do for an argument outside their domain. The sign shows in
// replies as "-nan".
func signedNaN(n float64) float64 {
	if math.IsNaN(n) {
		return math.Copysign(n, -1)
	}
	return n
}
