package ledger

import (
	"math/rand/v2"
	"testing"
)

// claiming returns a ledger with one primary for each name in epochs, at that config epoch.
func claiming(epochs map[string]Epoch) *Ledger {
	l := New()
	for name, e := range epochs {
		l.primaries[name] = &Primary{Ref: Ref{Name: name}, ConfigEpoch: e, Watchers: []string{"a", "b"}}
	}
	return l
}

func TestYields(t *testing.T) {
	all := func(string, int) bool { return true }
	type of = map[string]Epoch
	for name, c := range map[string]struct {
		mine, other   map[string]Epoch
		first, yields bool
	}{
		"nothing decided, and the other first": {of{"p": 0}, of{"p": 0}, true, true},
		"nothing decided, and this one first":  {of{"p": 0}, of{"p": 0}, false, false},
		"the other has decided":                {of{"p": 1}, of{"p": 2}, false, true},
		"this one has decided":                 {of{"p": 2}, of{"p": 1}, true, false},
		"another fleet":                        {of{"p": 0, "q": 0}, of{"p": 0}, true, false},
		"a larger fleet":                       {of{"p": 0}, of{"p": 0, "q": 0}, true, true},
		"one of two older":                     {of{"p": 1, "q": 5}, of{"p": 2, "q": 4}, true, false},
		"one of two newer, and this one first": {of{"p": 1, "q": 1}, of{"p": 1, "q": 2}, false, true},
		"nothing is watched":                   {nil, of{"p": 0}, true, false},
	} {
		if got := claiming(c.mine).Yields(claiming(c.other).Claims(all), c.first); got != c.yields {
			t.Errorf("%s: yields %v", name, got)
		}
	}
	busy := claiming(map[string]Epoch{"p": 0})
	busy.primaries["p"].Failover = &Failover{}
	if busy.Yields(claiming(map[string]Epoch{"p": 9}).Claims(all), true) {
		t.Error("it gives way while it fails something over")
	}
	if claiming(map[string]Epoch{"p": 0}).Yields(claiming(map[string]Epoch{"p": 9}).Claims(func(_ string, n int) bool {
		return n > 2
	}), true) {
		t.Error("it gives way to fewer than a quorum")
	}
}

func TestYieldsOnlyToTheSamePrimary(t *testing.T) {
	at := func(host string, lineages ...string) *Ledger {
		l := claiming(map[string]Epoch{"p": 0})
		l.primaries["p"].Addr, l.primaries["p"].Lineages = Addr{Host: host, Port: 1}, lineages
		return l
	}
	for name, c := range map[string]struct {
		mine, other *Ledger
		yields      bool
	}{
		"a shared history":                    {at("a", "h2", "h1"), at("b", "h3", "h1"), true},
		"another history":                     {at("a", "h1"), at("b", "h2"), false},
		"another history at the same address": {at("a", "h1"), at("a", "h2"), false},
		"not heard, at the same address":      {at("a"), at("a", "h2"), true},
		"not heard, at another address":       {at("a", "h1"), at("b"), false},
	} {
		if got := c.mine.Yields(c.other.Claims(func(string, int) bool { return true }), true); got != c.yields {
			t.Errorf("%s: yields %v", name, got)
		}
	}
	if at("a", "h1").Yields([]byte("\x01p\x09"), true) {
		t.Error("it gives way to a claim without an identity")
	}
}

// Of two rival groups of sentinels, at most one yields to the other, whatever primaries and epochs each claims. Corrupt
// claims do not cause a panic.
func TestTwoNeverYieldToEachOther(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	draw := func() map[string]Epoch {
		m := map[string]Epoch{}
		for range r.IntN(4) {
			m[string(rune('p'+r.IntN(3)))] = Epoch(r.IntN(3))
		}
		return m
	}
	all := func(string, int) bool { return true }
	for range 20_000 {
		a := claiming(draw())
		b := claiming(draw())
		first := r.IntN(2) == 0
		if a.Yields(b.Claims(all), first) && b.Yields(a.Claims(all), !first) {
			t.Fatalf("%v and %v", a.Primaries(), b.Primaries())
		}
		noise := b.Claims(all)
		if len(noise) > 0 {
			noise[r.IntN(len(noise))] = byte(r.Uint32())
		}
		a.Yields(noise, first)
	}
}
