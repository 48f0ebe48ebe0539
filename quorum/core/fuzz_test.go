package core

import (
	"encoding/binary"
	"math"
	"math/rand/v2"
	"testing"
	"testing/cryptotest"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"valkey/quorum/core/roster"
	"valkey/quorum/core/wire"
)

// dice turns fuzz input into choices. Values come from small sets near the member's own state, since raft would ignore
// most others.
type dice struct{ b []byte }

func (d *dice) roll(n int) int {
	if len(d.b) == 0 {
		return 0
	}
	v := int(d.b[0]) % n
	d.b = d.b[1:]
	return v
}

func (d *dice) near(v uint64) uint64 {
	return []uint64{v, v, v, v, v, v + 1, v + 1, v + 2, v - 1, v - 2, 0, 1, 1 << 40, math.MaxUint64}[d.roll(14)]
}

func (d *dice) identity() uint64 {
	return []uint64{idA, idB, idC, idA, idB, idC, idC + 1, idC + 2, 0, math.MaxUint64}[d.roll(10)]
}

func (d *dice) identities() (out []uint64) {
	for range d.roll(4) {
		out = append(out, d.identity())
	}
	return out
}

func (d *dice) entry(index, term uint64) *pb.Entry {
	e := &pb.Entry{Index: new(index), Term: new(term), Type: pb.EntryType(d.roll(7) / 2).Enum()}
	switch e.GetType() {
	case pb.EntryConfChange:
		e.Data, _ = proto.Marshal(&pb.ConfChange{Type: pb.ConfChangeType(d.roll(5)).Enum(), NodeId: new(d.identity())})
	case pb.EntryConfChangeV2:
		cc := &pb.ConfChangeV2{Transition: pb.ConfChangeTransition(max(0, d.roll(12)-8)).Enum()}
		for _, id := range d.identities() {
			cc.Changes = append(cc.Changes, &pb.ConfChangeSingle{Type: pb.ConfChangeType(d.roll(5)).Enum(), NodeId: new(id)})
		}
		e.Data, _ = proto.Marshal(cc)
	default:
		v := roster.Entry{Kind: byte(d.roll(6)), Raft: d.identity(), Seq: d.near(index), Data: []byte{byte('a' + d.roll(4))}}
		e.Data = v.Encode()
	}
	if d.roll(16) == 15 {
		e.Data = []byte{0xff}
	}
	return e
}

func (d *dice) snapshot(index, term uint64) *pb.Snapshot {
	conf := &pb.ConfState{Voters: []uint64{idA, idB, idC}}
	if d.roll(2) == 1 {
		conf = &pb.ConfState{Voters: d.identities(), Learners: d.identities(), AutoLeave: new(d.roll(2) == 1)}
	}
	if d.roll(3) == 2 {
		conf.VotersOutgoing, conf.LearnersNext = d.identities(), d.identities()
	}
	r := rosterOf([]string{"a", "b", "c", "x"}[:4-d.roll(3)]...)
	return &pb.Snapshot{Data: r.Encode([]byte("7")),
		Metadata: &pb.SnapshotMetadata{Index: new(index), Term: new(term), ConfState: conf}}
}

// message generates a peer's message for a member whose state is disk.
func (d *dice) message(disk wire.State) Received {
	kinds := []pb.MessageType{pb.MsgApp, pb.MsgApp, pb.MsgApp, pb.MsgAppResp, pb.MsgAppResp, pb.MsgHeartbeat,
		pb.MsgHeartbeatResp, pb.MsgHeartbeatResp, pb.MsgSnap, pb.MsgVoteResp, pb.MsgPreVoteResp, pb.MessageType(d.roll(26))}
	last, lastTerm := disk.Snapshot.GetMetadata().GetIndex(), disk.Snapshot.GetMetadata().GetTerm()
	for _, e := range disk.Entries {
		last, lastTerm = e.GetIndex(), e.GetTerm()
	}
	peer := d.roll(3) / 2
	m := &pb.Message{Type: kinds[d.roll(len(kinds))].Enum(), From: new(idB + uint64(peer)), To: new(idA),
		Term: new(d.near(disk.Hard.GetTerm())), Index: new(d.near(last)), LogTerm: new(d.near(lastTerm)),
		Commit: new(d.near(last + uint64(d.roll(3)))), Reject: new(d.roll(4) == 3), RejectHint: new(d.near(last))}
	m.Context = binary.LittleEndian.AppendUint64(nil, d.near(1))[:[]int{0, 8, 8, 3}[d.roll(4)]]
	for i := range uint64(d.roll(3)) {
		m.Entries = append(m.Entries, d.entry(m.GetIndex()+1+i, m.GetTerm()))
	}
	switch m.GetType() {
	case pb.MsgSnap:
		m.Snapshot = d.snapshot(d.near(last+1), d.near(m.GetTerm()))
	case pb.MsgProp, pb.MsgReadIndex:
		m.Term = nil
	case pb.MsgTransferLeader:
		m.From = new(d.identity())
	default:
	}
	return Received{From: []string{"b", "c"}[peer], Message: wire.Message{Group: 5, Raft: m}}
}

// converse sends a member arbitrary messages from two peers, mixed with ticks, requests and writes, and then restarts
// it.
func converse(t *testing.T, script []byte) {
	t.Helper()
	r := &dice{script}
	d := at(t, []stage{following, leading, leading, pledged}[r.roll(4)])
	for len(r.b) > 0 {
		var in Input
		switch r.roll(12) {
		case 0:
			d.ticks(r.roll(12))
			continue
		case 1:
			in = Confirm{Token: 1}
		case 2:
			in = Propose{Token: 2, Data: []byte("x")}
		default:
			in = r.message(d.disk)
		}
		d.node.Step(d.now, in)
		if r.roll(3) > 0 { // Sometimes skip this, so that the next input finds a disk write pending.
			d.act()
		}
		d.node.Members(d.now)
		d.node.Status(d.now)
	}
	d.ticks(25)
	if err := d.disk.Check(); err != nil {
		t.Fatal(err)
	}
	newDesk(t, d.disk).ticks(25)
}

func TestNoConversationPanics(t *testing.T) {
	cryptotest.SetGlobalRandom(t, 1)
	for seed := range uint64(2000) {
		script := make([]byte, 600)
		_, _ = rand.NewChaCha8([32]byte{byte(seed), byte(seed >> 8)}).Read(script)
		func() {
			defer func() {
				if p := recover(); p != nil {
					t.Errorf("seed %d", seed)
					panic(p)
				}
			}()
			converse(t, script)
		}()
	}
}

func FuzzConversation(f *testing.F) {
	for seed := range byte(32) {
		script := make([]byte, 300)
		_, _ = rand.NewChaCha8([32]byte{seed}).Read(script)
		f.Add(script)
	}
	f.Fuzz(func(t *testing.T, script []byte) {
		cryptotest.SetGlobalRandom(t, 1)
		converse(t, script)
	})
}
