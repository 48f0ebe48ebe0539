package hashes_test

import (
	"bytes"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"valkey/store"
	"valkey/store/block"
	"valkey/store/hashes"
	"valkey/store/packed"
)

// edgeTexts returns the integers around each power of two, and strings that resemble integers or are just short enough
// for a dense block.
func edgeTexts() []string {
	texts := []string{"", "-", "-0", "007", "+1", "1.5", "9223372036854775808", "\x80", strings.Repeat("x", 126)}
	for shift := range 64 {
		n := int64(1) << shift
		for _, near := range []int64{n - 1, n, -n, -n - 1} {
			texts = append(texts, strconv.FormatInt(near, 10))
		}
	}
	return texts
}

// newHash creates a hash that stays a listpack at any size.
func newHash(t *testing.T) *store.Edit {
	t.Helper()
	st, err := store.New(store.Options{Databases: 1, Kinds: []store.Kind{hashes.Kind{}}, ReserveBytes: 1 << 30})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = st.Close() })
	st.SetLimits(store.Limits{Hash: store.PackedLimits{Entries: math.MaxInt32, Value: math.MaxInt32}})
	key := []byte("k")
	ed := st.DB(0).Make(key, st.Hash(key), hashes.Kind{}, store.NoExpire)
	return &ed
}

// checkFields reads a small hash in every way and compares it with want. It returns the fields encoded as listpack
// elements.
func checkFields(t *testing.T, v store.Value, want []store.Element) (run []byte) {
	t.Helper()
	h := hashes.Of(v)
	if err := (hashes.Kind{}).Check(v); err != nil || h.Len() != len(want) {
		t.Fatalf("%d fields, want %d: %v", h.Len(), len(want), err)
	}
	var room [2]block.Digits
	k := block.At(v.Arena, v.Body, block.Pairs)
	var index block.Index
	k.Index(&index, int64(len(want)))
	for e := range h.Each {
		w := want[e.Index]
		at := k.CursorAt(&index, e.Index)
		sought := block.Element{Key: k.NextKey(&at, new(block.Digits))}
		sought.Value, sought.Deadline = k.ValueBefore(at, new(block.Digits)), k.DeadlineBefore(at)
		for _, got := range []block.Element{e, sought, h.Random(uint64(e.Index), &room)} {
			if !bytes.Equal(got.Key, w.Key) || !bytes.Equal(got.Value, w.Value) || got.Deadline != deadlineOf(w) {
				t.Fatalf("field %d is %q=%q, want %q=%q", e.Index, got.Key, got.Value, w.Key, w.Value)
			}
		}
		if f, ok := h.Find(w.Key, &room[0]); !ok || !bytes.Equal(f.Value, w.Value) || f.Deadline != deadlineOf(w) {
			t.Fatalf("%q is found as %+v, %v, want %q", w.Key, f, ok, w.Value)
		}
		run = packed.Append(packed.Append(run, w.Key), w.Value)
	}
	if !bytes.Equal(k.AppendRun(nil), run) {
		t.Fatalf("the run is %q, want %q", k.AppendRun(nil), run)
	}
	return run
}

func TestNumbersKeepTheirText(t *testing.T) {
	ed, texts := newHash(t), edgeTexts()
	r := rand.New(rand.NewPCG(1, 2))
	var want []store.Element
	for range 1500 {
		e := pair(texts[r.IntN(len(texts))], texts[r.IntN(len(texts))])
		i := slices.IndexFunc(want, func(w store.Element) bool { return bytes.Equal(w.Key, e.Key) })
		switch {
		case i < 0:
			hashes.Set(ed, e.Key, e.Value, hashes.NoDeadline)
			want = append(want, e)
		case r.IntN(2) == 0:
			hashes.Set(ed, e.Key, e.Value, hashes.NoDeadline)
			want[i] = e
		default:
			hashes.Delete(ed, e.Key)
			want = slices.Delete(want, i, i+1)
		}
		v := ed.Value()
		run := checkFields(t, v, want)
		if !bytes.Equal(block.DenseFromRun(nil, &v.Hash, run, len(want)), v.Body) {
			t.Fatal("the loaded block differs from the grown one")
		}
	}
}

func TestNumbersTakeNoMoreThanInListpack(t *testing.T) {
	ed := newHash(t)
	for _, text := range edgeTexts() {
		for _, e := range []store.Element{pair(text, "0"), pair("0", text), pair(text, text)} {
			hashes.Set(ed, e.Key, e.Value, hashes.NoDeadline)
			const head = 4
			if got, most := len(ed.Value().Body)-head, packed.SizeOf(e.Key)+packed.SizeOf(e.Value); got > most {
				t.Errorf("%q=%q takes %d bytes, and %d in a listpack", e.Key, e.Value, got, most)
			}
			hashes.Delete(ed, e.Key)
		}
	}
}

func TestNumbersSurviveLongValuesAndDeadlines(t *testing.T) {
	lengthen := func(ed *store.Edit, e *store.Element) {
		e.Value = bytes.Repeat([]byte{'v'}, 128)
		hashes.Set(ed, e.Key, e.Value, hashes.NoDeadline)
	}
	for _, c := range []struct {
		fields int
		change func(*store.Edit, *store.Element)
	}{
		{20, lengthen},
		{4100, lengthen}, // enough fields for the block to need its wide header
		{20, func(ed *store.Edit, e *store.Element) {
			e.Num = 1000
			hashes.Expire(ed, e.Key, e.Num)
		}},
		{20, func(ed *store.Edit, e *store.Element) {
			e.Num = 1000
			hashes.Set(ed, e.Key, e.Value, e.Num)
		}},
	} {
		ed := newHash(t)
		want := make([]store.Element, c.fields)
		for i := range want {
			want[i] = pair(strconv.Itoa(i*1000), strconv.Itoa(-i*i))
			hashes.Set(ed, want[i].Key, want[i].Value, hashes.NoDeadline)
		}
		checkFields(t, ed.Value(), want)
		c.change(ed, &want[7])
		checkFields(t, ed.Value(), want)
	}
}
