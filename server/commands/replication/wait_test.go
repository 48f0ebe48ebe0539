package replication_test

import (
	"testing"
	"time"

	"valkey/server/commands/replication"
	"valkey/server/engine"
	"valkey/server/engine/enginetest"
)

// synced is a fake Topology whose AOF has been fsynced up to offset.
type synced struct {
	engine.Topology
	offset int64
}

func (s *synced) Replication() engine.Replication { return engine.Replication{FileOffset: s.offset} }

// TestWaitAOFAwaitsItsSync checks that WAITAOF 0 0 waits briefly for the fsync that it starts, never counts the local
// file before that fsync, and requests no acknowledgements from replicas.
func TestWaitAOFAwaitsItsSync(t *testing.T) {
	for _, c := range []struct {
		name   string
		offset int64
		after  time.Duration
		want   string
	}{
		{"the sync ends", 7, 0, "*2\r\n:1\r\n:0\r\n"},
		{"the sync is under way", 6, 99 * time.Millisecond, ""},
		{"the disk is slow", 6, 100 * time.Millisecond, "*2\r\n:0\r\n:0\r\n"},
	} {
		s := enginetest.New(t, replication.Commands)
		file := &synced{Topology: s.Engine.Topology}
		s.Engine.Topology, s.Config.Appendonly = file, true
		client := s.Client("c1")
		client.WriteOffset = 7
		if got := s.Do("WAITAOF", "0", "0", "0"); got != "" || s.Engine.Repl.TakeAcksWanted() {
			t.Fatalf("%s: the reply is %q, or replicas are asked", c.name, got)
		}
		file.offset = c.offset
		s.Advance(c.after)
		s.Engine.CheckReplicaWaits()
		if got := string(client.W.Buf); got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}
