package zsets_test

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"valkey/internal/invariant"
	"valkey/store"
	"valkey/store/kindtest"
	"valkey/store/packed"
	"valkey/store/rdb"
	"valkey/store/tree"
	"valkey/store/zsets"
)

func compare(a, b store.Element) int {
	return cmp.Or(cmp.Compare(a.Score, b.Score), bytes.Compare(a.Key, b.Key))
}

func indexOf(list []store.Element, member []byte) int {
	return slices.IndexFunc(list, func(e store.Element) bool { return bytes.Equal(e.Key, member) })
}

var scores = []float64{0, 1, 1, 2, -5, 0.1, 1e20, math.Inf(1), math.Inf(-1), 1 << 53, -1.5e-9, 300}

// change applies the same random change to a set and to the model want.
func change(ed *store.Edit, want []store.Element, r *rand.Rand) []store.Element {
	switch op := r.IntN(16); {
	case op < 3 && len(want) > 0:
		i := r.IntN(len(want))
		p := zsets.Set{Value: ed.Value()}.Find(want[i].Key)
		zsets.Remove(ed, &p)
		return slices.Delete(want, i, i+1)
	case op == 3 && len(want) > 0:
		from := r.IntN(len(want))
		to := min(len(want), from+r.IntN(20))
		zsets.RemoveRange(ed, from, to)
		return slices.Delete(want, from, to)
	case op == 4 && len(want) > 0:
		return pop(ed, want, r.IntN(2) == 1, 1+r.IntN(min(len(want), 5)))
	case op == 5:
		zsets.Expect(ed, r.IntN(130), r.IntN(66))
		return want
	}
	for range 1 + r.IntN(2) {
		e := store.Element{Key: fmt.Appendf(nil, "%d", r.IntN(150)), Score: scores[r.IntN(len(scores))]}
		if r.IntN(3) == 0 {
			e.Key = append(e.Key, strings.Repeat("x", r.IntN(30))...)
		} else if r.IntN(60) == 0 {
			e.Key = append(e.Key, strings.Repeat("y", 80)...)
		}
		p := zsets.Set{Value: ed.Value()}.Find(e.Key)
		i := indexOf(want, e.Key)
		if p.Found != (i >= 0) || p.Found && p.Score != want[i].Score {
			panic(fmt.Sprintf("%q: found %v, want %d", e.Key, p, i))
		}
		if p.Found {
			want = slices.Delete(want, i, i+1)
		}
		zsets.Put(ed, &p, e.Key, e.Score)
		i, _ = slices.BinarySearchFunc(want, e, compare)
		want = slices.Insert(want, i, e)
	}
	return want
}

// pop removes n members from one end of both the set and the model want.
func pop(ed *store.Edit, want []store.Element, high bool, n int) []store.Element {
	i := 0
	zsets.Pop(ed, n, high, func(member []byte, score float64) {
		e := want[i]
		if high {
			e = want[len(want)-1-i]
		}
		i++
		if !bytes.Equal(member, e.Key) || score != e.Score {
			panic(fmt.Sprintf("%q, %v is popped, want %q, %v", member, score, e.Key, e.Score))
		}
	})
	if high {
		return want[:len(want)-n]
	}
	return want[n:]
}

func element(member string, score float64) store.Element {
	return store.Element{Key: []byte(member), Score: score}
}

