package fastclock

import (
	"math/rand/v2"
	"testing"
	"time"
)

// machine simulates a 3 GHz cycle counter and a system clock, and counts the readings of the latter.
type machine struct {
	ns, offset, readings int64
}

func (m *machine) clock() *Clock {
	return &Clock{
		cycles: func() uint64 { return uint64(3*m.ns + m.offset) },
		system: func() int64 { m.readings++; return m.ns },
	}
}

func TestSteadyCounterSparesReadings(t *testing.T) {
	m := &machine{offset: 1 << 40}
	c := m.clock()
	const calls = 1_000_000
	for range calls {
		m.ns += 200
		if got := c.Now(); got < m.ns-2 || got > m.ns {
			t.Fatalf("it is %d ns, and the clock says %d", m.ns, got)
		}
	}
	if m.readings > calls/100 {
		t.Errorf("%d of %d calls read the system's clock", m.readings, calls)
	}
}

func TestJumpingCounterDoesLittleHarm(t *testing.T) {
	m, rng := &machine{}, rand.New(rand.NewPCG(1, 2))
	c, before := m.clock(), int64(0)
	for range 1_000_000 {
		m.ns += rng.Int64N(2000)
		if rng.IntN(1000) == 0 {
			m.offset += (rng.Int64N(3) - 1) << rng.IntN(40)
		}
		got := c.Now()
		if wrong := time.Duration(got - m.ns).Abs(); got < before || wrong > 3*time.Millisecond {
			t.Fatalf("it is %d ns, and the clock says %d after %d", m.ns, got, before)
		}
		before = got
	}
}

func TestWithoutCounter(t *testing.T) {
	m := &machine{}
	c := m.clock()
	c.cycles = func() uint64 { return 0 }
	for m.ns = 1; m.ns < 1<<40; m.ns *= 3 {
		if got := c.Now(); got != m.ns {
			t.Fatalf("it is %d ns, and the clock says %d", m.ns, got)
		}
	}
}

func BenchmarkNow(b *testing.B) {
	for c := New(); b.Loop(); {
		c.Now()
	}
}
