package ledger

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"valkey/protocol/archival"
)

func TestArchivesOutlastTheHistoryAndOlderMembersMaySkipThem(t *testing.T) {
	l, older := goldenLedger(t, 3), goldenLedger(t, 3)
	ref := l.Primary("m").Ref
	apply := func(r Record) {
		e := &entry{index: l.Index() + 1, at: time.Unix(2e9, 0), by: "a"}
		l.Apply(e.index, e.at, e.by, Encode(r))
		older.chain(e, Encode(r), errDamaged)
	}
	for _, places := range []archival.Places{{7, 8}, nil, {9}} {
		apply(&Archives{Ref: ref, Places: places})
		for i := range historyMax {
			holder := places.String() + strconv.Itoa(i)
			apply(&Task{Ref: ref, Holder: holder})
			apply(&Task{Ref: ref, Holder: holder, Step: TaskEnds})
		}
		if err := l.Restore(l.Snapshot()); err != nil || !slices.Equal(l.Primary("m").Archives, places) {
			t.Fatalf("a snapshot has %q in place of %q: %v", l.Primary("m").Archives, places, err)
		}
	}
	if l.Hash() != older.Hash() || l.Level() != older.Level() {
		t.Error("an older member would diverge")
	}
}
