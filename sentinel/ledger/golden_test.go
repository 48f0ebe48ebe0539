package ledger

import (
	"bytes"
	"fmt"
	"reflect"
	"testing"
	"time"

	"valkey/internal/golden"
	"valkey/protocol/archival"
	"valkey/protocol/shardlist"
	"valkey/protocol/syncset"
)

// The samples in this file are fixed: internal/golden holds their bytes. A new field gets a new sample.

// claimsGolden is the format version under which the sample of Ledger.Claims is stored.
const claimsGolden = 2

var goldenSet = syncset.Set{Number: syncset.Number{Round: 2e12, Group: 7, Count: 1}, Members: []syncset.Member{
	{Address: "h:1", Run: "r1", Data: "d1"},
	{Address: "h:3", Run: "r3", Data: "d3", Since: syncset.Number{Round: 2e12, Group: 7, Count: 1}},
}}

// goldenRecords returns samples of the records that each level adds.
func goldenRecords() map[int]map[string]Record {
	ref, a := Ref{Name: "m", Incarnation: 1}, Addr{Host: "h", Port: 6379}
	seen := []Seen{{Addr: a, History: 2, Priority: 3, Offset: 4, RunID: "run", Excluded: "far"}}
	return map[int]map[string]Record{
		1: {
			"watch":     &Watch{Name: "m", Addr: a, ConfigEpoch: 5},
			"unwatch":   &Unwatch{Ref: ref, Absent: []string{"a", "b"}},
			"forget":    &Forget{Member: "a"},
			"report":    &Report{Ref: ref, Addr: a, Reason: "why", Silence: time.Second},
			"withdraw":  &Withdraw{Ref: ref},
			"down":      &Down{Ref: ref, Quorum: 2, Counted: []string{"a", "b"}},
			"up":        &Up{Ref: ref},
			"intent":    &Intent{Ref: ref, Kind: Coordinated, EpochSeen: 5},
			"forced":    &Intent{Ref: ref, Kind: Manual},
			"takeover":  &Takeover{Ref: ref, Fence: 6, Why: "why"},
			"candidate": &Candidate{Ref: ref, Fence: 6, Addr: a, RunID: "run", Way: Switchover, Considered: seen},
			"fallback":  &Fallback{Ref: ref, Fence: 6, Why: "why"},
			"promoted":  &Promoted{Ref: ref, Fence: 6},
			"abort":     &Abort{Ref: ref, Fence: 6, Why: "why", Considered: seen},
			"end":       &End{Ref: ref, Fence: 6, TimedOut: true},
			"lineage":   &Lineage{Ref: ref, Addr: a, ID: "id"},
		},
		2: {
			"upgrade":    &Upgrade{Level: 2},
			"synced":     &Synced{Ref: ref, Addr: a, RunID: "run", Durable: true, Replicas: []Copy{{Addr: a, RunID: "r"}}},
			"regardless": &Intent{Ref: ref, Kind: Forced},
		},
		3: {
			"claim": &Claim{Ref: ref, After: goldenSet.Number, Canvass: Canvass{
				Number: syncset.Number{Round: 8, Group: 9}, Base: goldenSet.Number, Incumbent: "r1",
				Asked: []Copy{{Addr: a, RunID: "r"}}, Doubt: "why", Forced: true,
			}},
			"issue":    &Issue{Ref: ref, Set: goldenSet, Why: "why"},
			"release":  &Release{Ref: ref, After: goldenSet.Number},
			"pause":    &Pause{Ref: ref, Terms: Terms{For: time.Minute, Reason: "why", Budget: 7}},
			"resume":   &Resume{Ref: ref, Expired: 8},
			"targeted": &Intent{Ref: ref, Kind: Coordinated, EpochSeen: 5, Target: a},
		},
	}
}

func TestGoldenRecords(t *testing.T) {
	task := &Task{Ref: Ref{Name: "m", Incarnation: 1}, Step: TaskEnds, Holder: "a", Outcome: "done", Lapsed: "b"}
	golden.Check(t, "task/record", 1, Encode(task)) // A Task record belongs to none of the ledger's format levels.
	members := &Members{Ref: task.Ref, Shard: goldenShard}
	golden.Check(t, "members/record", 1, Encode(members))
	archives := &Archives{Ref: task.Ref, Places: archival.Places{1, 0xfedcba9876543210}}
	golden.Check(t, "archives/record", 1, Encode(archives))
	ports := &Ports{Ref: task.Ref, List: &shardlist.Ports{
		Version: 2, Shards: []shardlist.Named{{}, {ID: goldenShard.ID, Name: "m=1"}}, Former: []string{"gone"},
	}}
	golden.Check(t, "ports/record", 1, Encode(ports))
	sampled := map[kind]bool{task.kind(): true, members.kind(): true, archives.kind(): true, ports.kind(): true}
	for level, records := range goldenRecords() {
		for name, r := range records {
			sampled[r.kind()] = true
			golden.Check(t, "ledger/"+name, level, Encode(r))
			if got, err := Decode(Encode(r)); err != nil || !reflect.DeepEqual(got, []Record{r}) {
				t.Errorf("%s is read as %+v, %v", name, got, err)
			}
		}
	}
	for k := range kind(256) {
		if blank(k) != nil && !sampled[k] {
			t.Errorf("%T has no sample", blank(k))
		}
	}
}

