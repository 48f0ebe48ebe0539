package ledger

import (
	"testing"
	"time"
)

// TestTaskLease checks the lease that lets only one task run at a time. It also checks that members of older releases
// can skip Task records: the format version and the hash stay equal to those of a ledger that cannot read them.
func TestTaskLease(t *testing.T) {
	l, older := goldenLedger(t, 2), goldenLedger(t, 2)
	before := len(l.History("m"))
	for i, step := range []struct {
		task    Task
		refused bool
		holder  string
	}{
		{task: Task{Holder: "x"}, holder: "x"},
		{task: Task{Holder: "x"}, holder: "x"},
		{task: Task{Holder: "y"}, refused: true, holder: "x"},
		{task: Task{Step: TaskEnds, Holder: "y"}, refused: true, holder: "x"},
		{task: Task{Step: TaskBackedUp, Holder: "b1"}, holder: "x"},
		{task: Task{Holder: "y", Lapsed: "x"}, holder: "y"},
		{task: Task{Holder: "z", Lapsed: "x"}, refused: true, holder: "y"},
		{task: Task{Step: TaskEnds, Holder: "y"}},
		{task: Task{Holder: "x"}, refused: true},
		{task: Task{Holder: "y"}, refused: true},
		{task: Task{}, refused: true},
		{task: Task{Step: TaskBackedUp, Holder: "b2"}},
	} {
		step.task.Ref = l.Primary("m").Ref
		e, data := &entry{index: l.Index() + 1, at: time.Unix(2e9, 0), by: "a"}, Encode(&step.task)
		result := l.Apply(e.index, e.at, e.by, data)
		older.chain(e, data, errDamaged)
		if err := l.Restore(l.Snapshot()); err != nil {
			t.Fatal(err)
		}
		if (result.Err != nil) != step.refused || l.TaskHolder("m") != step.holder {
			t.Errorf("step %d: %v, and %q holds the lease", i, result.Err, l.TaskHolder("m"))
		}
	}
	if l.Hash() != older.Hash() || l.Level() != older.Level() {
		t.Error("an older member would diverge")
	}
	if added := l.History("m")[before:]; len(added) != 5 {
		t.Errorf("two tasks and the last backup should be in the history: %v", added)
	}
	if _, err := Decode(Encode(&Up{}, &Task{})); err == nil {
		t.Error("a task shares its entry with a record that older members would miss")
	}
}
