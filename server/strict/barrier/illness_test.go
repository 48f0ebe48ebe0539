package barrier_test

import (
	"testing"
	"time"

	"valkey/protocol/outlook"
	"valkey/server/engine"
	"valkey/server/engine/state"
)

func TestWritesWaitForTheDisksOfReplicas(t *testing.T) {
	s, readOnly := newStalled(t), serving
	readOnly.ReadOnly = true
	s.barrier.Enable(readOnly)
	writer, _ := s.linked("writer")
	s.send(writer, "INCR", "n")
	reader, _ := s.linked("reader")
	s.send(reader, "EXISTS", "n")
	s.Advance(1900 * time.Millisecond)
	s.want("a read", reader, ":0", "")
	s.want("a write at first", writer, "", "")
	s.Advance(200 * time.Millisecond)
	s.want("later", writer, "-NOSYNCREPLICAS Too few replicas in the set of this server have working disks", "")

	s.barrier.Enable(serving)
	readOnly.Illness = outlook.LowDisk
	s.barrier.Enable(readOnly)
	writer, _ = s.linked("another")
	s.send(writer, "INCR", "n")
	s.want("if all disks are full", writer, "-MISCONF Errors writing to the AOF file: No space left on device", "")
}

func TestWriteThatAwaitedASuccessorIsSentThere(t *testing.T) {
	s, covered := newStalled(t), serving
	covered.Covered, covered.Illness = true, outlook.AOFFails
	s.barrier.Enable(covered)
	s.Engine.States.SetDiskError(engine.ErrDiskLog("full"))
	writer, _ := s.linked("writer")
	s.send(writer, "INCR", "n")
	s.want("before the failover", writer, "", "")
	s.barrier.Demote()
	s.Engine.States.Set(state.Replica, true)
	s.Advance(0)
	s.want("after it", writer,
		"-READONLY This server is not the primary. To read it as a replica, send READONLY first", "")
}
