package snapshot_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"testing"

	"valkey/server/snapshot"
	"valkey/store"
	"valkey/store/json"
	"valkey/store/kinds"
	"valkey/store/rdb"
)

// exhausted is a snapshot.Memory with nothing left.
type exhausted struct{}

func (exhausted) Heap(int) bool     { return false }
func (exhausted) CanStore(int) bool { return false }

// largeValue stores a value of some megabytes under key.
func largeValue(t *testing.T, s *store.Store, key []byte, typ store.Type) store.Entry {
	t.Helper()
	var texts [][]byte
	for i := range 4000 {
		texts = append(texts, bytes.Repeat(fmt.Append(nil, "text", i), 100))
	}
	whole := bytes.Join(texts, nil)
	if typ == store.String {
		return s.DB(0).Insert(key, s.Hash(key), whole, store.NoExpire)
	}
	kind := s.Kinds().Of(typ)
	ed := s.DB(0).Make(key, s.Hash(key), kind, store.NoExpire)
	if typ == store.JSON {
		document, err := new(json.Parser).Parse(json.AppendQuoted(nil, whole), 1)
		if err != nil {
			t.Fatal(err)
		}
		new(json.Editor).Set(&ed, nil, document)
		return ed.End()
	}
	for _, text := range texts {
		if err := kind.Add(&ed, store.Element{Key: text}); err != nil {
			t.Fatal(err)
		}
	}
	return ed.End()
}

// compareWithDump compares s with a dump of its one entry e.
func compareWithDump(t *testing.T, s *store.Store, e store.Entry, compress bool, memory snapshot.Memory) error {
	t.Helper()
	f, err := os.CreateTemp(t.TempDir(), "dump")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	dump := rdb.NewGrowing(f)
	_, err = dump.Key(0, e.Key(), rdb.DumpPayload(e, compress), store.NoExpire)
	if err = errors.Join(err, dump.Commit()); err != nil {
		t.Fatal(err)
	}
	return snapshot.Compare(snapshot.LoadOptions{R: f, Store: s, Memory: memory, Locked: func(f func()) { f() }}, nil)
}

// TestCompareHoldsNoLargeValue checks that a comparison does without memory, or else gives up before it takes any.
func TestCompareHoldsNoLargeValue(t *testing.T) {
	for typ, want := range map[store.Type]error{
		store.String: nil, store.List: nil, store.Set: nil, store.Hash: nil, store.ZSet: nil, store.JSON: store.ErrNoMemory,
	} {
		s, err := store.New(store.Options{Databases: 1, Kinds: kinds.All()})
		if err != nil {
			t.Fatal(err)
		}
		e := largeValue(t, s, []byte("large"), typ)
		before := s.Memory().Resident
		for _, compress := range []bool{false, true} {
			if err := compareWithDump(t, s, e, compress, exhausted{}); !errors.Is(err, want) {
				t.Errorf("%v, compressed %t: %v", typ, compress, err)
			}
		}
		if grown := s.Memory().Resident - before; grown > 1<<20 {
			t.Errorf("%v: the store has grown by %d bytes", typ, grown)
		}
		if err := errors.Join(compareWithDump(t, s, e, true, nil), s.Close()); err != nil {
			t.Errorf("%v, with memory: %v", typ, err)
		}
	}
}
