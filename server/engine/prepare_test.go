package engine_test

import (
	"bytes"
	"fmt"
	"testing"

	hashesfamily "valkey/server/commands/hashes"
	setsfamily "valkey/server/commands/sets"
	stringsfamily "valkey/server/commands/strings"
	zsetsfamily "valkey/server/commands/zsets"
	"valkey/server/engine"
	"valkey/server/engine/enginetest"
)

// TestKeysAhead checks that the keys of a multi-key command are prefetched, up to a limit, and that a malformed command
// does no harm.
func TestKeysAhead(t *testing.T) {
	s := enginetest.New(t, stringsfamily.Commands)
	for i := range 15_000 { // A smaller database is assumed to be in the CPU cache, and is not prefetched.
		s.Do("SET", fmt.Sprint("old", i), "value")
	}
	for _, c := range []struct{ keys, ahead int }{{1, 1}, {10, 10}, {300, 256}, {5000, 0}} {
		call := []string{"MSET"}
		for i := range c.keys {
			call = append(call, fmt.Sprint("key", i), "value")
		}
		if got, ahead := s.Do(call...), s.Engine.Ahead(call...); got != "OK" || ahead != c.ahead {
			t.Errorf("MSET of %d keys: %s, %d ahead, want %d", c.keys, got, ahead, c.ahead)
		}
	}
	for _, call := range [][]string{{"MSET"}, {"LCS", "a"}, {"MSETEX", "x", "a"}, {"MGET"}} {
		s.Do(call...)
		if s.Engine.Ahead(call...) != 0 {
			t.Errorf("%v: keys are fetched ahead", call)
		}
	}
}

// TestElementsAhead checks that consecutive commands on one key get the elements that they name prefetched.
func TestElementsAhead(t *testing.T) {
	s := enginetest.New(t, setsfamily.Commands, hashesfamily.Commands, zsetsfamily.Commands, stringsfamily.Commands)
	for i := range 20_000 {
		name := fmt.Sprint("element", i)
		s.Do("SADD", "set", name)
		s.Do("HSET", "hash", name, "value")
		s.Do("ZADD", "zset", "1", name)
	}
	s.Do("SET", "string", "value")
	for _, c := range []struct {
		call  string
		ahead int
	}{
		{"SISMEMBER set element1", 2}, {"SADD set other", 2}, {"HGET hash element1", 2}, {"HSET hash other value", 2},
		{"ZSCORE zset element1", 2}, {"ZSCORE zset none", 2},
		{"ZADD zset 1 element1", 0}, {"SCARD set", 0}, {"SADD set", 0}, {"SADD none element1", 0}, {"SADD string x", 0},
	} {
		batch := make([]engine.Prepared, 3)
		for i := range batch {
			batch[i] = engine.Prepared{Client: s.Client("c1"), Argv: bytes.Fields([]byte(c.call))}
		}
		s.Engine.Prepare(batch)
		if s.Engine.Elements() != c.ahead {
			t.Errorf("%s, three times: %d elements ahead, want %d", c.call, s.Engine.Elements(), c.ahead)
		}
	}
}
