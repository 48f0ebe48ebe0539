package ledger

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"testing"
	"time"

	"valkey/protocol/shardlist"
)

// portsRig is a ledger with the shards m and n of one cluster.
type portsRig struct {
	*Ledger
	t *testing.T
	// older is the ledger of a member that cannot read Ports records.
	older *Ledger
}

func newPortsRig(t *testing.T) *portsRig {
	r := &portsRig{Ledger: New(), older: New(), t: t}
	for i, name := range []string{"m", "n"} {
		r.must(&Watch{Name: name, Addr: Addr{Host: "h", Port: i + 1}})
		r.must(&Members{Ref: r.Primary(name).Ref, Shard: shardlist.Shard{Identity: shardlist.Identity{ID: idOf(i)}}})
	}
	return r
}

func idOf(shard int) string { return fmt.Sprintf("s%039d", shard) }

func portsOf(version uint64, shards int) *shardlist.Ports {
	list := &shardlist.Ports{Version: version}
	for i := range shards {
		list.Shards = append(list.Shards, shardlist.Named{ID: idOf(i), Name: "shard" + strconv.Itoa(i)})
	}
	return list
}

func (r *portsRig) apply(record Record) error {
	e := &entry{index: r.Index() + 1, at: time.Unix(2e9, 0), by: "a"}
	if record.kind() == kindPorts {
		r.older.chain(e, Encode(record), errDamaged)
	} else {
		r.older.Apply(e.index, e.at, e.by, Encode(record))
	}
	return r.Apply(e.index, e.at, e.by, Encode(record)).Err
}

func (r *portsRig) must(record Record) {
	r.t.Helper()
	if err := r.apply(record); err != nil {
		r.t.Fatal(err)
	}
}

// has checks the list before and after a snapshot.
func (r *portsRig) has(want *shardlist.Ports) {
	r.t.Helper()
	cluster, counted := idOf(0)[:shardlist.ClusterIDBytes], r.historyBytes
	before := r.Ports(cluster)
	if err := r.Restore(r.Snapshot()); err != nil || r.historyBytes != counted {
		r.t.Fatalf("a history of %d bytes was counted as %d: %v", r.historyBytes, counted, err)
	}
	if after := r.Ports(cluster); !reflect.DeepEqual(before, want) || !reflect.DeepEqual(after, want) {
		r.t.Fatalf("the ports are %.80v, and %.80v in a snapshot; want %.80v", before, after, want)
	}
	if r.Hash() != r.older.Hash() {
		r.t.Fatal("an older member would diverge")
	}
}

func TestPortsOutlastTheHistoryAndTheirHolder(t *testing.T) {
	r := newPortsRig(t)
	m, list := r.Primary("m").Ref, portsOf(2, shardlist.PortsMax)
	r.must(&Ports{Ref: r.Primary("n").Ref, List: portsOf(1, 2)})
	r.must(&Ports{Ref: m, List: list})
	for i := range historyMax {
		r.must(&Task{Ref: m, Holder: strconv.Itoa(i)})
		r.must(&Task{Ref: m, Holder: strconv.Itoa(i), Step: TaskEnds})
	}
	r.has(list)
	r.must(&Unwatch{Ref: m})
	r.has(list)
	r.must(&Members{Ref: r.Primary("n").Ref})
	r.has(nil)
}

func TestPortsNeverGoBack(t *testing.T) {
	r := newPortsRig(t)
	m := r.Primary("m").Ref
	r.must(&Ports{Ref: m, List: portsOf(2, 2)})
	r.must(&Watch{Name: "plain", Addr: Addr{Host: "h", Port: 9}})
	for _, refused := range []*Ports{
		{Ref: m, List: portsOf(2, 1)}, {Ref: m, List: portsOf(1, 1)}, {Ref: r.Primary("plain").Ref, List: portsOf(3, 1)},
	} {
		if err := r.apply(refused); !errors.Is(err, ErrRefused) {
			t.Errorf("%s at %s: %v", refused.List, refused.Name, err)
		}
	}
	r.has(portsOf(2, 2))
}

func TestPortsThatAnOlderReleaseHasTrimmedAreDropped(t *testing.T) {
	r := newPortsRig(t)
	r.must(&Ports{Ref: r.Primary("m").Ref, List: portsOf(1, 300)})
	r.forgetDecision("m", whatPorts)
	if err := r.Restore(r.Snapshot()); err != nil || slices.ContainsFunc(r.History("m"), isAboutPorts) {
		t.Fatalf("a part of the list stays: %v", err)
	}
	r.has(nil)
}