// goldenLedger returns a ledger that has completed one failover and is in the middle of the next. It uses the record
// types up to the given format level (see [LevelMax]).
func goldenLedger(t *testing.T, level int) *Ledger {
	t.Helper()
	l := New()
	apply := func(by string, r Record) uint64 {
		t.Helper()
		index := l.Index() + 1
		if err := l.Apply(index, time.Unix(1e9+int64(index), 0), by, Encode(r)).Err; err != nil {
			t.Fatal(err)
		}
		return index
	}
	first := Addr{Host: "h", Port: 1}
	second := Addr{Host: "h", Port: 2}
	third := Addr{Host: "h", Port: 3}
	ref := Ref{Name: "m", Incarnation: apply("a", &Watch{Name: "m", Addr: first, ConfigEpoch: 3})}
	apply("b", &Watch{Name: "m", Addr: first})
	apply("a", &Unwatch{Ref: Ref{Name: "n", Incarnation: apply("a", &Watch{Name: "n", Addr: third, ConfigEpoch: 2})}})
	apply("a", &Lineage{Ref: ref, Addr: first, ID: "id"})
	if level >= 2 {
		apply("a", &Upgrade{Level: level})
		apply("a", &Synced{Ref: ref, Addr: first, RunID: "r1", Durable: true, Replicas: []Copy{{Addr: third, RunID: "r3"}}})
	}
	if level >= 3 {
		c := Canvass{Number: goldenSet.Number.Claim(), Asked: []Copy{{Addr: first, RunID: "r1"}}, Doubt: "why"}
		apply("a", &Claim{Ref: ref, Canvass: c})
		apply("a", &Issue{Ref: ref, Set: goldenSet, Why: "why"})
		apply("b", &Claim{Ref: ref, After: goldenSet.Number, Canvass: c})
	}
	fence := apply("a", &Intent{Ref: ref, Kind: Manual})
	apply("a", &Candidate{Ref: ref, Fence: fence, Addr: second, RunID: "r2", Way: Switchover})
	apply("a", &Fallback{Ref: ref, Fence: fence, Why: "slow"})
	apply("a", &Promoted{Ref: ref, Fence: fence})
	apply("a", &End{Ref: ref, Fence: fence})
	for _, by := range []string{"a", "b"} {
		apply(by, &Report{Ref: ref, Addr: second, Reason: "silent", Silence: time.Second})
	}
	apply("b", &Down{Ref: ref, Quorum: 2, Counted: []string{"a", "b"}})
	fence = apply("b", &Intent{Ref: ref})
	fence = apply("a", &Takeover{Ref: ref, Fence: fence, Why: "gone"})
	apply("a", &Candidate{Ref: ref, Fence: fence, Addr: third, RunID: "r3", Considered: []Seen{{Addr: third, Offset: 9}}})
	if level >= 3 {
		apply("a", &Promoted{Ref: ref, Fence: fence})
		apply("a", &End{Ref: ref, Fence: fence})
		apply("b", &Pause{Ref: ref, Terms: Terms{For: time.Minute, Reason: "why"}})
		apply("b", &Intent{Ref: ref, Kind: Manual, Target: first})
	}
	return l
}

// TestGoldenSnapshots pins the encoding of a ledger snapshot. A snapshot includes the ledger's hash chain, so this also
// pins the effect of each entry, on which sentinels of different releases must agree.
func TestGoldenSnapshots(t *testing.T) {
	for level := 1; level <= LevelMax; level++ {
		t.Run(fmt.Sprint("level ", level), func(t *testing.T) {
			want := goldenLedger(t, level)
			golden.Check(t, "ledger/snapshot", level, want.Snapshot())
			got := New()
			if err := got.Restore(golden.Bytes(t, "ledger/snapshot", level)); err != nil {
				t.Fatal(err)
			}
			if !bytes.Equal(got.Snapshot(), want.Snapshot()) || !reflect.DeepEqual(got.History("m"), want.History("m")) {
				t.Errorf("it is read as %+v", got.Primary("m"))
			}
		})
	}
}

func TestGoldenSnapshotWithMembers(t *testing.T) {
	l, got := New(), New()
	l.Apply(1, time.Unix(1e9, 0), "a", Encode(&Watch{Name: "m", Addr: Addr{Host: "h", Port: 1}}))
	l.Apply(2, time.Unix(1e9, 0), "a", golden.Bytes(t, "members/record", 1))
	golden.Check(t, "members/snapshot", 1, l.Snapshot())
	err := got.Restore(golden.Bytes(t, "members/snapshot", 1))
	if err != nil || !got.Primary("m").Shard.Equal(goldenShard) {
		t.Errorf("it is read as %+v, %v", got.Primary("m"), err)
	}
}

func TestGoldenClaims(t *testing.T) {
	golden.Check(t, "claims/one", claimsGolden, goldenLedger(t, 2).Claims(func(string, int) bool { return true }))
}

func TestLevel1KeepsEveryAttempt(t *testing.T) {
	l, ref := New(), Ref{Name: "m", Incarnation: 1}
	records := []Record{&Watch{Name: "m", Addr: Addr{Host: "h", Port: 1}}}
	for fence := uint64(2); fence <= 6; fence += 2 {
		records = append(records, &Intent{Ref: ref, Kind: Coordinated}, &Abort{Ref: ref, Fence: fence, Why: "why"})
	}
	for _, r := range records {
		if err := l.Apply(l.Index()+1, time.Time{}, "a", Encode(r)).Err; err != nil {
			t.Fatal(err)
		}
	}
	if got := l.History("m"); len(got) != len(records) {
		t.Errorf("%d decisions of %d: %v", len(got), len(records), got)
	}
}