func TestKind(t *testing.T) {
	two := []store.Element{element("a", 1), element("b", 2.5)}
	run := packed.AppendInt(packed.Append(nil, []byte("a")), 1)
	run = packed.Append(packed.Append(run, []byte("b")), []byte("2.5"))
	listpack := packed.AppendListpack(nil, run, 4)
	kindtest.Run(t, kindtest.Subject{
		Kind:   zsets.Kind{},
		Change: change,
		Big:    func(i int) store.Element { return element(fmt.Sprintf("member %d", i), float64(i/3)) },
		Samples: []kindtest.Sample{
			{Payload: []byte("\x03\x02\x01b\x032.5\x01a\x011"), Elements: two},
			{Payload: []byte("\x03\x03\x01c\xff\x01b\x052e999\x01a\xfe"), Elements: []store.Element{
				element("c", math.Inf(-1)), element("a", math.Inf(1)), element("b", math.Inf(1)),
			}},
			{Payload: []byte("\x05\x02\x01b\x00\x00\x00\x00\x00\x00\x04\x40" +
				"\x01a\x00\x00\x00\x00\x00\x00\xf0\x3f"), Elements: two},
			{Payload: append([]byte{17, byte(len(listpack))}, listpack...), Elements: two},
			{Payload: []byte("\x0c\x18\x18\x00\x00\x00\x12\x00\x00\x00\x04\x00" +
				"\x00\x01a\x03\xf2\x02\x01b\x03\x032.5\xff"), Elements: two},
		},
	})
}

// TestRefused checks that invalid sorted sets are refused.
func TestRefused(t *testing.T) {
	st := newStore(t)
	nan := binary.LittleEndian.AppendUint64(nil, math.Float64bits(math.NaN()))
	listpack := func(texts ...string) []byte {
		var run []byte
		for _, text := range texts {
			run = packed.Append(run, []byte(text))
		}
		b := packed.AppendListpack(nil, run, len(texts))
		return append([]byte{17, byte(len(b))}, b...)
	}
	for name, p := range map[string][]byte{
		"a member twice":                 []byte("\x03\x02\x01a\x011\x01a\x012"),
		"a member twice, packed":         listpack("a", "1", "a", "2"),
		"a member twice, as number":      listpack("12", "1", "12", "2"),
		"NaN":                            append([]byte("\x05\x01\x01a"), nan...),
		"NaN as length":                  []byte("\x03\x01\x01a\xfd"),
		"NaN, packed":                    listpack("a", "nan"),
		"a word":                         listpack("a", "word"),
		"a member without a score":       listpack("a", "1", "b"),
		"more members than it says":      []byte("\x03\x02\x01a\x011"),
		"a score that is no number":      []byte("\x03\x01\x01a\x01x"),
		"a listpack with another length": []byte("\x11\x03\x01\x02\x03"),
	} {
		v, err := rdb.ReadPayload(append(p, make([]byte, 10)...), st.Kinds())
		if err != nil {
			continue
		}
		if _, err := v.Put(st.DB(0), []byte("k"), st.Hash([]byte("k")), store.NoExpire); err == nil {
			t.Errorf("%s is accepted", name)
		}
	}
}

func newStore(t testing.TB) *store.Store {
	t.Helper()
	st, err := store.New(store.Options{
		Databases: 1, HashSeed: [16]byte{1}, RandomSeed: 1, ReserveBytes: 1 << 30, Kinds: []store.Kind{zsets.Kind{}},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := st.Check(); err != nil {
			t.Error(err)
		}
		if err := st.Close(); err != nil {
			t.Error(err)
		}
	})
	return st
}

func newSet(st *store.Store, key string) store.Edit {
	return st.DB(0).Make([]byte(key), st.Hash([]byte(key)), zsets.Kind{}, store.NoExpire)
}

func put(ed *store.Edit, member string, score float64) {
	p := zsets.Set{Value: ed.Value()}.Find([]byte(member))
	zsets.Put(ed, &p, []byte(member), score)
}

