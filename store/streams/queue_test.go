package streams

import (
	"math/rand/v2"
	"testing"

	"valkey/store"
)

// TestAckInAnyOrder empties queues that span several segments of their spine, which are joined on the way.
func TestAckInAnyOrder(t *testing.T) {
	const entries = 100_000
	st, err := store.New(store.Options{Databases: 1, ReserveBytes: 1 << 30, Kinds: []store.Kind{Kind{}}})
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()
	key := []byte("key")
	ed := st.DB(0).Make(key, st.Hash(key), Kind{}, store.NoExpire)
	defer ed.End()
	g, _ := Open(&ed).CreateGroup([]byte("g"), ID{}, 0)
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
	if err := (Kind{}).Check(ed.Value()); err != nil {
		t.Error(err)
	}
}
