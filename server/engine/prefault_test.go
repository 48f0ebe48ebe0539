package engine_test

import (
	"strings"
	"testing"
	"time"

	"valkey/server/commands/families"
	"valkey/server/engine/enginetest"
)

func TestHugeArgumentIsCopiedIntoPreparedMemory(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	if got := s.Do("RPUSH", "l", strings.Repeat("v", 17<<20)); got != "" || s.Store.DB(0).Len() != 0 {
		t.Fatalf("RPUSH has not waited: %s", got)
	}
	prepared := s.Store.Memory().Resident
	for range 20 {
		s.Advance(time.Millisecond)
	}
	if m := s.Store.Memory(); m.Used < 17<<20 || m.Resident > prepared || m.Kept != 0 {
		t.Errorf("%d bytes were prepared; %+v", prepared, m)
	}
}
