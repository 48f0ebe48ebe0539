package engine_test

import (
	"testing"

	"valkey/server/commands/families"
	"valkey/server/engine"
	"valkey/server/engine/enginetest"
	"valkey/server/engine/state"
)

// following is the Topology of a replica whose progress in the stream is set by the test.
type following struct {
	engine.Topology
	link     engine.PrimaryLink
	promoted bool
}

func (f *following) Replication() engine.Replication {
	return engine.Replication{Primary: &f.link, Failover: "no-failover"}
}
func (f *following) Primary() string { return "primary:6379" }
func (f *following) Promote()        { f.promoted = true }

// TestPromotionWaitsOnce checks that a replica is promoted even if the stream never goes idle: once it has executed
// what had arrived at the time of the command, plus what the primary's socket can hold.
func TestPromotionWaitsOnce(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	f := &following{Topology: s.Engine.Topology, link: engine.PrimaryLink{Executed: 1 << 20, Came: 6 << 20}}
	s.Engine.Topology = f
	s.Engine.SetState(state.Replica, true)
	s.Step("run", "c: REPLICAOF NO ONE")
	for executed := int64(2); executed <= 20; executed++ {
		f.link.Executed, f.link.Came = executed<<20, (executed+5)<<20
		s.Advance(0)
		if want := executed >= 10; f.promoted != want {
			t.Fatalf("%d of 10 MiB are executed, promoted: %v", executed, f.promoted)
		}
	}
}
