package engine_test

import (
	"fmt"
	"testing"
	"time"

	"valkey/server/commands/families"
	"valkey/server/engine/enginetest"
)

// TestReleaseKeepsUp frees far more memory than one step of Release returns to the system, and checks that nearly all
// of it is returned, gradually, within seconds.
func TestReleaseKeepsUp(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	for i := range 5 {
		s.Do("SETRANGE", fmt.Sprint("key", i), "67108863", "x")
	}
	s.Do("FLUSHALL", "SYNC")
	full, was := s.Store.Memory().Resident, 0
	for i := range 800 {
		was = s.Store.Memory().Resident
		if i%10 == 0 {
			s.Advance(10 * time.Millisecond)
		} else {
			s.Sleep(10 * time.Millisecond)
			s.Do("PING")
		}
		if given := was - s.Store.Memory().Resident; given > 12<<20 {
			t.Fatalf("%d bytes went at once", given)
		}
	}
	if was > full/30 {
		t.Errorf("%d of %d bytes are still held after 8 s", was, full)
	}
}
