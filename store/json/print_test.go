package json

import (
	"strings"
	"testing"
)

// TestLongTextGrowsOnlyWithRoom checks that the buffer never outgrows what HasRoom granted, even if the caller appends
// brackets between the values, as JSON.MGET does. Values of equal size fill a doubled buffer to its last bytes.
func TestLongTextGrowsOnlyWithRoom(t *testing.T) {
	st := newStore(t)
	put(st, `"`+strings.Repeat("x", 1_000_000)+`"`)
	v, granted := Of(entry(st).Value()), 0
	f := Format{HasRoom: func(n int) bool {
		if n > 20<<20 {
			return false
		}
		granted = n
		return true
	}}
	var text []byte
	for i := range 10_000 {
		text = append(f.Append(append(text, '['), v, 0), ']')
		if cap(text) > granted {
			t.Fatalf("after value %d the text takes %d bytes, and %d were granted", i, cap(text), granted)
		}
	}
	if !f.Starved() {
		t.Error("the text was not refused")
	}
}
