package rdb_test

import (
	"bytes"
	"errors"
	"fmt"
	"testing"

	"valkey/store"
	"valkey/store/kinds"
	"valkey/store/rdb"
)

func newKindsStore(t *testing.T) *store.Store {
	t.Helper()
	s, err := store.New(store.Options{Databases: 1, Kinds: kinds.All()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	return s
}

func TestABigValueWithAnElementTwiceIsRefused(t *testing.T) {
	for _, typ := range []store.Type{store.Set, store.Hash, store.ZSet} {
		s, key := newKindsStore(t), []byte("key")
		db := s.DB(0)
		hash := s.Hash(key)
		kind := s.Kinds().Of(typ)
		ed := db.Make(key, hash, kind, store.NoExpire)
		for i := range 1000 {
			if err := kind.Add(&ed, store.Element{Key: fmt.Appendf(nil, "m%04d", i), Score: float64(i)}); err != nil {
				t.Fatal(err)
			}
		}
		sound := rdb.DumpPayload(ed.End(), false)
		db.Delete(key, hash)
		v, err := rdb.ReadPayload(bytes.Replace(sound, []byte("m0500"), []byte("m0400"), 1), s.Kinds())
		if err != nil {
			t.Fatal(err)
		}
		_, err = v.Put(db, key, hash, store.NoExpire)
		if _, corrupt := errors.AsType[*rdb.CorruptError](err); !corrupt || db.Find(key, hash).Exists() {
			t.Errorf("type %v: %v", typ, err)
		}
	}
}
