package wire

import (
	"errors"
	"reflect"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"valkey/internal/golden"
)

// The samples in this file are fixed: internal/golden holds their bytes. A new field gets a new sample.

func goldenEntry() *pb.Entry {
	return &pb.Entry{Term: new(uint64(3)), Index: new(uint64(9)), Type: pb.EntryNormal.Enum(), Data: []byte("data")}
}

func goldenSnapshot() *pb.Snapshot {
	return &pb.Snapshot{Data: []byte("state"), Metadata: &pb.SnapshotMetadata{
		Index: new(uint64(8)), Term: new(uint64(2)), ConfState: &pb.ConfState{Voters: []uint64{4, 5}, Learners: []uint64{6}},
	}}
}

func goldenMessages() map[string]Message {
	gone := Message{Notice: &Notice{Group: 1, Raft: 2, Final: true, Term: 3}}
	return map[string]Message{
		"card": {Announcement: &Announcement{
			ID: "a", Addr: "a:1", Group: 1, Raft: 2, Formed: true, Founder: "b", Leading: true, Need: 3, Least: 4, Known: 5,
			Retired: []GroupID{6}, Replaces: []GroupID{7, 8}, Claims: "claims",
			Peers: []Neighbor{{ID: "b", Addr: "b:1", Raft: 9, Heard: true}, {ID: "c", Addr: "c:1"}},
		}},
		"card-stranded": {Announcement: &Announcement{ID: "a", Group: 1, Raft: 2, Formed: true, IsFounder: true,
			Applied: 300}},
		"card-contact": {Announcement: &Announcement{ID: "a", InContact: true}},
		"append": {Group: 1, Raft: &pb.Message{
			Type: pb.MsgApp.Enum(), To: new(uint64(4)), From: new(uint64(5)), Term: new(uint64(3)), LogTerm: new(uint64(2)),
			Index: new(uint64(8)), Commit: new(uint64(7)), Entries: []*pb.Entry{goldenEntry()},
		}},
		"snapshot": {Group: 1, Raft: &pb.Message{Type: pb.MsgSnap.Enum(), Snapshot: goldenSnapshot()}},
		"notice":   gone,
		"relay":    {Relay: &Relay{From: "a", To: "b", Message: gone}},
	}
}

func TestGoldenMessages(t *testing.T) {
	sampled := map[byte]bool{}
	for name, m := range goldenMessages() {
		b, err := m.Encode()
		if err != nil {
			t.Fatal(err)
		}
		sampled[b[0]] = true
		golden.Check(t, "wire/"+name, Version, b)
		if got, err := DecodeMessage(b); err != nil || !same(got, m) {
			t.Errorf("%s is read as %+v, %v", name, got, err)
		}
	}
	for kind := range 256 {
		if _, err := DecodeMessage([]byte{byte(kind)}); !errors.Is(err, ErrUnknownKind) && !sampled[byte(kind)] {
			t.Errorf("message kind %d has no sample", kind)
		}
	}
}

func TestMessagesOfWireVersion2AreRead(t *testing.T) {
	for _, name := range []string{"card", "card-stranded", "card-contact", "append", "snapshot", "notice", "relay"} {
		if got, err := DecodeMessage(golden.Bytes(t, "wire/"+name, 2)); err != nil || !same(got, goldenMessages()[name]) {
			t.Errorf("%s is read as %+v, %v", name, got, err)
		}
	}
}

func TestAnnouncementOfWireVersion1IsNamed(t *testing.T) {
	if _, err := DecodeMessage(golden.Bytes(t, "wire/card", 1)); !errors.Is(err, ErrVersion1) {
		t.Errorf("got %v", err)
	}
}

func TestGoldenBatch(t *testing.T) {
	want := Batch{
		Meta: &Meta{MyID: "a", Boot: 200, Group: 1, Raft: 2, Founder: "b", IsFounder: true, Retired: []GroupID{3, 4}},
		Hard: &pb.HardState{Term: new(uint64(3)), Vote: new(uint64(4)), Commit: new(uint64(8))}, Fresh: true,
		Snapshot: goldenSnapshot(), Entries: []*pb.Entry{goldenEntry()},
	}
	for name, batch := range map[string]Batch{"whole": want, "late": {Meta: &Meta{MyID: "a", Late: true}}} {
		b, err := AppendBatch(nil, batch)
		if err != nil {
			t.Fatal(err)
		}
		golden.Check(t, "log/batch-"+name, BatchVersion, b)
	}
	for version := 1; version <= BatchVersion; version++ {
		got, rest, err := DecodeBatch(golden.Bytes(t, "log/batch-whole", version), version)
		if err != nil || len(rest) > 0 || len(got.Entries) != 1 {
			t.Fatalf("version %d: %v, %d bytes left, %d entries", version, err, len(rest), len(got.Entries))
		}
		if !reflect.DeepEqual(got.Meta, want.Meta) || !got.Fresh || !proto.Equal(got.Hard, want.Hard) ||
			!proto.Equal(got.Snapshot, want.Snapshot) || !proto.Equal(got.Entries[0], want.Entries[0]) {
			t.Errorf("version %d is read as %+v", version, got)
		}
	}
}
