package keyrestore

import "testing"

func TestSelectionOfSlots(t *testing.T) {
	var s Selection
	for _, bad := range []string{"", ",", "9-1", "16384", "-1", "a"} {
		if s.SetSlots(bad) == nil {
			t.Fatalf("%q is accepted", bad)
		}
	}
	// The key b is in slot 3300, c in 7365, and a in 15495.
	if err := s.SetSlots("3300, 7000-8000"); err != nil || SlotsValue(s.slots) != "3300-3300,7000-8000" {
		t.Fatalf("the selection is %s: %v", s, err)
	}
	if !s.has(0, []byte("b")) || !s.has(1, []byte("{c}x")) || s.has(0, []byte("a")) {
		t.Errorf("%s has other keys", s)
	}
}
