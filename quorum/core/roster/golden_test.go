package roster

import (
	"reflect"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"valkey/internal/golden"
	"valkey/quorum/core/wire"
)

// The samples in this file are fixed: internal/golden holds their bytes. A new field gets a new sample.

func TestGoldenRoster(t *testing.T) {
	want := &Roster{Group: 1, Replaces: []wire.GroupID{2, 3}, trusted: []string{"a:1"},
		Members:  []*Member{{Raft: 4, ID: "a", Addr: "a:1", Leaving: Removed}},
		departed: []departed{{raft: 5, final: true}, {raft: 6}}}
	want.Member(4).Applied.Take(1<<BootShift + 70)
	golden.Check(t, "roster/snapshot", Version, want.Encode([]byte("machine")))
	for version := 1; version <= Version; version++ {
		got, machine, err := Decode(&pb.Snapshot{Data: golden.Bytes(t, "roster/snapshot", version)})
		if err != nil || string(machine) != "machine" || !reflect.DeepEqual(got, want) {
			t.Errorf("version %d is read as %+v, %q, %v", version, got, machine, err)
		}
	}
}

// TestGoldenEntries checks the encoding of log entries. They change the roster (the member list), so they share its
// format version.
func TestGoldenEntries(t *testing.T) {
	names := map[byte]string{KindData: "data", KindRemove: "remove", KindPrune: "prune", KindYield: "close"}
	for kind := range 256 {
		v := Entry{Kind: byte(kind), Raft: 1, Seq: 2<<BootShift + 3, At: 4e18, Data: []byte("data")}
		got, err := DecodeEntry(v.Encode())
		if _, sampled := names[v.Kind]; err != nil && !sampled {
			continue
		}
		golden.Check(t, "roster/entry-"+names[v.Kind], Version, v.Encode())
		if err != nil || !reflect.DeepEqual(got, v) {
			t.Errorf("kind %d is read as %+v, %v", kind, got, err)
		}
	}
	b, err := proto.Marshal(Change(pb.ConfChangeAddLearnerNode, 4, "a", "a:1"))
	if err != nil {
		t.Fatal(err)
	}
	golden.Check(t, "roster/entry-admit", Version, b)
}

func TestGoldenPruneEntryIsApplied(t *testing.T) {
	r := &Roster{Group: 1, Conf: &pb.ConfState{Voters: []uint64{4}},
		Members: []*Member{{Raft: 4, ID: "a", Addr: "a:1"}, {Raft: 5, ID: "b", Addr: "b:1"}}}
	r.Prune([]byte{5, 0, 0, 0, 0, 0, 0, 0})
	golden.Check(t, "roster/snapshot-pruned", Version, r.Encode(nil))
}