// TestEncodings checks that the configured limits decide the encoding, and that a set that has become big stays big.
func TestEncodings(t *testing.T) {
	st := newStore(t)
	for _, c := range []struct {
		name    string
		members int
		longest int
		want    store.Encoding
	}{
		{"128 members", 128, 10, store.Listpack},
		{"129 members", 129, 10, store.Skiplist},
		{"64 bytes", 2, 64, store.Listpack},
		{"65 bytes", 2, 65, store.Skiplist},
	} {
		ed := newSet(st, c.name)
		for i := range c.members {
			put(&ed, fmt.Sprintf("%0*d", c.longest, i+1), 1)
		}
		e := ed.End()
		if n := e.MemoryUsage() - (zsets.Kind{}).Outside(e.Value()); c.want == store.Skiplist && n > 64 {
			t.Errorf("%s: %d bytes beside the tables: the room of the small set is still there", c.name, n)
		}
		if e.Encoding() != c.want || e.Elements() != c.members {
			t.Errorf("%s: %v of %d", c.name, e.Encoding(), e.Elements())
		} else if c.members > 2 {
			ed := st.DB(0).Edit(e)
			zsets.RemoveRange(&ed, 0, c.members-1)
			if e = ed.End(); e.Encoding() != c.want {
				t.Errorf("%s: %v after most have gone", c.name, e.Encoding())
			}
		}
	}
}

// TestRanks compares ranks and cursors in both directions and encodings with a sorted list.
func TestRanks(t *testing.T) {
	r := rand.New(rand.NewPCG(7, 7))
	for seed := range uint64(20) {
		st := newStore(t)
		ed := newSet(st, "k")
		if seed%2 == 0 {
			zsets.Expect(&ed, 1000, 1)
		}
		var want []store.Element
		for range 100 {
			want = change(&ed, want, r)
		}
		s := zsets.Set{Value: ed.End().Value()}
		for i, e := range want {
			if rank, score, ok := s.Rank(e.Key); !ok || rank != i || score != e.Score {
				t.Fatalf("%q: rank %d with %v, %v; want %d", e.Key, rank, score, ok, i)
			}
			for _, after := range []bool{false, true} {
				n := 0
				for _, o := range want {
					if o.Score < e.Score || after && o.Score == e.Score {
						n++
					}
				}
				_, got := s.Ranks(&zsets.Range{Min: tree.ScoreBound(math.Inf(-1), false), Max: tree.ScoreBound(e.Score, after)},
					zsets.All)
				if got != n {
					t.Fatalf("%d before %v (%v), want %d", got, e.Score, after, n)
				}
			}
			for _, down := range []bool{false, true} {
				var c zsets.Cursor
				n := i
				for c.Seek(s, i, down); c.Next(); {
					if !bytes.Equal(c.Member(), want[n].Key) || c.Score() != want[n].Score {
						t.Fatalf("from %d, down %v: %q at %d", i, down, c.Member(), n)
					}
					n++
					if down {
						n -= 2
					}
				}
				if down && n != -1 || !down && n != len(want) {
					t.Fatalf("from %d, down %v: ended at %d", i, down, n)
				}
			}
		}
		if _, _, ok := s.Rank([]byte("missing")); ok {
			t.Fatal("a rank of what is not there")
		}
	}
}

// TestNegativeZero checks that a big set keeps a score of -0 while a small one stores 0, as in Valkey.
func TestNegativeZero(t *testing.T) {
	st := newStore(t)
	for name, negative := range map[string]bool{"small": false, "big": true} {
		ed := newSet(st, name)
		if negative {
			zsets.Expect(&ed, 1000, 1)
		}
		put(&ed, "m", math.Copysign(0, -1))
		if p := (zsets.Set{Value: ed.End().Value()}).Find([]byte("m")); math.Signbit(p.Score) != negative {
			t.Errorf("%s: %v", name, p.Score)
		}
	}
}

