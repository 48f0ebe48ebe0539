package engine_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"valkey/configs"
	"valkey/server/commands/families"
	"valkey/server/engine/enginetest"
)

// bigValues are commands that add one element to a value of each type; the element's number replaces #.
var bigValues = map[string]string{
	"list": "RPUSH big element-that-is-long-enough-to-fill-many-nodes-#", "set": "SADD big member#",
	"hash": "HSET big field# value", "zset": "ZADD big # member#", "stream": "XADD big * field value#",
}

// withBigValue makes a server whose key big has 3,000 elements, and returns the bytes of that value.
func withBigValue(t *testing.T, add string) (s *enginetest.Server, bytes int) {
	s = enginetest.New(t, families.All()...)
	for i := range 3000 {
		s.Do(strings.Fields(strings.ReplaceAll(add, "#", strconv.Itoa(i)))...)
	}
	return s, s.Store.Used()
}

// TestGarbageDoesNotPileUp checks that deleted values are freed even within one transaction, where no background work
// runs.
func TestGarbageDoesNotPileUp(t *testing.T) {
	for kind, add := range bigValues {
		for _, remove := range []string{"UNLINK copy", "SET copy text", "PEXPIRE copy -1", "FLUSHDB ASYNC"} {
			t.Run(kind+"/"+remove, func(t *testing.T) {
				s, bytes := withBigValue(t, add)
				before := s.Store.Memory().Resident
				s.Do("MULTI")
				for range 40 {
					s.Do("SELECT", "0")
					s.Do("COPY", "big", "copy", "DB", "1", "REPLACE")
					s.Do("SELECT", "1")
					s.Do(strings.Fields(remove)...)
				}
				s.Do("EXEC")
				if grown := s.Store.Memory().Resident - before; grown > 4*bytes+256<<10 {
					t.Errorf("a value of %d bytes and one copy at a time took %d", bytes, grown)
				}
			})
		}
	}
}

func TestEvictionTakesNoKeyForGarbage(t *testing.T) {
	for kind, add := range bigValues {
		t.Run(kind, func(t *testing.T) {
			s, bytes := withBigValue(t, add)
			s.Do("MULTI")
			for i := range 20 {
				s.Do("COPY", "big", fmt.Sprint("copy", i))
			}
			s.Do("EXEC")
			setPolicy(s, configs.PolicyAllkeysLRU)
			s.Config.Maxmemory = s.Engine.Memory.Used() - uint64(bytes)*3/2
			s.Do("PING")
			if n := s.Engine.Stats.EvictedKeys; n != 2 || s.Engine.Memory.Used() > s.Config.Maxmemory {
				t.Errorf("%d keys were evicted; %d bytes used of %d", n, s.Engine.Memory.Used(), s.Config.Maxmemory)
			}
		})
	}
}

func TestGarbageRefusesNoWrite(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	for i := range 20_000 {
		s.Do("SET", strconv.Itoa(i), "value")
	}
	s.Config.MaxmemoryEvictionTenacity = 0
	s.Config.Maxmemory = s.Engine.Memory.Used() - uint64(s.Store.Used())*9/10
	s.Do("FLUSHALL", "ASYNC")
	if reply := s.Do("SET", "k", "v"); reply != "OK" || s.Engine.Memory.Used() <= s.Config.Maxmemory {
		t.Errorf("SET replies %s with %d bytes used of %d", reply, s.Engine.Memory.Used(), s.Config.Maxmemory)
	}
}

// TestFieldExpiryKeepsUp makes 10,000 fields a second expire in each of two hashes.
func TestFieldExpiryKeepsUp(t *testing.T) {
	const perMs, totalMs = 10, 2000
	s := enginetest.New(t, families.All()...)
	for ms := 1; ms <= totalMs; ms++ {
		for _, key := range []string{"a", "b"} {
			args := []string{"HSETEX", key, "PX", strconv.Itoa(ms), "FIELDS", strconv.Itoa(perMs)}
			for i := range perMs {
				args = append(args, fmt.Sprint(ms, ":", i), "v")
			}
			s.Do(args...)
		}
	}
	for ms := 100; ms < totalMs; ms += 100 {
		s.Advance(100 * time.Millisecond)
		if overdue := 2*perMs*(ms-1) - int(s.Engine.Stats.ExpiredFields); overdue < 0 || overdue > 2*perMs*100 {
			t.Fatalf("after %d ms %d fields are overdue", ms, overdue)
		}
	}
}
