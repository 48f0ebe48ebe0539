package syncset

import (
	"reflect"
	"testing"

	"valkey/internal/golden"
)

// lineage simulates a server's data as it applies a series of in-sync set records from the replication stream.
type lineage struct {
	Ancestry
	last Set
}

func (l *lineage) reach(offset int64, x Set) { l.Ancestry, l.last = l.After(l.last, offset, x), x }

func (l *lineage) includes(round, count uint64, offset int64) bool {
	return l.Includes(l.last.Number, Position{Number{round, 1, count}, offset})
}

func pair(round, count uint64) Set {
	n := Number{round, 1, count}
	return Set{n, []Member{{Run: "a"}, {Run: "b", Since: n}}}
}

func TestAncestryIncludesOnlyWhatTheDataPassedThrough(t *testing.T) {
	var l lineage
	l.reach(0, pair(5, 1))
	l.reach(50, pair(5, 2))
	l.reach(100, pair(7, 1))
	l.reach(200, Set{Number: Number{7, 1, 1}}) // An empty in-sync set ends strict mode.
	l.reach(300, pair(9, 1))
	for _, c := range []struct {
		round, count uint64
		offset       int64
		want         bool
	}{
		{4, 1, 1, false}, {5, 1, 900, true}, {5, 2, 100, true}, {5, 2, 101, false}, {5, 3, 1, false}, {6, 1, 1, false},
		{7, 1, 200, true}, {7, 1, 201, false}, {9, 1, 900, true},
	} {
		if l.includes(c.round, c.count, c.offset) != c.want {
			t.Errorf("%+v in %s", c, l.Ancestry)
		}
	}
	if !l.Precedes(l.last.Number, Number{4, 1, 1}) || l.Precedes(l.last.Number, Number{5, 1, 3}) {
		t.Errorf("the first claim of %s is not 5", l.Ancestry)
	}
	forced := pair(11, 1)
	forced.Members[1].Since = forced.Number.Claim()
	l.reach(400, forced)
	l.reach(500, pair(13, 1))
	if !l.includes(6, 1, 900) || l.includes(12, 1, 1) || l.Precedes(l.last.Number, Number{4, 1, 1}) {
		t.Errorf("after FORCE: %s", l.Ancestry)
	}
}

func TestAncestryForgetsTheOldestClaims(t *testing.T) {
	var l lineage
	for round := range uint64(AncestorsMax + 2) {
		l.reach(10, pair(round+1, 1))
	}
	if l.includes(1, 1, 10) || !l.includes(2, 1, 10) || l.Precedes(l.last.Number, Number{1, 1, 1}) {
		t.Errorf("wrong ends: %s", l.Ancestry)
	}
	if _, err := ParseAncestry(l.String(), l.last.Number); err != nil {
		t.Error(err)
	}
	if _, err := ParseAncestry(l.String()+";1.1.1@1", l.last.Number); err == nil {
		t.Error("an ancestry above the limit is accepted")
	}
}

// TestGoldenChoice pins the record of an operator's choice, and the ancestry that every release must derive from it.
func TestGoldenChoice(t *testing.T) {
	golden.Check(t, "choice/record", 1, []byte(Set{Number: Number{7, 1, 0}}.String()))
	choice, err := ParseSet(string(golden.Bytes(t, "choice/record", 1)))
	if err != nil || !choice.IsChoice() {
		t.Fatalf("the record is read as %v (%v), which is no choice", choice, err)
	}
	var l lineage
	l.reach(0, pair(5, 1))
	l.reach(100, choice)
	golden.Check(t, "choice/ancestry", 1, []byte(l.String()))
	got, err := ParseAncestry(string(golden.Bytes(t, "choice/ancestry", 1)), choice.Number)
	if err != nil || !reflect.DeepEqual(got, l.Ancestry) {
		t.Errorf("the ancestry is read as %v (%v)", got, err)
	}
}
