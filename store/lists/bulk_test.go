package lists_test

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"testing"

	"valkey/internal/invariant"
	"valkey/store"
	"valkey/store/lists"
	"valkey/store/rdb"
)

// payload returns the list's DUMP payload, which shows both its elements and its node boundaries.
func payload(ed *store.Edit) []byte { return rdb.DumpPayload(ed.Entry(), false) }

func TestPushAllAndCopyKeepTheNodes(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for _, fill := range []int{-2, -1, 1, 5, 1000} {
		limits := store.Limits{ListNode: fill}
		single := newList(t, limits)
		all := newList(t, limits)
		copied := newList(t, limits)
		for range 30 {
			texts := make([][]byte, 1+r.IntN(12))
			size := 0
			tail := r.IntN(2) == 0
			for i := range texts {
				texts[i] = text(r)
				size += len(texts[i])
			}
			lists.Grow(single, size, len(texts))
			for _, text := range texts {
				if tail {
					lists.PushTail(single, text)
				} else {
					lists.PushHead(single, text)
				}
			}
			lists.Grow(all, size, len(texts))
			lists.PushAll(all, texts, tail)
			if !bytes.Equal(payload(all), payload(single)) {
				t.Fatalf("fill %d: PushAll has made another list than single pushes", fill)
			}
		}
		for at, more := uint64(0), true; more; more = at != 0 {
			at = all.Entry().WalkToCopy(at, 70, func(e store.Element) {
				if err := (lists.Kind{}).Add(copied, e); err != nil {
					t.Fatal(err)
				}
			})
		}
		if !bytes.Equal(payload(copied), payload(all)) {
			t.Errorf("fill %d: the copy differs", fill)
		}
	}
}

func TestBatchLeavesTheSameValue(t *testing.T) {
	for n := 0; n < 120; n += 7 { // The largest list is too long to be stored in its body.
		plain, batch := newList(t, store.DefaultLimits), newList(t, store.DefaultLimits)
		batch.Batch(n)
		for range n + 1 {
			lists.PushTail(plain, []byte("abc"))
			lists.PushTail(batch, []byte("abc"))
		}
		want, got := plain.End(), batch.End()
		if !bytes.Equal(payload(batch), payload(plain)) || got.MemoryUsage() != want.MemoryUsage() {
			t.Fatalf("%d elements: %q in %d bytes, want %q in %d",
				n+1, payload(batch), got.MemoryUsage(), payload(plain), want.MemoryUsage())
		}
	}
}

func TestDumperIsReusedWithoutAllocating(t *testing.T) {
	var d rdb.Dumper
	ed := newList(t, store.DefaultLimits)
	for range 50 {
		lists.PushTail(ed, []byte("an element that can be compressed"))
		if got, want := d.Payload(ed.Entry(), true), rdb.DumpPayload(ed.Entry(), true); !bytes.Equal(got, want) {
			t.Fatalf("got %q, want %q", got, want)
		}
	}
	if n := testing.AllocsPerRun(10, func() { d.Payload(ed.Entry(), true) }); n != 0 && !invariant.Enabled {
		t.Errorf("%v allocations", n)
	}
}

func TestPayloadReaderIsReused(t *testing.T) {
	kinds, err := store.NewKinds([]store.Kind{lists.Kind{}})
	if err != nil {
		t.Fatal(err)
	}
	var reader rdb.PayloadReader
	r := rand.New(rand.NewPCG(3, 4))
	for range 20 {
		ed, restored := newList(t, store.Limits{ListNode: 2}), newList(t, store.Limits{ListNode: 2})
		for range 1 + r.IntN(9) {
			element := bytes.Repeat([]byte{byte(r.Int())}, r.IntN(300))
			lists.Grow(ed, len(element), 1)
			lists.PushTail(ed, element)
		}
		v, err := reader.Read(rdb.DumpPayload(ed.Entry(), true), &kinds, nil)
		for _, e := range v.Elements() {
			err = errors.Join(err, lists.Kind{}.Add(restored, e))
		}
		if err != nil || !bytes.Equal(payload(restored), payload(ed)) {
			t.Fatalf("got %q, %v; want %q", payload(restored), err, payload(ed))
		}
	}
}
