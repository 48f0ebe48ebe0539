package packed

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// searchable are elements of every width, among them some that agree in the bytes that a search looks at first.
var searchable = []string{
	"", "a", "ba", "aa", "0", "5", "127", "261", "-251", "4101", "65541", "16777221", "4294967301", "05",
	strings.Repeat("x", 63), strings.Repeat("x", 64), strings.Repeat("x", 126), strings.Repeat("x", 5000),
}

func TestSearchFindsWhatEqualFinds(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for round := range 2000 {
		var run []byte
		texts := make([]string, 2*rng.IntN(12))
		for i := range texts {
			texts[i] = searchable[rng.IntN(len(searchable))]
			run = Append(run, []byte(texts[i]))
		}
		text := searchable[rng.IntN(len(searchable))]
		limit := rng.IntN(30)
		back := round%2 == 1
		w := Wanted([]byte(text))
		firstKey := -1
		for i := len(texts) - 2; i >= 0; i -= 2 {
			if texts[i] == text {
				firstKey = i
			}
		}
		at, pair, ok := w.FindKey(run)
		if ok != (firstKey >= 0) || ok && (2*pair != firstKey || at != Advance(run, 0, firstKey)) {
			t.Fatalf("round %d: pair %d at %d, want element %d", round, pair, at, firstKey)
		}
		if back {
			slices.Reverse(texts)
		}
		var got, want []int
		for i := range min(limit, len(texts)) {
			if texts[i] == text {
				want = append(want, i)
			}
		}
		w.Search(run, limit, back, func(i int) bool { got = append(got, i); return true })
		if !slices.Equal(got, want) {
			t.Fatalf("round %d: found %v, want %v", round, got, want)
		}
	}
}

func TestSqueeze(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 4))
	for round := range 2000 {
		n := 1 + rng.IntN(6)
		back := round%2 == 1
		removed := 0
		var run, want []byte
		for range rng.IntN(12) {
			element := Append(nil, []byte(searchable[rng.IntN(3)]))
			kept := element
			if removed < n && len(element) == 3 {
				kept, removed = nil, removed+1
			}
			if back {
				run, want = slices.Concat(element, run), slices.Concat(kept, want)
			} else {
				run, want = append(run, element...), append(want, kept...)
			}
		}
		w := Wanted([]byte("a"))
		var from, to, count int
		if first, ok := w.Nearest(run, back); ok {
			from, to, count = w.Squeeze(run, first, n, back)
		}
		if got := slices.Delete(run, from, to); count != removed || !bytes.Equal(got, want) {
			t.Fatalf("round %d: %q is left without %d, want %q", round, got, count, want)
		}
	}
}

func BenchmarkFind(b *testing.B) {
	for name, prefix := range map[string][]byte{"texts": []byte("job:"), "numbers": nil} {
		var run []byte
		for i := range 1000 {
			run = Append(run, strconv.AppendInt(bytes.Clone(prefix), int64(100_000+i), 10))
		}
		w := Wanted(append(prefix, "999999"...))
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				w.Find(run, 0, 1000, false)
				w.Find(run, len(run), 1000, true)
			}
		})
	}
}
