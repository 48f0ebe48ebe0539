package core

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
	gone := Message{notice: &notice{group: 1, raft: 2, final: true, term: 3}}
	return map[string]Message{
		"card": {Card: &Card{
			ID: "a", Addr: "a:1", Group: 1, Raft: 2, Formed: true, Proposer: "b", Leading: true, Need: 3, Least: 4, Known: 5,
			GivenUp: []GroupID{6}, Fenced: []GroupID{7, 8}, Shown: "claims",
			Peers: []Acquaintance{{ID: "b", Addr: "b:1", Raft: 9, Heard: true}, {ID: "c", Addr: "c:1"}},
		}},
		"card-stranded": {Card: &Card{ID: "a", Group: 1, Raft: 2, Formed: true, Drew: true, Applied: 300}},
		"card-contact":  {Card: &Card{ID: "a", Contact: true}},
		"append": {Group: 1, Raft: &pb.Message{
			Type: pb.MsgApp.Enum(), To: new(uint64(4)), From: new(uint64(5)), Term: new(uint64(3)), LogTerm: new(uint64(2)),
			Index: new(uint64(8)), Commit: new(uint64(7)), Entries: []*pb.Entry{goldenEntry()},
		}},
		"snapshot": {Group: 1, Raft: &pb.Message{Type: pb.MsgSnap.Enum(), Snapshot: goldenSnapshot()}},
		"notice":   gone,
		"relay":    {relay: &relay{from: "a", to: "b", message: gone}},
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
		golden.Check(t, "wire/"+name, WireVersion, b)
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

func TestCardOfWireVersion1IsNamed(t *testing.T) {
	if _, err := DecodeMessage(golden.Bytes(t, "wire/card", 1)); !errors.Is(err, ErrVersion1) {
		t.Errorf("got %v", err)
	}
}

func TestGoldenBatch(t *testing.T) {
	want := Batch{
		Meta: &Meta{MyID: "a", Boot: 200, Group: 1, Raft: 2, Proposer: "b", Drew: true, GivenUp: []GroupID{3, 4}},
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
		got, rest, err := DecodeBatchVersion(golden.Bytes(t, "log/batch-whole", version), version)
		if err != nil || len(rest) > 0 || len(got.Entries) != 1 {
			t.Fatalf("version %d: %v, %d bytes left, %d entries", version, err, len(rest), len(got.Entries))
		}
		if !reflect.DeepEqual(got.Meta, want.Meta) || !got.Fresh || !proto.Equal(got.Hard, want.Hard) ||
			!proto.Equal(got.Snapshot, want.Snapshot) || !proto.Equal(got.Entries[0], want.Entries[0]) {
			t.Errorf("version %d is read as %+v", version, got)
		}
	}
}

func TestGoldenRoster(t *testing.T) {
	want := newRoster(1)
	want.fenced = []GroupID{2, 3}
	want.places = []string{"a:1"}
	want.members[4] = &member{id: "a", addr: "a:1", leaving: removed}
	want.members[4].window.take(1<<bootShift + 70)
	want.gone = []departed{{raft: 5, final: true}, {raft: 6}}
	golden.Check(t, "roster/snapshot", rosterVersion, want.encode([]byte("machine")))
	for version := 1; version <= rosterVersion; version++ {
		got, machine, err := decodeRoster(golden.Bytes(t, "roster/snapshot", version))
		if err != nil || string(machine) != "machine" || !reflect.DeepEqual(got, want) {
			t.Errorf("version %d is read as %+v, %q, %v", version, got, machine, err)
		}
	}
}

// Entries change the roster, so they share its version.
func TestGoldenEntries(t *testing.T) {
	names := map[byte]string{entryData: "data", entryRemove: "remove", entryPrune: "prune", entryClose: "close"}
	for kind := range 256 {
		v := envelope{kind: byte(kind), raft: 1, seq: 2<<bootShift + 3, at: 4e18, data: []byte("data")}
		got, err := decodeEnvelope(v.encode())
		if _, sampled := names[v.kind]; err != nil && !sampled {
			continue
		}
		golden.Check(t, "roster/entry-"+names[v.kind], rosterVersion, v.encode())
		if err != nil || !reflect.DeepEqual(got, v) {
			t.Errorf("kind %d is read as %+v, %v", kind, got, err)
		}
	}
	b, err := proto.Marshal(one(pb.ConfChangeAddLearnerNode, 4, "a", "a:1"))
	if err != nil {
		t.Fatal(err)
	}
	golden.Check(t, "roster/entry-admit", rosterVersion, b)
}

func TestGoldenPruneEntryIsApplied(t *testing.T) {
	r := newRoster(1)
	r.members[4], r.members[5] = &member{id: "a", addr: "a:1"}, &member{id: "b", addr: "b:1"}
	r.prune([]byte{5, 0, 0, 0, 0, 0, 0, 0}, &pb.ConfState{Voters: []uint64{4}})
	golden.Check(t, "roster/snapshot-pruned", rosterVersion, r.encode(nil))
}
