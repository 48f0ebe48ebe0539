package rdb_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"valkey/store"
	"valkey/store/kindtest"
	"valkey/store/rdb"
)

// FuzzOpaquePayload checks that a payload is either refused or yields a value that survives a DUMP, and that no value
// is leaked.
func FuzzOpaquePayload(f *testing.F) {
	s := newStore(f)
	library, err := kindtest.NewLibrary(s, "text-type")
	if err != nil {
		f.Fatal(err)
	}
	db, hash := s.DB(0), s.Hash(nil)
	for _, text := range []string{"", "-7", strings.Repeat("ab", 100), kindtest.NoLoad} {
		p := rdb.DumpPayload(db.InsertOpaque(nil, hash, library.Value(text), store.NoExpire), true)
		db.Delete(nil, hash)
		const endAndFooter = 11
		f.Add(p)
		f.Add(bytes.Join([][]byte{p[:len(p)-endAndFooter], p[len(p)-endAndFooter:]}, []byte{store.ModuleUnsigned, 1}))
	}
	restore := func(p []byte) (store.Entry, error) {
		db.Delete(nil, hash)
		v, err := rdb.ReadPayload(p, s.Kinds())
		if _, opaque := v.Opaque(); err != nil || !opaque {
			return store.Entry{}, errors.Join(err, errors.ErrUnsupported)
		}
		return v.Put(db, nil, hash, store.NoExpire)
	}
	f.Fuzz(func(t *testing.T, p []byte) {
		library.Calls = nil
		if e, err := restore(p); err == nil && library.Text(e.Opaque().Pointer) != kindtest.NoSave {
			want := library.Text(e.Opaque().Pointer)
			if e, err = restore(rdb.DumpPayload(e, true)); err != nil || library.Text(e.Opaque().Pointer) != want {
				t.Fatalf("%q does not come back: %v", want, err)
			}
		}
		if len(library.Texts) != db.Len() {
			t.Fatalf("%d values for %d keys", len(library.Texts), db.Len())
		}
	})
}
