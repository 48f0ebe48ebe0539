package kinds_test

import (
	"testing"

	"valkey/store"
	"valkey/store/kinds"
	"valkey/store/rdb"
)

// FuzzForms checks that any payload is either rejected or yields a valid value, which loads again after being written.
// The seeds cover hashes, lists and the Redis-only forms; the other kinds have seeds in their own packages.
func FuzzForms(f *testing.F) {
	const (
		listpack = "\x0c\x0c\x00\x00\x00\x02\x00\x81a\x02\x01\x01\xff"
		ziplist  = "\x10\x10\x00\x00\x00\x0d\x00\x00\x00\x02\x00\x00\x01a\x03\xf2\xff"
	)
	st, err := store.New(store.Options{Databases: 1, Kinds: kinds.All(), ReserveBytes: 1 << 30})
	if err != nil {
		f.Fatal(err)
	}
	f.Cleanup(func() { _ = st.Close() })
	db, key := st.DB(0), []byte("k")
	sum := string(make([]byte, 8))
	// keyed by whether the payload is in a Redis format
	footers := map[bool]string{false: "\x50\x00" + sum, true: "\x0d\x00" + sum}
	load := func(payload []byte) (e store.Entry) {
		db.Flush(false)
		if v, err := rdb.ReadPayload(payload, st.Kinds()); err == nil && v.Kind() != nil && !v.Empty() {
			e, _ = v.Put(db, key, st.Hash(key), store.NoExpire)
		}
		return e
	}
	add := func(seed string, redis bool) {
		if !load([]byte(seed + footers[redis])).Exists() {
			f.Fatalf("the seed %q does not load", seed)
		}
		f.Add(seed, redis)
	}
	const triple = "\x0e\x0e\x00\x00\x00\x03\x00\x81a\x02\x01\x01\x09\x01\xff"
	const earliest = "\x09\x00\x00\x00\x00\x00\x00\x00"
	for _, seed := range []string{
		"\x16\x01\x09\x01a\x011", "\x17" + triple, "\x18" + earliest + "\x01\x01\x01a\x011", "\x19" + earliest + triple,
		"\x1a\x00\x00\x05\x01\x00\x00\x00\x00\x01\x00" +
			"\x3c\x02\x01\x01p\x02\x01m\x05\x00\x01n\x05\x01\x02\x00",
	} {
		add(seed, true)
	}
	for _, seed := range []string{
		"\x01\x02\x01a\x011", "\x0a" + ziplist, "\x0e\x01" + ziplist, "\x12\x02\x01\x01a\x02" + listpack,
		"\x04\x01\x01a\x011", "\x09\x07\x01\x01a\x01\x001\xff", "\x0d" + ziplist, "\x10" + listpack,
		"\x16\x01\x01a\x011\x00\x00\x00\x00\x00\x02\x00\x00",
	} {
		add(seed, false)
	}
	f.Fuzz(func(t *testing.T, payload string, redis bool) {
		e := load([]byte(payload + footers[redis]))
		if !e.Exists() {
			return
		}
		if err := e.Kind().Check(e.Value()); err != nil {
			t.Fatal(err)
		}
		n := e.Elements()
		if e = load(rdb.DumpPayload(e, false)); !e.Exists() || e.Elements() != n {
			t.Fatal("the value does not load again")
		}
	})
}
