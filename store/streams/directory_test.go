package streams

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"valkey/store"
)

// newStream returns an empty stream, which is verified at the end of the test.
func newStream(t testing.TB) Stream {
	t.Helper()
	st, err := store.New(store.Options{Databases: 1, ReserveBytes: 1 << 30, Kinds: []store.Kind{Kind{}}})
	if err != nil {
		t.Fatal(err)
	}
	key := []byte("key")
	ed := st.DB(0).Make(key, st.Hash(key), Kind{}, store.NoExpire)
	t.Cleanup(func() {
		ed.End()
		if err := st.Check(); err != nil {
			t.Error(err)
		}
		_ = st.Close()
	})
	return Open(&ed)
}

func TestManyConsumersStayInOrder(t *testing.T) {
	g, _ := newStream(t).CreateGroup([]byte("g"), ID{}, 0)
	r, model := rand.New(rand.NewPCG(1, 0)), map[string]bool{}
	prefixes := []string{"", "\x00", "\xff\xff\xff\xff\xff", "worker-"}
	for range 40_000 {
		name := prefixes[r.IntN(len(prefixes))] + fmt.Sprint(r.IntN(50_000))[1:] + "\x00"[r.IntN(2):]
		c, found := g.Consumer([]byte(name))
		switch {
		case found != model[name]:
			t.Fatalf("%q is found: %v", name, found)
		case found:
			c.Delete()
			delete(model, name)
		default:
			g.CreateConsumer([]byte(name), 0)
			model[name] = true
		}
	}
	var names []string
	for c := range g.EachConsumer {
		if c != g.ConsumerAt(len(names)) {
			t.Fatalf("%q is not consumer %d", c.Name(), len(names))
		}
		names = append(names, string(c.Name()))
	}
	if !slices.Equal(names, slices.Sorted(maps.Keys(model))) || g.Consumers() != len(model) {
		t.Errorf("%d consumers are listed, want %d in the order of their names", len(names), len(model))
	}
}

func BenchmarkConsumerAmongMany(b *testing.B) {
	g, _ := newStream(b).CreateGroup([]byte("g"), ID{}, 0)
	r := rand.New(rand.NewPCG(1, 0))
	for range 300_000 {
		g.CreateConsumer(fmt.Appendf(nil, "worker-%x", r.Uint64()), 0)
	}
	var name []byte
	for b.Loop() {
		name = fmt.Appendf(name[:0], "worker-%x", r.Uint64())
		c, _ := g.CreateConsumer(name, 0)
		c.Delete()
	}
}