func TestNoAllocation(t *testing.T) {
	if invariant.Enabled {
		t.Skip("assertions allocate")
	}
	st := newStore(t)
	for _, members := range []int{50, 2000} {
		ed := newSet(st, fmt.Sprint(members))
		for i := range members {
			put(&ed, fmt.Sprintf("member:%d", i), float64(i))
		}
		e := ed.End()
		i := 0
		names := [][]byte{[]byte("member:7"), []byte("member:40"), []byte("fresh")}
		if n := testing.AllocsPerRun(1000, func() {
			i++
			name := names[i%len(names)]
			ed := st.DB(0).Edit(e)
			s := zsets.Set{Value: ed.Value()}
			p := s.Find(name)
			if p.Found && i%2 == 0 {
				zsets.Remove(&ed, &p)
			} else {
				zsets.Put(&ed, &p, name, float64(i)/4)
			}
			s = zsets.Set{Value: ed.Value()}
			s.Rank(name)
			var c zsets.Cursor
			for c.Seek(s, 10, true); c.Next(); {
				_ = c.Member()
			}
			e = ed.End()
		}); n != 0 {
			t.Errorf("%d members: %v allocations", members, n)
		}
	}
}

func FuzzForms(f *testing.F) {
	f.Add([]byte("\x03\x02\x01b\x032.5\x01a\x011"))
	f.Add([]byte("\x05\x01\x01b\x00\x00\x00\x00\x00\x00\x04\x40"))
	f.Add([]byte("\x11\x0f\x0f\x00\x00\x00\x02\x00\x81a\x02\x01\x01\xff"))
	f.Add([]byte("\x0c\x18\x18\x00\x00\x00\x12\x00\x00\x00\x04\x00\x00\x01a\x03\xf2\x02\x01b\x03\x032.5\xff"))
	st := newStore(f)
	key := []byte("k")
	f.Fuzz(func(t *testing.T, p []byte) {
		v, err := rdb.ReadPayload(append(p, make([]byte, 10)...), st.Kinds())
		if err != nil || v.Kind() == nil {
			return
		}
		e, err := v.Put(st.DB(0), key, st.Hash(key), store.NoExpire)
		if err != nil {
			return
		}
		if err := (zsets.Kind{}).Check(e.Value()); err != nil {
			t.Fatal(err)
		}
		again, err := rdb.ReadPayload(rdb.DumpPayload(e, false), st.Kinds())
		n := e.Elements()
		st.DB(0).Remove(e)
		if err == nil {
			e, err = again.Put(st.DB(0), key, st.Hash(key), store.NoExpire)
		}
		if err != nil || e.Elements() != n {
			t.Fatalf("read again: %v", err)
		}
		st.DB(0).Remove(e)
	})
}

// TestGather adds members in any order and repeatedly. It checks their scores and order, and that the final content
// decides the encoding of a stored set.
func TestGather(t *testing.T) {
	r := rand.New(rand.NewPCG(9, 9))
	for _, members := range []int{0, 1, 2, 7, 15, 16, 17, 33, 100, 128, 129, 3000} {
		for _, padding := range []int{0, 40, 70, 600} {
			for _, stored := range []bool{true, false} {
				checkGathering(t, r, members, strings.Repeat("x", padding), stored)
			}
		}
	}
}

func checkGathering(t *testing.T, r *rand.Rand, members int, prefix string, stored bool) {
	t.Helper()
	ed := newSet(newStore(t), "k")
	var g zsets.Gathering
	g.Begin(&ed, members/2)
	want := map[string]float64{}
	for len(want) < members {
		name := fmt.Sprint(prefix, r.IntN(2*members))
		score, added := g.Score([]byte(name))
		if _, known := want[name]; added == known || *score != want[name] {
			t.Fatalf("%q: %v, added %v; want %v, %v", name, *score, added, want[name], !known)
		}
		*score = []float64{math.Copysign(0, -1), 0, 1, -0.1, math.Inf(1)}[r.IntN(5)]
		want[name] = *score
	}
	g.End(stored)
	e := ed.End()
	s := zsets.Of(e)
	small := stored && members <= 128 && (members == 0 || len(prefix) < 64)
	if stored && small != (e.Encoding() == store.Listpack) || s.Len() != members {
		t.Fatalf("%d members after %d bytes: %v of %d", members, len(prefix), e.Encoding(), s.Len())
	}
	var c zsets.Cursor
	c.Seek(s, 0, false)
	for _, name := range slices.SortedFunc(maps.Keys(want), func(a, b string) int {
		return cmp.Or(cmp.Compare(want[a], want[b]), strings.Compare(a, b))
	}) {
		score := want[name]
		if small && score == 0 {
			score = 0
		}
		if !c.Next() || string(c.Member()) != name || math.Float64bits(c.Score()) != math.Float64bits(score) {
			t.Fatalf("%d members, stored %v: %q has %v, want %q with %v", members, stored, c.Member(), c.Score(), name, score)
		}
	}
}

