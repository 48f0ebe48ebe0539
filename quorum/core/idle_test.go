package core

import (
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"

	"valkey/quorum/core/wire"
)

// BenchmarkIdleFollower measures a follower's work in one heartbeat interval, driven as package quorum drives it.
func BenchmarkIdleFollower(b *testing.B) {
	d := at(b, following)
	beat := Received{From: "b", Message: wire.Message{Group: 5,
		Raft: &pb.Message{Type: pb.MsgHeartbeat.Enum(), From: new(idB), To: new(idA), Term: new(uint64(1))}}}
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		if i%10 == 0 {
			d.hear("b", wire.Announcement{ID: "b", Addr: "b", Group: 5, Raft: idB, Formed: true})
			d.hear("c", wire.Announcement{ID: "c", Addr: "c", Group: 5, Raft: idC, Formed: true})
			d.got = Effects{}
		}
		d.now += heartbeatTicks * TickEvery
		for _, round := range [][]Input{{Tick{}, Tick{}}, {beat}} {
			for _, in := range round {
				d.node.Step(d.now, in)
			}
			d.node.Take()
			d.node.Status(d.now)
		}
	}
}
