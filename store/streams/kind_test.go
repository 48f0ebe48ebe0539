package streams_test

import (
	"math/rand/v2"
	"testing"

	"valkey/store"
	"valkey/store/kindtest"
	"valkey/store/streams"
)

func TestKind(t *testing.T) {
	payload, has := streams.OldForm()
	kindtest.Run(t, kindtest.Subject{
		Kind: streams.Kind{},
		// TestModel checks that the changes are correct; this test only checks that a value stays as a change left it.
		Change: func(ed *store.Edit, _ []store.Element, r *rand.Rand) []store.Element {
			streams.Change(ed, r)
			return streams.Walked(ed.Value())
		},
		Big:       streams.OneEntry,
		Unordered: true, // A snapshot that reads the stream piecewise may emit it in another order.
		Count:     streams.Live,
		Samples:   []kindtest.Sample{{Payload: payload, Elements: has}},
	})
}
