package hotkeys

import (
	"bytes"
	"math"
	"math/rand/v2"
	"strconv"
	"testing"
	"time"

	"valkey/configs"
	"valkey/store"
)

func access(n int) Access { return Access{Name: strconv.AppendInt(nil, int64(n), 10), Hash: uint64(n)} }

// TestSummary checks the counters against the guarantees of the Space-Saving algorithm.
func TestSummary(t *testing.T) {
	const accesses, countersMax = 100_000, 50
	keys := rand.NewZipf(rand.New(rand.NewPCG(1, 2)), 1.1, 1, 10_000)
	s, exact := newSummary(), map[uint64]uint64{}
	for range accesses {
		n := keys.Uint64()
		exact[n]++
		s.add(access(int(n)), countersMax)
	}
	if len(s.byKey) != countersMax || len(s.counters) != countersMax {
		t.Fatalf("%d keys have %d counters", len(s.byKey), len(s.counters))
	}
	for n, count := range exact {
		switch c := s.byKey[identity{hash: n}]; {
		case c == nil && count > accesses/countersMax:
			t.Errorf("key %d with %d accesses has no counter", n, count)
		case c != nil && (count > c.count || count < c.count-c.inherited || !bytes.Equal(c.name, access(int(n)).Name)):
			t.Errorf("key %d with %d accesses has %+v", n, count, c)
		}
	}
}

func TestSampler(t *testing.T) {
	const accesses = 1_000_000
	s := NewSampler(1)
	for _, percent := range []int64{1, 100, 30, 99} {
		var picks [2]float64 // Even and odd accesses are counted apart, to detect a periodic pattern.
		for i := range accesses {
			if s.Picks(percent) {
				picks[i%2]++
			}
		}
		p := float64(percent) / 100
		want, tolerance := accesses/2*p, 4*math.Sqrt(accesses/2*p*(1-p))
		if math.Abs(picks[0]-want) > tolerance || math.Abs(picks[1]-want) > tolerance {
			t.Errorf("%d %%: %v picks, want %v each", percent, picks, want)
		}
	}
}

func TestTracker(t *testing.T) {
	var now time.Duration
	config := configs.Defaults()
	config.HotkeysTopK = 4
	tracker := New(&config, func() int64 { return int64(now) })
	long := Access{Name: make([]byte, nameBytesMax+1), Hash: 1}
	otherDB, otherSlot := Access{Hash: 1, DB: 1}, Access{Hash: math.MaxUint64}
	for _, a := range []Access{long, otherDB, otherSlot, long, long} {
		tracker.Add(a)
	}
	now += 1500 * time.Millisecond
	tracker.Rotate()
	tracker.Add(otherDB)
	tracker.DropDB(1)
	tracker.DropSlot(store.SlotOf(otherSlot.Hash))
	if keys := tracker.Hottest(); len(keys) != 1 || len(keys[0].Name) != nameBytesMax || keys[0].PerSecond != 200 {
		t.Errorf("3 samples of 1 %% in 1.5 s give %v", keys)
	}
	if samples, length := tracker.LastWindow(); samples != 5 || length != now {
		t.Errorf("the window has %d samples in %v", samples, length)
	}
	now += time.Second
	if keys := tracker.Hottest(); len(keys) > 0 {
		t.Errorf("a dropped key is back: %v", keys)
	}
}

func TestFullSummaryAllocatesNothing(t *testing.T) {
	s, a := newSummary(), access(0)
	add := func() {
		a.Hash++
		s.add(a, 16)
	}
	for range 1000 {
		add()
	}
	if n := testing.AllocsPerRun(1000, add); n > 0 {
		t.Errorf("%v allocations per sample", n)
	}
}
