package bloom

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"math"
	"math/big"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"unsafe"

	"valkey/store"
	"valkey/store/rdb"
)

var scaling = Settings{Rate: 0.01, Tightening: 0.5, Expansion: 2, Seed: FixedSeed}

func newStore(t testing.TB) *store.Store {
	t.Helper()
	st, err := store.New(store.Options{Databases: 1, Kinds: []store.Kind{Kind{}}, ReserveBytes: 1 << 30})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = st.Close() })
	return st
}

func made(st *store.Store, key string) store.Edit {
	return st.DB(0).Make([]byte(key), st.Hash([]byte(key)), Kind{}, store.NoExpire)
}

func TestLayout(t *testing.T) {
	if h, f := unsafe.Sizeof(header{}), unsafe.Sizeof(filter{}); h != headerBytes || f != filterBytes {
		t.Errorf("a header has %d bytes and a filter %d", h, f)
	}
}

// TestSizes checks the figures that valkey-bloom documents.
func TestSizes(t *testing.T) {
	for _, c := range []struct {
		rate float64
		want Shape
	}{
		{0.01, Shape{100, 120, 7}}, {0.01, Shape{1e6, 1198133, 7}}, {0.001, Shape{1e6, 1797199, 10}},
		{0.99, Shape{1, 1, 6}},
	} {
		if got := ShapeOf(c.want.Capacity, c.rate); got != c.want {
			t.Errorf("at %v: %+v, want %+v", c.rate, got, c.want)
		}
	}
	if got := Size(1, 120); got != 384 {
		t.Errorf("the default value has a size of %d, want 384", got)
	}
	loose := Settings{Rate: 0.5, Tightening: 0.5, Expansion: 2}
	for first, c := range map[int64]struct {
		s    Settings
		want int64
	}{100: {scaling, 26214300}, 2000: {loose, 32766000}} {
		if got, _ := c.s.Reach(first, math.MaxInt64, 128<<20); got != c.want {
			t.Errorf("%d grows to %d, want %d", first, got, c.want)
		}
	}
}

// TestBits compares an item's bits with the formula in exact arithmetic.
func TestBits(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	word, prime := new(big.Int).Lsh(big.NewInt(1), 64), new(big.Int).SetUint64(largestPrime)
	for _, it := range []Item{{r.Uint64(), r.Uint64()}, {math.MaxUint64, 0}, {largestPrime - 2, 1}} {
		for i := uint32(2); i < 20; i++ {
			h := new(big.Int).Mul(new(big.Int).SetUint64(it.second), big.NewInt(int64(i)))
			h.Add(h, new(big.Int).SetUint64(it.first)).Mod(h, word).Mod(h, prime)
			if got := it.bit(i, 9585064); got != h.Uint64()%9585064 {
				t.Errorf("bit %d of %v is %d, want %d", i, it, got, h.Uint64()%9585064)
			}
		}
	}
}

func TestFalsePositivesAtCapacity(t *testing.T) {
	const capacity, probes = 200_000, 400_000
	ed := made(newStore(t), "k")
	Create(&ed, scaling, ShapeOf(capacity, scaling.Rate))
	b, added := At(ed.Value()), uint64(0)
	item := func(i uint64) Item { return b.Hash(le.AppendUint64(make([]byte, 0, 8), i)) }
	for ; !b.Full(); added++ {
		if !b.Has(item(added)) {
			Insert(&ed, item(added))
		}
	}
	wrong := 0
	for i := range added + probes {
		if has := b.Has(item(i)); i < added && !has {
			t.Fatalf("item %d is missing", i)
		} else if i >= added && has {
			wrong++
		}
	}
	if rate := float64(wrong) / probes; rate > 1.1*scaling.Rate || rate < 0.9*scaling.Rate {
		t.Errorf("the false positive rate is %v, want %v", rate, scaling.Rate)
	}
}

// twoFilters returns a value that has grown once.
func twoFilters(st *store.Store) store.Entry {
	ed := made(st, "two")
	Create(&ed, scaling, ShapeOf(1, scaling.Rate))
	Insert(&ed, At(ed.Value()).Hash([]byte("a")))
	next, _ := At(ed.Value()).Next()
	Grow(&ed, next)
	Insert(&ed, At(ed.Value()).Hash([]byte("b")))
	return ed.End()
}

func dumpOf(e store.Entry) []byte {
	var elements []store.Element
	Kind{}.Walk(e.Value(), 0, math.MaxInt, func(e store.Element) {
		e.Key = bytes.Clone(e.Key)
		elements = append(elements, e)
	})
	return appendDump(nil, elements)
}

