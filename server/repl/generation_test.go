package repl

import "testing"

func TestGenerationDiffersFromTheLastTwo(t *testing.T) {
	h := New(NewID(), 1<<10)
	last := h.Generation()
	h.Shift()
	for i := range 10 * Generations {
		beforeLast := last
		last = h.Generation()
		h.Renew()
		if h.Generation() != last {
			t.Fatalf("the same primary has gone from generation %d to %d", last, h.Generation())
		}
		next := New(NewID(), 1<<10)
		isReplica := i%2 == 0
		next.Restore(h.ID(), 0, AnyDB, isReplica)
		if isReplica {
			next.Shift()
		}
		h = next
		if g := h.Generation(); g == last || g == beforeLast || len(h.ID()) != len(NoID) {
			t.Fatalf("%s has generation %d, after %d and %d", h.ID(), g, beforeLast, last)
		}
	}
}
