package ledger

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"valkey/protocol/shardlist"
)

var goldenShard = shardlist.Shard{
	Identity: shardlist.Identity{ID: "s" + strings.Repeat("1", 39)},
	Servers:  []shardlist.Server{{NodeID: strings.Repeat("a", 40), Address: "h:1"}},
}

func TestOlderMembersMaySkipShards(t *testing.T) {
	l, older := goldenLedger(t, 3), goldenLedger(t, 3)
	for _, shard := range []shardlist.Shard{goldenShard, {}, goldenShard} {
		e := &entry{index: l.Index() + 1, at: time.Unix(2e9, 0), by: "a"}
		data := Encode(&Members{Ref: l.Primary("m").Ref, Shard: shard})
		l.Apply(e.index, e.at, e.by, data)
		older.chain(e, data, errDamaged)
		if err := l.Restore(l.Snapshot()); err != nil || !l.Primary("m").Shard.Equal(shard) {
			t.Fatalf("a snapshot has %q in place of %q: %v", l.Primary("m").Shard, shard, err)
		}
	}
	if l.Hash() != older.Hash() || l.Level() != older.Level() {
		t.Error("an older member would diverge")
	}
	if _, err := Decode(Encode(&Up{}, &Members{})); err == nil {
		t.Error("the record shares its entry with one that older members would miss")
	}
}

func TestShardOutlastsTheHistory(t *testing.T) {
	for _, limit := range []int{historyBytesMax, 4000} {
		l := goldenLedger(t, 3)
		l.historyLimit = limit
		ref := l.Primary("m").Ref
		apply := func(r Record) { l.Apply(l.Index()+1, time.Unix(2e9, 0), "a", Encode(r)) }
		apply(&Members{Ref: ref, Shard: goldenShard})
		for i := range historyMax {
			apply(&Task{Ref: ref, Holder: strconv.Itoa(i), Lapsed: strconv.Itoa(i - 1)})
			apply(&Task{Ref: ref, Holder: strconv.Itoa(i), Step: TaskEnds})
		}
		counted := l.historyBytes
		if err := l.Restore(l.Snapshot()); err != nil || !l.Primary("m").Shard.Equal(goldenShard) {
			t.Errorf("the shard is %q: %v", l.Primary("m").Shard, err)
		}
		if l.historyBytes != counted || len(l.History("m")) > historyMax+1 {
			t.Errorf("%d decisions of %d bytes were counted as %d", len(l.History("m")), l.historyBytes, counted)
		}
	}
}
