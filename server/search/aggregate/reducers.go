package aggregate

import (
	"math"
	"slices"
	"strings"

	"valkey/server/search/schema"
)

// accumulator is the state of a reducer in one group.
type accumulator interface {
	// add is given the reducer's operands for a row; by is Missing except for FIRST_VALUE … BY.
	add(r *run, v, by Value)
	result() Value
}

// reduce is a REDUCE clause.
type reduce struct {
	// name is the reducer's function, in upper case.
	name string
	// words holds the function's arguments as written.
	words []string
	// operands holds the arguments that are evaluated for each row. There are at most two.
	operands []string
	// as is the name that AS gives the result, or empty without AS.
	as    string
	start func() accumulator
}

// reducers maps each reducer's name to the argument counts that it accepts and a constructor for its initial state.
var reducers = map[string]struct {
	counts []int
	// start is nil for a reducer whose initial state depends on its arguments.
	start func() accumulator
}{
	"QUANTILE":          {[]int{2, 3}, nil},
	"RANDOM_SAMPLE":     {[]int{2}, nil},
	"COUNT_DISTINCTISH": {[]int{1}, func() accumulator { return &distinct{} }},
	"COUNT":             {[]int{0}, func() accumulator { return new(count) }},
	"COUNT_DISTINCT":    {[]int{1}, func() accumulator { return &distinct{} }},
	"TOLIST":            {[]int{1}, func() accumulator { return &distinct{items: &[]Value{}} }},
	"SUM":               {[]int{1}, func() accumulator { return &moments{of: (*moments).total} }},
	"AVG":               {[]int{1}, func() accumulator { return &moments{of: (*moments).average} }},
	"STDDEV":            {[]int{1}, func() accumulator { return &moments{of: (*moments).deviation} }},
	"MIN":               {[]int{1}, func() accumulator { return &first{byValue: true} }},
	"MAX":               {[]int{1}, func() accumulator { return &first{byValue: true, descending: true} }},
	"FIRST_VALUE":       {[]int{1, 3, 4}, func() accumulator { return &first{} }},
}

func takeReduce(args *schema.Args) (r reduce, err error) {
	word, err := args.Next()
	if err != nil {
		return r, inContext(err, "Missing Reducer name")
	}
	name := strings.ToUpper(word)
	kind, ok := reducers[name]
	if !ok {
		return r, schema.Errorf("reducer function `%s` not found", word)
	}
	list, err := takeList(args)
	if err != nil {
		return r, err
	}
	if !slices.Contains(kind.counts, list.Left()) {
		return r, schema.Errorf("incorrect number of arguments (%d) to reducer %s", list.Left(), name)
	}
	r = reduce{name: name, words: list.Words, operands: list.Words[:min(1, list.Left())], start: kind.start}
	switch {
	case name == "QUANTILE":
		r.start, err = startQuantile(r.words[1])
	case name == "RANDOM_SAMPLE":
		r.start, err = startSample(r.words[1])
	case len(r.words) > 1:
		err = r.takeOrder(r.words)
	}
	if err == nil && args.Take("AS") {
		r.as, err = args.Next()
	}
	return r, err
}

// label returns the name of the reducer's column.
func (r *reduce) label(redis bool) string {
	switch {
	case r.as != "":
		return r.as
	case redis:
		words := make([]string, len(r.words))
		for i, word := range r.words {
			words[i] = strings.TrimLeft(word, "@")
		}
		return "__generated_alias" + strings.ToLower(r.name+strings.Join(words, ","))
	case r.name == "FIRST_VALUE":
		return r.name + "(" + strings.Join(r.operands, ",") + ")"
	}
	return r.name + "(" + strings.Join(r.words, ",") + ")"
}

// takeOrder reads the arguments of FIRST_VALUE: operand BY operand [ASC|DESC].
func (r *reduce) takeOrder(words []string) error {
	if !strings.EqualFold(words[1], "BY") {
		return errFirstBy
	}
	rest := schema.Args{Words: words[3:]}
	descending := !rest.Take("ASC") && rest.Take("DESC")
	if rest.More() {
		return errFirstOrder
	}
	r.operands = []string{words[0], words[2]}
	r.start = func() accumulator { return &first{descending: descending} }
	return nil
}

