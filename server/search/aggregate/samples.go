package aggregate

import (
	"math"
	"slices"

	"valkey/internal/splitmix"
	"valkey/server/search/schema"
)

// quantile is the accumulator of QUANTILE. It keeps all numbers, and returns the smallest one that at least the
// fraction share of them do not exceed. A list value contributes each of its items.
type quantile struct {
	share   float64
	numbers []float64
}

func startQuantile(word string) (func() accumulator, error) {
	share, err := schema.Amount(word, 1)
	if err != nil {
		return nil, errQuantile
	}
	return func() accumulator { return &quantile{share: share} }, nil
}

func (q *quantile) add(r *run, v, _ Value) {
	for _, item := range v.Items() {
		q.add(r, item, Value{})
	}
	// A number counts twice its size, to allow for the slice's spare capacity.
	if n, ok := v.toNumber(); ok && !math.IsNaN(n) && r.take(2*8) {
		q.numbers = append(q.numbers, n)
	}
}

func (q *quantile) result() Value {
	if len(q.numbers) == 0 {
		return number(math.NaN())
	}
	slices.Sort(q.numbers)
	return number(q.numbers[max(int(math.Ceil(q.share*float64(len(q.numbers))))-1, 0)])
}

// sample is the accumulator of RANDOM_SAMPLE. It picks up to size values uniformly, by reservoir sampling.
type sample struct {
	size  int
	seen  uint64
	items []Value
}

func startSample(word string) (func() accumulator, error) {
	size, err := schema.Count(word)
	if err == nil && size > sampleMax {
		err = errSampleSize
	}
	return func() accumulator { return &sample{size: size} }, err
}

func (s *sample) add(r *run, v, _ Value) {
	for _, item := range v.Items() {
		s.add(r, item, Value{})
	}
	if !v.isScalar() {
		return
	}
	s.seen++
	if len(s.items) < s.size {
		r.take(2*valueBytes + len(v.text))
		s.items = append(s.items, v)
		return
	}
	if i := splitmix.Below(&r.random, s.seen); i < uint64(s.size) {
		r.release(s.items[i].bytes())
		r.take(v.bytes())
		s.items[i] = v
	}
}

func (s *sample) result() Value { return listOf(s.items) }
