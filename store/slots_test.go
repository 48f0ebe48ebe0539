package store

import (
	"fmt"
	"testing"

	"valkey/internal/slot"
)

func TestSlots(t *testing.T) {
	s := newStoreWith(t, Options{Databases: 2, Slots: true})
	db := s.DB(1)
	want := map[int]map[string]bool{}
	for i := range 3000 {
		key := fmt.Sprintf("{%d}:%d", i%7*(i%2), i)
		put(s, 1, key, "v", int64(i%3)-1)
		of := slot.Of([]byte(key))
		if want[of] == nil {
			want[of] = map[string]bool{}
		}
		want[of][key] = true
	}
	for key := range want[slot.Of([]byte("6"))] { // Empty one slot again.
		db.Delete([]byte(key), s.Hash([]byte(key)))
	}
	delete(want, slot.Of([]byte("6")))
	keys := 0
	for n := range slot.Count {
		if db.SlotLen(n) != len(want[n]) || s.DB(0).SlotLen(n) != 0 {
			t.Errorf("slot %d has %d keys, want %d", n, db.SlotLen(n), len(want[n]))
		}
		keys += db.SlotLen(n)
		for cursor, first := uint64(0), true; first || cursor != 0; first = false {
			cursor = db.ScanSlot(n, cursor, func(e Entry) {
				if !want[n][string(e.Key())] {
					t.Errorf("slot %d has %q", n, e.Key())
				}
				delete(want[n], string(e.Key()))
			})
		}
		if len(want[n]) > 0 {
			t.Errorf("slot %d: the walk has left out %v", n, want[n])
		}
	}
	if db.Len() != keys || keys == 0 {
		t.Errorf("%d keys, in slots %d", db.Len(), keys)
	}
	if err := s.Check(); err != nil {
		t.Error(err)
	}
}
