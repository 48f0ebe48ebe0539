package server

import (
	"slices"
	"testing"
)

func TestHeapIsTrimmedWhenQuiet(t *testing.T) {
	const base, big = collectorFloor + 4<<20, 200 << 20
	for _, c := range []struct {
		name             string
		held, left, rate uint64 // before a trim, after one, and allocated in each period
		want             []int  // the periods with a trim
	}{
		{"nothing has happened", base, base, 0, nil},
		{"a big reply has been sent", big, base, 0, []int{3}},
		{"a big reply is still unread", big, big, 0, []int{3, 13, 23}},
		{"big replies go on", big, base, big / 2, nil},
	} {
		var trim trimmer
		trim.done(heapReading{held: base})
		r, got := heapReading{held: c.held}, []int(nil)
		for period := 1; period < 30; period++ {
			r.allocated += c.rate
			if trim.due(r) {
				got, r.held = append(got, period), c.left
				trim.done(r)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: trims at %v, want %v", c.name, got, c.want)
		}
	}
}
