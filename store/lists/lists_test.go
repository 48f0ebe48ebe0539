package lists_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"valkey/internal/invariant"
	"valkey/store"
	"valkey/store/kindtest"
	"valkey/store/lists"
	"valkey/store/packed"
)

func element(text string) store.Element { return store.Element{Key: []byte(text)} }

func elements(texts ...string) (all []store.Element) {
	for _, t := range texts {
		all = append(all, element(t))
	}
	return all
}

// text returns a random element: a number, or a string that is short, long or larger than a node.
func text(r *rand.Rand) []byte {
	switch r.IntN(12) {
	case 0, 1, 2:
		return fmt.Appendf(nil, "%d", r.Int64()>>r.IntN(64))
	case 3:
		return bytes.Repeat([]byte{'a' + byte(r.IntN(26))}, r.IntN(3000))
	case 4:
		return bytes.Repeat([]byte("large"), 1500+r.IntN(200))
	default:
		return fmt.Appendf(nil, "e%d", r.IntN(40))
	}
}

// change applies one random change, of the sorts that commands make, to both the list and the model want.
func change(ed *store.Edit, want []store.Element, r *rand.Rand) []store.Element {
	e, at := store.Element{Key: text(r)}, r.IntN(len(want)+1)
	switch op := r.IntN(12); {
	case op < 3 || len(want) == 0:
		lists.Grow(ed, len(e.Key), 1)
		lists.PushTail(ed, e.Key)
		return append(want, e)
	case op < 5:
		lists.Grow(ed, len(e.Key), 1)
		lists.PushHead(ed, e.Key)
		return slices.Insert(want, 0, e)
	case op < 7 && at < len(want):
		behind := r.IntN(2)
		lists.Grow(ed, len(e.Key), 1)
		lists.Insert(ed, at, behind == 1, e.Key)
		return slices.Insert(want, at+behind, e)
	case op < 8 && at < len(want):
		lists.Grow(ed, len(e.Key), 1)
		lists.Set(ed, at, e.Key)
		lists.Shrink(ed)
		want[at] = e
		return want
	case op < 10:
		n := min(r.IntN(6), len(want)-at)
		lists.Delete(ed, at, n)
		lists.Shrink(ed)
		return slices.Delete(want, at, at+n)
	case op < 11:
		last, gone := r.IntN(2) == 1, want[0]
		if last {
			gone = want[len(want)-1]
		}
		lists.Pop(ed, last, func(e packed.Element) {
			if !e.Equal(gone.Key) {
				panic(fmt.Sprintf("%q is popped, want %q", e.Append(nil), gone.Key))
			}
		})
		if last {
			return want[:len(want)-1]
		}
		return want[1:]
	default:
		return remove(ed, want, r)
	}
}

// remove removes a few occurrences of a random element from both the list and the model want.
func remove(ed *store.Edit, want []store.Element, r *rand.Rand) []store.Element {
	l := lists.Of(ed.Value())
	text := bytes.Clone(want[r.IntN(len(want))].Key)
	back := r.IntN(2) == 1
	n := 1 + r.IntN(3)
	equal := func(e store.Element) bool { return bytes.Equal(e.Key, text) }
	first := slices.IndexFunc(want, equal)
	if back {
		slices.Reverse(want)
		first = len(want) - 1 - slices.IndexFunc(want, equal)
	}
	if got := l.Find(text, back); got != first {
		panic(fmt.Sprintf("%q is found at %d, want %d", text, got, first))
	}
	removed := 0
	want = slices.DeleteFunc(want, func(e store.Element) bool {
		if !equal(e) || removed == n {
			return false
		}
		removed++
		return true
	})
	if back {
		slices.Reverse(want)
	}
	if got := lists.Remove(ed, first, text, n, back); got != removed {
		panic(fmt.Sprintf("%d of %q are removed, want %d", got, text, removed))
	}
	lists.Shrink(ed)
	return want
}

