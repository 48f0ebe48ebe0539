package kinds_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"valkey/store"
	"valkey/store/kinds"
	"valkey/store/packed"
	"valkey/store/rdb"
)

// payloadOf returns a DUMP payload, without a checksum, for an RDB type that consists of one listpack.
func payloadOf(form rdb.Type, elements []string) []byte {
	var run []byte
	for _, e := range elements {
		run = packed.Append(run, []byte(e))
	}
	listpack := packed.AppendListpack(nil, run, len(elements))
	n := len(listpack)
	return slices.Concat([]byte{byte(form), 0x80, 0, byte(n >> 16), byte(n >> 8), byte(n)}, listpack, make([]byte, 10))
}

// TestSmallValuesLoadWhole checks that an ordinary listpack is read as a single Element. Under any limits, that must
// give the same value and commands as adding its elements one by one. A duplicate key must be rejected.
func TestSmallValuesLoadWhole(t *testing.T) {
	st, err := store.New(store.Options{Databases: 2, Kinds: kinds.All(), ReserveBytes: 1 << 30})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = st.Close() })
	key, r := []byte("k"), rand.New(rand.NewPCG(1, 2))
	for round := range 300 {
		form := []rdb.Type{rdb.TypeSetListpack, rdb.TypeHashListpack, rdb.TypeZSetListpack}[round%3]
		var elements []string
		var want [][]string // the elements, grouped by key
		n, limit := 1+r.IntN(40), store.PackedLimits{Entries: r.IntN(60), Value: 64}
		for i := range n {
			pair := []string{[]string{fmt.Sprint("key:", i), strconv.Itoa(i*i*i - 500)}[r.IntN(2)]}
			if form != rdb.TypeSetListpack {
				pair = append(pair, fmt.Sprint(i, []string{"", ".5"}[r.IntN(2)]))
			}
			elements = append(elements, pair...)
			if form == rdb.TypeZSetListpack {
				slices.Reverse(pair)
			}
			want = append(want, pair)
		}
		st.SetLimits(store.Limits{Hash: limit, Set: limit, ZSet: limit})
		st.DB(0).Flush(false)
		v, err := rdb.ReadPayload(payloadOf(form, elements), st.Kinds())
		if err != nil || len(v.Elements()) != 1 {
			t.Fatalf("%s of %q: %d elements, %v", form, elements, len(v.Elements()), err)
		}
		e, err := v.Put(st.DB(0), key, st.Hash(key), store.NoExpire)
		if err != nil || st.Check() != nil || (e.Encoding() == store.Listpack) != (n <= limit.Entries) {
			t.Fatalf("%s of %q under %v: %v, %v", form, elements, limit, err, st.Check())
		}
		var walked []store.Element
		e.Kind().Walk(e.Value(), 0, 1000, func(el store.Element) {
			el.Key, el.Value = slices.Clone(el.Key), slices.Clone(el.Value)
			walked = append(walked, el)
		})
		slices.SortFunc(want, slices.Compare)
		for _, batch := range [][]store.Element{v.Elements(), walked} {
			var got [][]string
			e.Kind().Commands(key, batch, func(argv ...[]byte) {
				for pair := range slices.Chunk(argv[2:], len(want[0])) {
					got = append(got, []string{string(pair[0]), string(pair[len(pair)-1])}[:len(pair)])
				}
			})
			slices.SortFunc(got, slices.Compare)
			if !slices.EqualFunc(got, want, slices.Equal) {
				t.Fatalf("%s: %q, want %q", form, got, want)
			}
		}

		twice := append(elements, elements[r.IntN(n)*len(want[0])], "99")[:len(elements)+len(want[0])]
		if v, err = rdb.ReadPayload(payloadOf(form, twice), st.Kinds()); err == nil {
			_, err = v.Put(st.DB(1), key, st.Hash(key), store.NoExpire)
		}
		if err == nil {
			t.Fatalf("%s of %q is accepted", form, twice)
		}
	}
}