// TestLoadedNegativeZero checks that a loaded set's size decides its encoding, and that a small set keeps -0 only if it
// was read from a listpack or ziplist.
func TestLoadedNegativeZero(t *testing.T) {
	st := newStore(t)
	for _, c := range []struct {
		other    string
		tag      uint8
		encoding store.Encoding
		negative bool
	}{
		{"short", 0, store.Listpack, false},
		{strings.Repeat("long", 20), 0, store.Skiplist, true},
		{"packed", 1, store.Listpack, true},
	} {
		ed := newSet(st, c.other)
		for _, e := range []store.Element{{Key: []byte("m"), Score: math.Copysign(0, -1)}, {Key: []byte(c.other)}} {
			e.Total, e.Tag = 2, c.tag
			if err := (zsets.Kind{}).Add(&ed, e); err != nil {
				t.Fatal(err)
			}
		}
		s := zsets.Set{Value: ed.End().Value()}
		if p := s.Find([]byte("m")); s.Encoding != c.encoding || !p.Found || math.Signbit(p.Score) != c.negative {
			t.Errorf("beside %s: %v in encoding %v", c.other, p.Score, s.Encoding)
		}
	}
	if err := st.Check(); err != nil {
		t.Error(err)
	}
}

// TestPagesOfSmallSetsAreThoseOfBigOnes checks that a score range, with or without LIMIT, selects the same ranks in a
// small set's packed encoding as in a big set's tree.
func TestPagesOfSmallSetsAreThoseOfBigOnes(t *testing.T) {
	st, r := newStore(t), rand.New(rand.NewPCG(7, 8))
	for n := 0; n <= 128; n += 1 + n/4 {
		small, big := filled(st, fmt.Sprint("small", n), n, 0), filled(st, fmt.Sprint("big", n), n, 1000)
		bound := func() tree.Bound { return tree.ScoreBound(float64(r.IntN(n/2+3)-1)/7, r.IntN(2) == 0) }
		for range 500 {
			span, page := zsets.Range{Min: bound(), Max: bound()}, zsets.All
			page.Down = r.IntN(2) == 0
			if r.IntN(2) == 0 {
				page.Offset, page.Count = r.IntN(5), r.IntN(n+1)
			}
			from, to := small.Ranks(&span, page)
			if wantFrom, wantTo := big.Ranks(&span, page); to-from != wantTo-wantFrom || from < to && from != wantFrom {
				t.Fatalf("%+v of %+v in %d: %d to %d, want %d to %d", page, span, n, from, to, wantFrom, wantTo)
			}
		}
	}
}

// filled makes a set of n members, of which each two share a fractional score.
func filled(st *store.Store, name string, n, expected int) zsets.Set {
	ed := newSet(st, name)
	zsets.Expect(&ed, expected, 1)
	for i := range n {
		put(&ed, fmt.Sprint("player", i), float64(i/2)/7)
	}
	return zsets.Set{Value: ed.End().Value()}
}

func BenchmarkSmallRange(b *testing.B) {
	s := filled(newStore(b), "small", 128, 0)
	for i := 0; b.Loop(); i++ {
		s.Ranks(&zsets.Range{Min: tree.ScoreBound(float64(i%64)/7, false), Max: tree.End()}, zsets.Page{Count: 1})
	}
}
