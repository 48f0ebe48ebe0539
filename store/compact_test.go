package store

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"
)

// TestPassesKeepPace changes the size of every entry, in random order. Compaction must keep up, so that the slabs of
// the old size do not stay resident beside those of the new. Entries of 64 bytes share their slabs with the overflow
// buckets of the indexes.
func TestPassesKeepPace(t *testing.T) {
	const keys = 300_000
	passes := map[string]func(db *DB, e Entry, hash uint64){
		"deadline": func(db *DB, e Entry, _ uint64) { db.SetExpire(e, 1<<50) },
		"append":   func(db *DB, e Entry, _ uint64) { db.Mutable(e, e.Len()+10, e.Len(), e.Len()+10) },
		"rename": func(db *DB, e Entry, hash uint64) {
			key := append([]byte("archived:"), e.Key()...)
			db.Move(e, hash, db, key, db.s.Hash(key))
		},
	}
	for name, change := range passes {
		t.Run(name, func(t *testing.T) {
			s, err := New(Options{Databases: 1})
			if err != nil {
				t.Fatal(err)
			}
			defer s.Close()
			db, value := s.DB(0), bytes.Repeat([]byte("v"), 44)
			keyOf := func(i int) []byte { return fmt.Appendf(nil, "key:%08d", i) }
			for i := range keys {
				db.SetString(keyOf(i), s.Hash(keyOf(i)), value, NoExpire)
			}
			for n, i := range rand.New(rand.NewPCG(1, 1)).Perm(keys) {
				key := keyOf(i)
				change(db, db.Find(key, s.Hash(key)), s.Hash(key))
				s.KeepPace()
				if m := s.arena; m.Resident() > m.Used()+8<<20 {
					t.Fatalf("after %d keys %d bytes are resident for %d in use", n, m.Resident(), m.Used())
				}
			}
			if err := s.Check(); err != nil || db.Len() != keys {
				t.Fatalf("%d keys: %v", db.Len(), err)
			}
			if m := s.Moves(); m.Moved > 2*keys || m.KeysMoved == 0 || m.KeysStayed == 0 {
				t.Errorf("%+v for %d keys", m, keys)
			}
		})
	}
}
