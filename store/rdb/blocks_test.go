package rdb_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"runtime"
	"testing"

	"valkey/store"
	"valkey/store/rdb"
)

// bigFile returns a file of many blocks, with small and large values, integer-encoded and compressed strings.
func bigFile(t *testing.T, s *store.Store) *bytes.Buffer {
	t.Helper()
	var d rdb.Draft
	for i := range 4000 {
		key, kind := fmt.Appendf(nil, "key%d", i), s.Kinds().Of([]store.Type{store.List, store.Set, store.Hash}[i%3])
		ed, n := s.DB(0).Make(key, s.Hash(key), kind, store.NoExpire), 20
		if i%1000 == 500 {
			n = 100_000
		}
		for j := range n {
			e := store.Element{Key: fmt.Appendf(nil, "%0*d", j%2*50, i+j), Value: key}
			if err := kind.Add(&ed, e); err != nil {
				t.Fatal(err)
			}
		}
		d.Entry(ed.End(), rdb.AgingNone)
	}
	var file bytes.Buffer
	sealer := rdb.NewSealer(&file, rdb.SealOptions{Version: rdb.V80, Compress: true, Checksum: true})
	if err := errors.Join(sealer.Begin(), sealer.Seal(&d), sealer.End()); err != nil {
		t.Fatal(err)
	}
	return &file
}

func itemSum(it *rdb.Item) uint64 {
	sum := rdb.Checksum(0, it.Key)
	for _, e := range it.Value.Elements() {
		sum = rdb.Checksum(rdb.Checksum(sum, e.Key), e.Value)
	}
	return sum
}

func TestOnlyReleasedItemsGiveUpTheirMemory(t *testing.T) {
	s := newKindsStore(t)
	file := bigFile(t, s).Bytes()
	read := func(release bool) (all, allocated uint64) {
		var r *rdb.Reader
		var held *rdb.Item // held is released only after the next item has been read.
		var heldSum uint64
		var before, after runtime.MemStats
		room := new(rdb.Item)
		take := func(it rdb.Item) error {
			if held != nil {
				if itemSum(held) != heldSum {
					t.Fatalf("the item before offset %d has changed", r.Offset())
				}
				r.Reuse(&held.Value)
				if release {
					r.Release(held.End)
				}
			}
			held, *room = room, it
			heldSum = itemSum(held)
			all = all*3 + heldSum
			return nil
		}
		runtime.ReadMemStats(&before)
		r = rdb.NewReader(bytes.NewReader(file), rdb.ReadOptions{Kinds: s.Kinds(), Pieces: take})
		for it, err := r.Next(); !errors.Is(err, io.EOF); it, err = r.Next() {
			if err := errors.Join(err, take(it)); err != nil {
				t.Fatal(err)
			}
		}
		runtime.ReadMemStats(&after)
		return all, after.TotalAlloc - before.TotalAlloc
	}
	want, kept := read(false)
	if got, reused := read(true); got != want || reused > kept/4 {
		t.Errorf("sum %x and %d bytes allocated; without Release %x and %d", got, reused, want, kept)
	}
}
