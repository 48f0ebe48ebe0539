package numeric_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"valkey/server/search/numeric"
	"valkey/store/mem"
)

// TestAgainstList compares range queries with a plain list. It tries narrow ranges, which the index reads from its
// sorted tree, and wide ones, for which it scans all numbers.
func TestAgainstList(t *testing.T) {
	arena, err := mem.New(mem.Options{ReserveBytes: 1 << 30})
	if err != nil {
		t.Fatal(err)
	}
	defer arena.Close()
	x, rng := numeric.New(arena), rand.New(rand.NewPCG(1, 2))
	special := []float64{math.Inf(-1), math.Inf(1), math.Copysign(0, -1), 0, math.MaxFloat64, math.NaN()}
	draw := func(specials int) float64 {
		if rng.IntN(10) == 0 {
			return special[rng.IntN(specials)]
		}
		return float64(rng.IntN(200)-100) / 2
	}
	docs := make([][]float64, 1000)
	for step := range 4000 {
		doc := rng.IntN(len(docs))
		if step%4 > 0 {
			docs[doc] = []float64{draw(len(special))}
			x.Set(uint32(doc), docs[doc][0])
		} else {
			docs[doc] = nil
			for range rng.IntN(6) {
				docs[doc] = append(docs[doc], draw(len(special)-1))
			}
			x.SetAll(uint32(doc), docs[doc])
		}

		r := numeric.Range{Min: draw(len(special) - 1), MinExcluded: rng.IntN(2) == 0, MaxExcluded: rng.IntN(2) == 0}
		r.Max = r.Min + float64(rng.IntN(3))/2
		if step%2 == 0 {
			r.Max = draw(len(special) - 1)
		}
		var want []uint32
		for doc, numbers := range docs {
			if slices.ContainsFunc(numbers, func(v float64) bool {
				return v >= r.Min && v <= r.Max && (v != r.Min || !r.MinExcluded) && (v != r.Max || !r.MaxExcluded)
			}) {
				want = append(want, uint32(doc))
			}
		}
		if got := x.Match(r).ToArray(); !slices.Equal(got, want) {
			t.Fatalf("step %d: %+v matches %v, want %v", step, r, got, want)
		}
	}
}

func TestParse(t *testing.T) {
	for text, want := range map[string]float64{
		"1e2": 100, " -0.5 ": -0.5, "+Inf": math.Inf(1), "1e999": math.Inf(1), ".5": 0.5,
		"": math.NaN(), "nan": math.NaN(), "0x1p2": math.NaN(), "1_0": math.NaN(), "1,2": math.NaN(),
	} {
		if got := numeric.Parse(text); got != want && !(math.IsNaN(got) && math.IsNaN(want)) {
			t.Errorf("%q is %v, want %v", text, got, want)
		}
	}
}
