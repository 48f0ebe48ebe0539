package engine_test

import (
	"fmt"
	"testing"
	"time"

	"valkey/server/commands/families"
	"valkey/server/engine/enginetest"
	"valkey/server/engine/state"
)

// TestOwnKeysOfAReplicaExpire checks that a writable replica expires the keys that its clients wrote, since no primary
// would. The primary's keys stay until the primary deletes them.
func TestOwnKeysOfAReplicaExpire(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	s.Config.ReplicaReadOnly = false
	s.Do("SET", "theirs", "v", "PX", "1000")
	s.Engine.SetState(state.Replica, true)
	tracked := func(what string, want int) {
		t.Helper()
		if n := s.Engine.Expirer.LocalDeadlines(); n != want {
			t.Errorf("%s: %d keys are tracked, want %d", what, n, want)
		}
	}
	size := func(what string, want int) {
		t.Helper()
		if got := s.Do("DBSIZE"); got != fmt.Sprint("(integer) ", want) {
			t.Errorf("%s: DBSIZE %s, want %d", what, got, want)
		}
	}
	for i := range 200 {
		s.Do("SET", fmt.Sprint("short", i), "v", "PX", "500")
	}
	s.Do("SET", "long", "v")
	s.Do("EXPIRE", "long", "100")
	s.Do("SET", "forever", "v")
	s.Do("SELECT", "3")
	s.Do("SET", "long", "v", "EX", "100") // the same name in another database
	s.Do("SELECT", "0")
	tracked("written", 201)
	s.Advance(time.Second + time.Millisecond)
	for range 100 {
		s.Advance(time.Millisecond)
	}
	tracked("half a second later", 1)
	size("theirs stays", 3)
	if got := s.Do("EXISTS", "theirs"); got != "(integer) 0" {
		t.Errorf("theirs can be seen though its time has passed: %s", got)
	}
	s.Do("PERSIST", "long")
	s.Do("FLUSHALL")
	tracked("flushed", 0)
	s.Do("SET", "again", "v", "EX", "1")
	s.Engine.SetState(state.Loading, true)
	s.Engine.SetState(state.Loading, false)
	tracked("a copy was loaded", 0)
	s.Do("SET", "again", "v", "EX", "1")
	s.Engine.SetState(state.Replica, false)
	tracked("promoted", 1)
	s.Advance(time.Millisecond)
	tracked("a tick later", 0)
}
