package kinds_test

import (
	"fmt"
	"testing"

	"valkey/store"
	"valkey/store/hashes"
	"valkey/store/kinds"
	"valkey/store/sets"
	"valkey/store/zsets"
)

// sized is a small collection that grows and shrinks by numbered elements.
type sized struct {
	name        string
	kind        store.Kind
	elements    int
	add, remove func(ed *store.Edit, i int)
}

func nameOf(i int) []byte { return fmt.Appendf(nil, "element:%d", i) }

var sizedCollections = []sized{
	{
		name: "hash", kind: hashes.Kind{}, elements: 500,
		add:    func(ed *store.Edit, i int) { hashes.Set(ed, nameOf(i), nameOf(i), hashes.NoDeadline) },
		remove: func(ed *store.Edit, i int) { hashes.Delete(ed, nameOf(i)) },
	},
	{
		name: "set", kind: sets.Kind{}, elements: 120,
		add: func(ed *store.Edit, i int) {
			sets.Expect(ed, nameOf(i), 1)
			sets.Add(ed, nameOf(i))
		},
		remove: func(ed *store.Edit, i int) { sets.Remove(ed, nameOf(i)) },
	},
	{
		name: "sorted set", kind: zsets.Kind{}, elements: 120,
		add:    func(ed *store.Edit, i int) { zsets.Append(ed, nameOf(i), float64(i)) },
		remove: func(ed *store.Edit, _ int) { zsets.RemoveRange(ed, 0, 1) },
	},
}

// TestRoomFollowsLength checks that a small collection takes little more than its bytes, whatever its history.
func TestRoomFollowsLength(t *testing.T) {
	for _, c := range sizedCollections {
		for _, step := range []int{1, 20} {
			t.Run(fmt.Sprintf("%s by %d", c.name, step), func(t *testing.T) { growAndShrink(t, c, step) })
		}
	}
}

// TestLargeFormsShrink checks what is left of a collection of 3,000 elements after most have been removed.
func TestLargeFormsShrink(t *testing.T) {
	const peak = 3000
	bytesMax := map[string]map[int]int{ // by type, then by the number of remaining elements
		"hash":       {300: 14_000, 1: 200},
		"set":        {300: 9000, 1: 170},
		"sorted set": {300: 20_000, 1: 500},
	}
	for _, c := range sizedCollections {
		st, key := newSizedStore(t), []byte("k")
		ed := st.DB(0).Make(key, st.Hash(key), c.kind, store.NoExpire)
		for i := range peak {
			c.add(&ed, i)
		}
		for i := range peak - 1 {
			c.remove(&ed, i)
			left, used := peak-1-i, c.kind.Outside(ed.Value())
			if most, ok := bytesMax[c.name][left]; ok && used > most {
				t.Errorf("a %s of %d elements takes %d bytes, want at most %d", c.name, left, used, most)
			}
		}
		ed.End()
	}
}

// Adding a non-numeric member to a small set of numbers must not convert the numbers to text.
func TestMixedSetKeepsNumbersShort(t *testing.T) {
	const numbers, listpackBytesEach = 100, 6
	for _, textAt := range []int{0, numbers / 2, numbers} {
		st, key := newSizedStore(t), []byte("k")
		ed := st.DB(0).Make(key, st.Hash(key), sets.Kind{}, store.NoExpire)
		for i := range numbers + 1 {
			member := fmt.Append(nil, 1_700_000_000+i)
			if i == textAt {
				member = []byte("none")
			}
			sets.Add(&ed, member)
		}
		if v := ed.End().Value(); v.Encoding != store.Listpack || len(v.Body) > numbers*listpackBytesEach {
			t.Errorf("with the text at %d, the set is a %v of %d bytes", textAt, v.Encoding, len(v.Body))
		}
	}
}

func newSizedStore(t *testing.T) *store.Store {
	t.Helper()
	st, err := store.New(store.Options{Databases: 1, Kinds: kinds.All(), ReserveBytes: 1 << 30})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = st.Close() })
	return st
}

func growAndShrink(t *testing.T, c sized, step int) {
	t.Helper()
	st := newSizedStore(t)
	db, key := st.DB(0), []byte("k")
	ed := db.Make(key, st.Hash(key), c.kind, store.NoExpire)
	en, empty := ed.End(), st.Memory().Used
	for _, change := range []func(*store.Edit, int){c.add, c.remove} {
		for from := 0; from < c.elements; from += step {
			ed = db.Edit(en)
			ed.Batch(step)
			for i := range step {
				change(&ed, from+i)
			}
			en = ed.End()
			if used, n := st.Memory().Used-empty, len(en.Value().Body); used < n-8 || used > n+n/10+24 {
				t.Fatalf("%d elements of %d bytes take %d", en.Elements(), n, used)
			}
			if err := c.kind.Check(en.Value()); err != nil {
				t.Fatal(err)
			}
		}
	}
}
