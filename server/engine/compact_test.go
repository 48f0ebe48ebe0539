package engine_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"valkey/server/commands/families"
	"valkey/server/engine/enginetest"
)

// TestActiveDefrag deletes many keys and lets activedefrag move the others: pages are freed, and nothing else changes.
func TestActiveDefrag(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	s.Config.ActiveDefragIgnoreBytes = 1 << 16
	value := strings.Repeat("v", 100)
	for i := range 20_000 {
		n := strconv.Itoa(i)
		switch i % 16 {
		case 4:
			s.Do("SET", "key"+n, value, "EX", "100000")
		case 8:
			s.Do("HSET", "key"+n, "f", value, "g", n)
			s.Do("HEXPIRE", "key"+n, "100000", "FIELDS", "1", "f")
		case 12:
			s.Do("ZADD", "sorted", n, "member"+n)
		default:
			s.Do("SET", "key"+n, value+n+value)
		}
	}
	for i := range 20_000 {
		if i%4 > 0 {
			s.Do("DEL", fmt.Sprint("key", i))
		}
	}
	digest, before := s.Do("DEBUG", "DIGEST"), s.Store.Memory()
	s.Advance(time.Second)
	if moved := s.Store.Moves().Moved; moved > 0 {
		t.Errorf("%d allocations were moved without activedefrag", moved)
	}
	s.Config.Activedefrag = true
	for range 20 {
		s.Advance(time.Second)
	}
	after := s.Store.Memory()
	if was, is := before.Active-before.Used, after.Active-after.Used; is > was/3 {
		t.Errorf("%d bytes are unused, %d before", is, was)
	}
	if got := s.Do("DEBUG", "DIGEST"); got != digest {
		t.Errorf("the data was %s, is %s", digest, got)
	}
	if info := s.Do("INFO", "stats"); strings.Contains(info, "active_defrag_key_hits:0") ||
		strings.Contains(info, "active_defrag_key_misses:0") {
		t.Errorf("keys are not counted: %s", info)
	}
	moved := s.Store.Moves().Moved
	s.Advance(time.Second)
	if again := s.Store.Moves().Moved; again != moved {
		t.Errorf("%d allocations were moved when all was done", again-moved)
	}
}
