package engine_test

import (
	"bytes"
	"testing"

	"valkey/internal/invariant"
	"valkey/server/commands/hyperloglog"
	setsfamily "valkey/server/commands/sets"
	zsetsfamily "valkey/server/commands/zsets"
	"valkey/server/engine"
	"valkey/server/engine/enginetest"
)

// TestNoAllocations checks that common commands do not allocate, for the families that have no such test of their own.
func TestNoAllocations(t *testing.T) {
	if invariant.Enabled {
		t.Skip("the checks of invariants allocate")
	}
	s := enginetest.New(t, setsfamily.Commands, zsetsfamily.Commands, hyperloglog.Commands)
	s.Do("SADD", "set", "member")
	s.Do("ZADD", "zset", "1", "member")
	s.Do("PFADD", "hll", "member")
	s.Do("PFDEBUG", "TODENSE", "hll")
	for _, call := range []string{
		"SADD set member", "SISMEMBER set member", "SREM set other", "ZSCORE zset member", "PFADD hll member",
	} {
		c := s.Client("c1")
		argv := bytes.Fields([]byte(call))
		batch := make([]engine.Prepared, 1)
		if n := testing.AllocsPerRun(200, func() {
			batch[0] = engine.Prepared{Client: c, Argv: argv}
			s.Engine.Prepare(batch)
			s.Engine.Execute(&batch[0])
			c.W.Buf = c.W.Buf[:0]
		}); n != 0 {
			t.Errorf("%s allocates %v times", call, n)
		}
	}
}
