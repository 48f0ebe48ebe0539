package kindtest_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"valkey/store"
	"valkey/store/kindtest"
)

// TestToy runs the suite on Toy, as an example of a kind that meets the whole contract.
func TestToy(t *testing.T) {
	toy := kindtest.Toy{}
	kindtest.Run(t, kindtest.Subject{
		Kind: toy,
		Change: func(ed *store.Edit, want []store.Element, r *rand.Rand) []store.Element {
			if len(want) > 0 && r.IntN(3) == 0 {
				toy.Pop(ed)
				return want[1:]
			}
			e := store.Element{Key: fmt.Appendf(nil, "%0*d", r.IntN(20), r.IntN(1000))}
			if err := toy.Add(ed, e); err != nil {
				panic(err)
			}
			return append(want, e)
		},
		Big: func(i int) store.Element { return store.Element{Key: fmt.Appendf(nil, "element %d", i)} },
		Samples: []kindtest.Sample{
			{Payload: []byte("\x09\x02ab"), Elements: []store.Element{{Key: []byte("a")}, {Key: []byte("b")}}},
		},
	})
}
