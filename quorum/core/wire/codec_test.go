package wire

import (
	"bytes"
	"reflect"
	"strings"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

func messages() []Message {
	return []Message{
		{Announcement: &Announcement{ID: "me", Addr: "host:1", Group: 5, Raft: 6, Formed: true, Founder: "you",
			IsFounder: true, Leading: true,
			Need: 3, Retired: []GroupID{1}, Replaces: []GroupID{2, 3}, InContact: true, Claims: "x"}},
		{Announcement: &Announcement{}},
		{Group: 7, Raft: &pb.Message{Type: pb.MsgHeartbeat.Enum(), To: new(uint64(1)), From: new(uint64(2))}},
		{Group: 7, Raft: &pb.Message{Type: pb.MsgSnap.Enum(), Snapshot: &pb.Snapshot{Data: []byte("x")}}},
		{Notice: &Notice{Group: 4, Raft: 5, Final: true, Term: 6}},
		{Announcement: &Announcement{ID: "me", Least: 2, Known: 4, Peers: []Neighbor{{"b", "b:1", 8, true}, {"c",
			"c:1", 0, false}}}},
		{Relay: &Relay{From: "a", To: "b", Message: Message{Notice: &Notice{Group: 4, Raft: 5}}}},
	}
}

func same(a, b Message) bool {
	if x, y := a.Relay, b.Relay; x != nil && y != nil {
		return x.From == y.From && x.To == y.To && same(x.Message, y.Message)
	}
	return proto.Equal(a.Raft, b.Raft) && a.Group == b.Group && reflect.DeepEqual(a.Announcement, b.Announcement) &&
		reflect.DeepEqual(a.Notice, b.Notice) && a.Relay == b.Relay
}

func TestMessagesComeBack(t *testing.T) {
	for _, m := range messages() {
		b, err := m.Encode()
		if err != nil {
			t.Fatal(err)
		}
		got, err := DecodeMessage(b)
		if err != nil || !same(got, m) {
			t.Errorf("%+v came back as %+v, %v", m, got, err)
		}
		if m.Raft != nil {
			continue // A prefix of a protobuf message may be a valid message.
		}
		for n := range b {
			if _, err := DecodeMessage(b[:n]); err == nil {
				t.Errorf("%d bytes of %d are taken for a message", n, len(b))
			}
		}
	}
	if !messages()[3].IsSnapshot() || messages()[2].IsSnapshot() {
		t.Error("snapshots are not told apart")
	}
	long, err := Message{Announcement: &Announcement{ID: strings.Repeat("x", NameMax+1)}}.Encode()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := DecodeMessage(long); err == nil {
		t.Error("a name beyond the limit is taken")
	}
	many, err := Message{Announcement: &Announcement{Replaces: make([]GroupID, HistoryMax+1)}}.Encode()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := DecodeMessage(many); err == nil {
		t.Error("a list beyond the limit is taken")
	}
}

func FuzzDecodeMessage(f *testing.F) {
	for _, m := range messages() {
		b, err := m.Encode()
		if err != nil {
			f.Fatal(err)
		}
		f.Add(b)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		m, err := DecodeMessage(b)
		if err != nil {
			return
		}
		again, err := m.Encode()
		if err != nil {
			t.Fatal(err)
		}
		if got, err := DecodeMessage(again); err != nil || !same(got, m) {
			t.Errorf("%+v became %+v, %v", m, got, err)
		}
	})
}

func FuzzDecodeBatch(f *testing.F) {
	for _, b := range []Batch{
		{Meta: &Meta{MyID: "me", Boot: 3, Group: 4, Raft: 5, Founder: "you", IsFounder: true, Retired: []GroupID{9}},
			Fresh: true},
		{Hard: &pb.HardState{Term: new(uint64(1)), Vote: new(uint64(2)), Commit: new(uint64(3))}},
		{Entries: []*pb.Entry{{Index: new(uint64(4)), Term: new(uint64(1))}, {Index: new(uint64(5))}}},
		{Snapshot: &pb.Snapshot{Data: []byte("x"), Metadata: &pb.SnapshotMetadata{Index: new(uint64(2))}}},
	} {
		p, err := AppendBatch(nil, b)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(p)
	}
	f.Fuzz(func(t *testing.T, p []byte) {
		b, rest, err := DecodeBatch(p, BatchVersion)
		if err != nil {
			return
		}
		again, err := AppendBatch(nil, b)
		if err != nil {
			t.Fatal(err)
		}
		got, none, err := DecodeBatch(again, BatchVersion)
		if err != nil || len(none) > 0 || len(rest) > len(p) {
			t.Fatalf("%v, %d bytes left", err, len(none))
		}
		third, err := AppendBatch(nil, got)
		if err != nil || !bytes.Equal(third, again) {
			t.Errorf("%x became %x, %v", again, third, err)
		}
		var s State
		_ = s.Apply(b) // An error is fine, but Apply must not panic.
	})
}