// TestFormats checks the exact bytes of the RDB and BF.LOAD formats. The expected bitmaps come from the Rust crate
// bloomfilter 3.0.1.
func TestFormats(t *testing.T) {
	const (
		seed       = "590ff522ea7811daa714d8093b3e7bd91d898a733e988887307f97cd28073383"
		first      = "01" + "0200000000000000" + "0b000000" + seed + "5555"
		second     = "01" + "0300000000000000" + "08000000" + seed + "23c418"
		rate, half = "7b14ae47e17a843f", "000000000000e03f"
		one, two   = "0100000000000000", "0200000000000000"

		payload = "07" + "816e5a2899f96dac01" + "0202" + "0202" + "04" + rate + "04" + half + "0200" +
			"052f" + first + "0201" + "0530" + second + "0202" + "0201" + "00"
		dump = "01" + "02000000" + rate + half + "00" + two +
			"2f00000000000000" + first + one + one + "3000000000000000" + second + one + two
	)
	e := twoFilters(newStore(t))
	p := rdb.DumpPayload(e, false)
	if got := hex.EncodeToString(p[:len(p)-10]); got != payload {
		t.Errorf("DUMP:\n got %s\nwant %s", got, payload)
	}
	if got := hex.EncodeToString(dumpOf(e)); got != dump {
		t.Errorf("BF.LOAD:\n got %s\nwant %s", got, dump)
	}
}

// TestLargeBitmap adds items of many lengths, and compares the bitmap's SHA-256 with that from the Rust crate
// bloomfilter.
func TestLargeBitmap(t *testing.T) {
	ed := made(newStore(t), "k")
	Create(&ed, scaling, ShapeOf(100_000, 0.001))
	for i := range 50_000 {
		Insert(&ed, At(ed.Value()).Hash(fmt.Append(nil, strings.Repeat("x", i%40), i)))
	}
	dump := dumpOf(ed.End())
	sum := sha256.Sum256(dump[1+settingsBytes+2*countBytes : len(dump)-countsBytes])
	if got := hex.EncodeToString(sum[:]); got != "0710f77956dd451707e83e9ad2bfd7926c8fb8309f3153cd91e90aea7d4a4cfc" {
		t.Errorf("the bitmap has the sum %s", got)
	}
}

// TestDumpsThatAreRefused corrupts one field of a valid dump at a time.
func TestDumpsThatAreRefused(t *testing.T) {
	sound := dumpOf(twoFilters(newStore(t)))
	const bitmap, counts = 38, 38 + 47
	number := func(n uint64) []byte { return le.AppendUint64(nil, n) }
	for name, c := range map[string]struct {
		at int
		to []byte
	}{
		"version": {0, []byte{2}}, "two filters without expansion": {1, []byte{0}},
		"rate NaN": {5, number(math.Float64bits(math.NaN()))}, "tightening 2": {13, number(math.Float64bits(2))},
		"no filters": {22, number(0)}, "2^63 filters": {22, number(1 << 63)}, "a third filter": {22, number(3)},
		"a bitmap past the end": {30, number(math.MaxUint64)}, "more bits than bytes": {bitmap + 1, number(1 << 40)},
		"no hashes": {bitmap + 9, []byte{0}}, "2^31 hashes": {bitmap + 12, []byte{0x80}}, "seed": {bitmap + 13, []byte{0}},
		"negative items": {counts, number(1 << 63)}, "room in the first filter": {counts, number(0)},
		"no capacity": {counts + 8, number(0)}, "capacities that overflow": {len(sound) - 8, number(math.MaxInt64)},
	} {
		p := slices.Clone(sound)
		copy(p[c.at:], c.to)
		if _, err := ParseDump(p); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
}

// FuzzParseDump checks that any accepted dump loads as a valid value that takes items and produces the same dump again.
func FuzzParseDump(f *testing.F) {
	st := newStore(f)
	f.Add(dumpOf(twoFilters(st)))
	f.Fuzz(func(t *testing.T, p []byte) {
		dump, err := ParseDump(p)
		if err != nil {
			return
		}
		st.DB(0).Flush(false)
		ed := made(st, "k")
		dump.Load(&ed)
		again, b := dumpOf(ed.Entry()), At(ed.Value())
		again[settingsBytes] = p[settingsBytes] // Any flag other than 1 means a fixed seed.
		if !bytes.HasPrefix(p, again) || b.Size() != dump.Size {
			t.Errorf("%x of size %d became %x of size %d", p, dump.Size, again, b.Size())
		}
		if it := b.Hash(p); !b.Has(it) && !b.Full() {
			Insert(&ed, it)
		}
		if err := (Kind{}).Check(ed.End().Value()); err != nil {
			t.Error(err)
		}
	})
}

func TestTallyReturnsToZero(t *testing.T) {
	st := newStore(t)
	e := twoFilters(st)
	size := At(e.Value()).Size()
	st.DB(0).Copy(e, st.DB(0), []byte("copy"), st.Hash([]byte("copy")))
	want := store.Tally{Values: 2, Bytes: 2 * size, Parts: 4, Items: 4, Capacity: 6}
	if got := st.Tally(store.Bloom); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
	for st.DB(0).Flush(false); st.Reclaim(100); {
		continue
	}
	if got := st.Tally(store.Bloom); got != (store.Tally{}) {
		t.Errorf("%+v is left", got)
	}
}

func BenchmarkHas(b *testing.B) {
	ed := made(newStore(b), "k")
	Create(&ed, scaling, ShapeOf(1e6, scaling.Rate))
	f, item := At(ed.Value()), fmt.Appendf(nil, "element:%012d", 0)
	for i := uint64(0); b.Loop(); i++ {
		le.PutUint64(item[12:], i%1e6)
		if it := f.Hash(item); !f.Has(it) {
			Insert(&ed, it)
		}
	}
}