func TestKind(t *testing.T) {
	const ziplist = "\x10\x10\x00\x00\x00\x0d\x00\x00\x00\x02\x00\x00\x01a\x03\xf8\xff" // preceded by its length
	kindtest.Run(t, kindtest.Subject{
		Kind: lists.Kind{}, Change: change,
		Big: func(i int) store.Element { return element(fmt.Sprintf("element %d", i)) },
		Samples: []kindtest.Sample{
			{Payload: []byte("\x01\x02\x01a\xc0\x07"), Elements: elements("a", "7")},
			{Payload: []byte("\x0a" + ziplist), Elements: elements("a", "7")},
			{Payload: []byte("\x0e\x02" + ziplist + ziplist), Elements: elements("a", "7", "a", "7")},
			{
				Payload:  []byte("\x12\x02\x01\x03abc\x02\x0a\x0a\x00\x00\x00\x01\x00\x81z\x02\xff"),
				Elements: elements("abc", "z"),
			},
		},
	})
}

// newList creates an empty list in a new store.
func newList(t testing.TB, limits store.Limits) *store.Edit {
	t.Helper()
	st, err := store.New(store.Options{Databases: 1, ReserveBytes: 1 << 30, Kinds: []store.Kind{lists.Kind{}}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := st.Close(); err != nil {
			t.Error(err)
		}
	})
	st.SetLimits(limits)
	key := []byte("k")
	ed := st.DB(0).Make(key, st.Hash(key), lists.Kind{}, store.NoExpire)
	return &ed
}

// TestEncoding grows and shrinks lists across the limits. The expected lengths are those at which Valkey 9.1.2 changes
// the encoding.
func TestEncoding(t *testing.T) {
	for _, c := range []struct {
		// fill is list-max-listpack-size, and size the length of each element.
		fill, size int
		// last is the greatest length at which the growing list is still a listpack.
		last int
		// head and tail are the lengths at which it is a listpack again, when shrunk from that end; 0 means never.
		head, tail int
	}{
		{-2, 100, 79, 1, 39}, {-1, 100, 39, 1, 19}, {4, 10, 4, 1, 2}, {1, 10, 1, 0, 0}, {0, 10, 1, 0, 0},
		{1000, 100, 79, 1, 79},
	} {
		for _, tail := range []bool{false, true} {
			grown, shrunk := round(t, c.fill, c.size, tail)
			want := c.head
			if tail {
				want = c.tail
			}
			if grown != c.last || shrunk != want {
				t.Errorf("list-max-listpack-size %d: a listpack up to %d elements of %d bytes, and again at %d (tail: %v); "+
					"want %d, %d", c.fill, grown, c.size, shrunk, tail, c.last, want)
			}
		}
	}
}

// round pushes elements until the list is a quicklist, then removes them until it is a listpack again.
func round(t *testing.T, fill, size int, tail bool) (grown, shrunk int) {
	limits := store.DefaultLimits
	limits.ListNode = fill
	ed := newList(t, limits)
	text, n := bytes.Repeat([]byte("x"), size), 0
	for ed.Value().Encoding != store.Quicklist {
		lists.Grow(ed, size, 1)
		lists.PushTail(ed, text)
		n++
	}
	for grown = n - 1; n > 1 && ed.Value().Encoding == store.Quicklist; n-- {
		at := 0
		if tail {
			at = n - 1
		}
		lists.Delete(ed, at, 1)
		lists.Shrink(ed)
	}
	if ed.Value().Encoding == store.Quicklist {
		return grown, 0
	}
	return grown, n
}

// TestNoAllocation checks that neither changing nor reading a list allocates on the Go heap.
func TestNoAllocation(t *testing.T) {
	if invariant.Enabled {
		t.Skip("assertions allocate")
	}
	ed := newList(t, store.DefaultLimits)
	short, long := []byte("short"), bytes.Repeat([]byte("l"), 600)
	sum := 0
	if n := testing.AllocsPerRun(1000, func() {
		for _, text := range [][]byte{short, long} {
			lists.Grow(ed, len(text), 1)
			lists.PushHead(ed, text)
			lists.PushTail(ed, text)
		}
		l := lists.Of(ed.Value())
		l.Each(0, 10, func(e packed.Element) bool {
			sum += len(e.Text)
			return true
		})
		lists.Pop(ed, true, func(e packed.Element) { sum += len(e.Text) })
		lists.Delete(ed, 0, 2)
		lists.Shrink(ed)
	}); n > 0 {
		t.Errorf("%v allocations", n)
	}
}
