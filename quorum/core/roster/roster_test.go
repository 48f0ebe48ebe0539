package roster

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"

	"valkey/quorum/core/wire"
)

func FuzzDecodeRoster(f *testing.F) {
	r := New(7, &Member{Raft: 9, ID: "me", Addr: "host:1", Leaving: Removed}, &Member{Raft: 8, ID: "you"})
	r.Replaces, r.departed = []wire.GroupID{1, 2}, []departed{{raft: 3, final: true}}
	r.Member(9).Applied.Take(3)
	f.Add(r.Encode([]byte("machine")))
	f.Fuzz(func(t *testing.T, b []byte) {
		r, machine, err := Decode(&pb.Snapshot{Data: b})
		if err != nil {
			return
		}
		again, rest, err := Decode(&pb.Snapshot{Data: r.Encode(machine)})
		if err != nil || !bytes.Equal(rest, machine) || !reflect.DeepEqual(again, r) {
			t.Errorf("%+v became %+v, %v", r, again, err)
		}
	})
}

func FuzzDecodeEntry(f *testing.F) {
	v := Entry{Kind: KindData, Raft: 1, Seq: 2, At: 3, Data: []byte("x")}
	f.Add(v.Encode())
	f.Fuzz(func(t *testing.T, b []byte) {
		v, err := DecodeEntry(b)
		if err != nil {
			return
		}
		got, err := DecodeEntry(v.Encode())
		if err != nil || fmt.Sprint(got) != fmt.Sprint(v) {
			t.Errorf("%+v became %+v, %v", v, got, err)
		}
	})
}

// TestWindow checks a Window against a plain set of all sequence numbers passed to Take, for the numbers that are still
// within the window.
func TestWindow(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		var w Window
		taken, top := map[uint64]bool{}, uint64(0)
		base := uint64(rng.IntN(3)) << BootShift
		for range 2000 {
			seq := base + 1 + uint64(rng.IntN(WindowSize)) + top - min(top, uint64(rng.IntN(2*WindowSize)))
			if rng.IntN(500) == 0 {
				base += 1 << BootShift
			}
			old := top >= WindowSize && seq <= top-WindowSize
			if got, want := w.Take(seq), !taken[seq] && !old; got != want {
				t.Fatalf("take(%d) with the top at %d: %v, want %v", seq, top, got, want)
			}
			if !old {
				taken[seq] = true
			}
			top = max(top, seq)
			if w.top != top || w.Has(seq) != !old {
				t.Fatalf("after take(%d): top %d, seen %v", seq, w.top, w.Has(seq))
			}
		}
	}
}
