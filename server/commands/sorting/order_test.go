package sorting

import (
	"bytes"
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
)

// TestSort sorts few and many elements, with equal ones among them, and compares with a plain sort.
func TestSort(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	for _, n := range []int{1, 2, fewItems, 40, 100, 200, manyItems, 5 * manyItems} {
		for _, o := range []options{{}, {desc: true}, {alpha: true}, {alpha: true, desc: true}} {
			var l elements
			var want []string
			for range n {
				text := strconv.Itoa(rng.IntN(n) - n/2)
				switch rng.IntN(4) {
				case 0:
					text += ".0" // The same number as another element, but different text.
				case 1:
					text = fmt.Sprintf("%.9f", rng.NormFloat64()) // Longer than the eight bytes of item.rank.
				}
				l.items = append(l.items, item{at: len(l.text), len: int32(len(text))})
				l.text = append(l.text, text...)
				want = append(want, text)
			}
			slices.SortFunc(want, func(a, b string) int {
				x, _ := strconv.ParseFloat(a, 64)
				y, _ := strconv.ParseFloat(b, 64)
				if order := cmp.Compare(x, y); order != 0 && !o.alpha {
					return order
				}
				return cmp.Compare(a, b)
			})
			if o.desc {
				slices.Reverse(want)
			}
			if err := l.weigh(nil, &o); err != nil {
				t.Fatal(err)
			}
			first := []int{n, min(n, rng.IntN(2*fewItems))}[rng.IntN(2)]
			l.sort(&o, first)
			for i := range first {
				if !bytes.Equal(l.element(&l.items[i]), []byte(want[i])) {
					t.Fatalf("%d elements, %+v: %q is at %d, want %q", n, o, l.element(&l.items[i]), i, want[i])
				}
			}
		}
	}
}
