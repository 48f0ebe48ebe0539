package store_test

import (
	"slices"
	"testing"

	"valkey/store"
	"valkey/store/kindtest"
)

// fetcher is a Kind that records the length of each value for which Fetch is called.
type fetcher struct {
	kindtest.Toy
	asked *[]int
}

func (f fetcher) Fetch(v store.Value, _ uint64, _ bool) { *f.asked = append(*f.asked, f.Len(v)) }

// TestPrefetchElement checks that a looked-up value is reused for the next command on the same key, and for no other
// key.
func TestPrefetchElement(t *testing.T) {
	k := fetcher{asked: new([]int)}
	st, err := store.New(store.Options{Databases: 2, ReserveBytes: 1 << 30, Kinds: []store.Kind{k}})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := st.Close(); err != nil {
			t.Error(err)
		}
	}()
	keys := []struct {
		db   int
		name string
	}{{0, "a"}, {0, "b"}, {1, "a"}}
	for i, key := range keys {
		ed := st.DB(key.db).Make([]byte(key.name), st.Hash([]byte(key.name)), k, store.NoExpire)
		for range i + 1 {
			if err := k.Add(&ed, store.Element{Key: []byte("e")}); err != nil {
				t.Fatal(err)
			}
		}
		ed.End()
	}
	var before *store.Ahead
	for _, i := range []int{0, 0, 1, 1, 0, 2} {
		name := []byte(keys[i].name)
		a, ok := st.DB(keys[i].db).PrefetchElement(name, st.Hash(name), []byte("e"), before)
		if !ok {
			t.Fatalf("nothing to fetch at %s", name)
		}
		before = &a
	}
	if want := []int{1, 1, 2, 2, 1, 3}; !slices.Equal(*k.asked, want) {
		t.Errorf("values of %v elements were asked, want %v", *k.asked, want)
	}
}
