package scripting_test

import (
	"testing"

	"valkey/frontend/session"
	"valkey/server/commands/replication"
	"valkey/server/commands/scripting"
	"valkey/server/engine/enginetest"
)

// TestWaitInScript: WAIT in a script counts the replicas that have what the script's client has written.
func TestWaitInScript(t *testing.T) {
	s := enginetest.New(t, scripting.Commands, replication.Commands)
	for _, offset := range []int64{5, 10} {
		s.Engine.Repl.Add(&session.Client{Replica: &session.Replica{AckOffset: offset}}, session.ReplicaOnline)
	}
	s.Client("c1").WriteOffset = 7
	if got := s.Do("EVAL", "return server.call('WAIT', 2, 0)", "0"); got != "(integer) 1" {
		t.Error(got)
	}
}