type count int

func (c *count) add(*run, Value, Value) { *c++ }
func (c *count) result() Value          { return number(float64(*c)) }

// distinct is the accumulator that counts distinct values or, for TOLIST, lists them. A list value contributes each of
// its items.
type distinct struct {
	seen map[Value]bool
	// items lists the values in the order in which they were first seen. It is nil if they are only counted.
	items *[]Value
}

func (d *distinct) add(r *run, v, _ Value) {
	for _, item := range v.Items() {
		d.add(r, item, Value{})
	}
	key := v
	if math.IsNaN(v.number) { // NaN is unequal to itself, so it cannot be a map key.
		key = null()
	}
	if !v.isScalar() || d.seen[key] || !r.take(3*valueBytes+len(v.text)) {
		return
	}
	if d.seen == nil {
		d.seen = map[Value]bool{}
		r.take(8 * valueBytes)
	}
	d.seen[key] = true
	if d.items != nil {
		*d.items = append(*d.items, v)
	}
}

func (d *distinct) result() Value {
	if d.items != nil {
		return Value{Kind: List, list: d.items}
	}
	return number(float64(len(d.seen)))
}

// moments sums the values that are numbers, and their squared deviations by Welford's method, which stays exact for
// values that are large and close, such as timestamps.
type moments struct {
	count, sum, mean, squares float64
	of                        func(*moments) float64
}

func (m *moments) add(_ *run, v, _ Value) {
	if n, ok := v.toNumber(); ok {
		m.count++
		m.sum += n
		step := n - m.mean
		m.mean += step / m.count
		m.squares += step * (n - m.mean)
	}
}

func (m *moments) result() Value      { return number(m.of(m)) }
func (m *moments) total() float64     { return m.sum }
func (m *moments) average() float64   { return m.sum / max(m.count, 1) }
func (m *moments) deviation() float64 { return math.Sqrt(m.squares / max(m.count-1, 1)) }

// orNaN wraps the result function of, so that it returns NaN for a group without any number.
func orNaN(of func(*moments) float64) func(*moments) float64 {
	return func(m *moments) float64 {
		if m.count == 0 {
			return math.NaN()
		}
		return of(m)
	}
}

// first is the accumulator of FIRST_VALUE, MIN and MAX. It keeps the value of the row that sorts first; the earliest
// row wins a tie.
type first struct {
	byValue, descending bool
	seen                bool
	value, by           Value
}

func (f *first) add(r *run, v, by Value) {
	if f.byValue {
		by = v
	}
	if !f.seen || order(r.read(by), f.by, f.descending) < 0 {
		r.release(f.value.bytes() + f.by.bytes())
		r.take(v.bytes() + by.bytes())
		f.seen = true
		f.value = v
		f.by = by
	}
}

func (f *first) result() Value { return f.value }

// extreme is the accumulator of MIN and MAX as Redis computes them. It considers only values that convert to numbers,
// and its result is infinite if there are none.
type extreme struct {
	n    float64
	pick func(a, b float64) float64
}

// redisReducers replaces the reducers that behave differently with Source.Redis. They consider only numbers, and do not
// return 0 for a group without any.
var redisReducers = map[string]func() accumulator{
	"SUM": func() accumulator { return &moments{of: orNaN((*moments).total)} },
	"AVG": func() accumulator { return &moments{of: orNaN((*moments).average)} },
	"MIN": func() accumulator { return &extreme{math.Inf(1), math.Min} },
	"MAX": func() accumulator { return &extreme{math.Inf(-1), math.Max} },
}

func (e *extreme) add(_ *run, v, _ Value) {
	if n, ok := v.toNumber(); ok && !math.IsNaN(n) {
		e.n = e.pick(e.n, n)
	}
}

func (e *extreme) result() Value { return number(e.n) }
