package server

import (
	"slices"
	"testing"

	"valkey/internal/clock"
)

func TestHeapIsTrimmedWhenQuiet(t *testing.T) {
	const base, big = collectorFloor + 4<<20, 200 << 20
	for _, c := range []struct {
		name string
		// held and left are the heap's size before and after a trim, and rate is what is allocated in each period.
		held, left, rate uint64
		// want lists the periods in which a trim is expected.
		want []int
	}{
		{"nothing has happened", base, base, 0, nil},
		{"a big reply has been sent", big, base, 0, []int{3}},
		{"a big reply is still unread", big, big, 0, []int{3, 13, 23}},
		{"big replies go on", big, base, big / 2, nil},
	} {
		var trim trimPolicy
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

func TestHeapIsTrimmedWhenClientsLetGo(t *testing.T) {
	const maxmemory, much = 128 << 20, 20 << 20
	for name, c := range map[string]struct{ held, want []int }{
		"they stay":   {[]int{much, much, much}, nil},
		"a few leave": {[]int{much, much - leftMin/2, much}, nil},
		"all leave":   {[]int{much, 0, 0, 0, 0, 0}, []int{1, 3}},
	} {
		var l leavers
		var got []int
		for i, held := range c.held {
			if now := clock.Start.AddMs(int64(i)); l.due(now, held, maxmemory) {
				got, l.rested = append(got, i), now.AddMs(2)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: trims at %v, want %v", name, got, c.want)
		}
	}
}
