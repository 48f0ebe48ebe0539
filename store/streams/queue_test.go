package streams

import (
	"math/rand/v2"
	"testing"
)

// TestAckInAnyOrder empties queues that span several segments of their spine, which are joined on the way.
func TestAckInAnyOrder(t *testing.T) {
	const entries = 100_000
	g, _ := newStream(t).CreateGroup([]byte("g"), ID{}, 0)
	c, _ := g.CreateConsumer([]byte("c"), 0)
	r := rand.New(rand.NewPCG(1, 0))
	for _, ms := range r.Perm(entries) {
		c.Deliver(Pending{ID: ID{uint64(ms), 1}, Count: 1})
	}
	for i, ms := range r.Perm(entries) {
		found := g.Ack(ID{uint64(ms), 1})
		if want := entries - i - 1; !found || g.Pending() != want || c.Pending() != want {
			t.Fatalf("entry %d: found %t, %d and %d pending, want %d", ms, found, g.Pending(), c.Pending(), want)
		}
	}
}
