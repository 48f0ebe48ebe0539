package core

import (
	"testing"
	"time"

	"valkey/protocol/syncset"
)

// newPaired returns a primary that may serve alone, and whose only replica, b, has acknowledged the set's record.
func newPaired(t *testing.T) *watched {
	w := newWatched(t)
	w.SetServesAlone(true)
	w.lead(set(5, 2, "a", "b"), 110)
	w.acknowledge(110, "b")
	w.run(tick, "b")
	return w
}

func (w *watched) lead(x syncset.Set, recordEnd int64) {
	w.Take(x, w.data)
	w.Lead(recordEnd, w.now)
	w.data = Data{Last: x, Offset: recordEnd}
}

func TestLoneServerCommitsWhatItsDiskHas(t *testing.T) {
	w := newPaired(t)
	w.lead(set(5, 3, "a"), 120)
	w.Synced(119)
	want(t, "before the record", w.Committed(), 0)
	want(t, "its verdict", w.Admit(w.now), Wait)
	w.Synced(150)
	w.Acknowledged("b", 200, lease)
	want(t, "after an fsync", w.Committed(), 150)
	want(t, "much later", w.Admit(w.now+time.Hour), Serve)
	w.SetServesAlone(false)
	want(t, "without the directive", w.Committed(), 0)
	want(t, "the next record is synced all the same", w.SyncsRecord(w.data), true)
	w.lead(set(5, 4, "a", "b"), 160)
	w.Synced(200)
	want(t, "paired again", w.Committed(), 0)
	want(t, "later records", w.SyncsRecord(w.data), false)
}

func TestStalledPrimaryBlamesNoReplica(t *testing.T) {
	w := newPaired(t)
	w.acknowledge(200, "b")
	w.run(2*silence, "b")
	w.now += 700 * time.Millisecond
	want(t, "before its next batch", w.blamed(), "/")
	w.HungUp("b")
	w.run(silence / 2)
	want(t, "just after it", w.blamed(), "/")
	w.run(silence / 2)
	want(t, "once the replica has had its time", w.blamed(), "b/")
}

func TestOnlyReplicaMayNotOweForLong(t *testing.T) {
	w := newPaired(t)
	w.acknowledge(200, "b")
	w.run(10*silence, "b")
	want(t, "it owes nothing", w.blamed(), "/")

	w = newPaired(t)
	w.stalled = ownStall{endedAt: never} // The first batch of the test follows no other.
	w.run(silence/2, "b")
	want(t, "early", w.blamed(), "/")
	w.run(silence/2, "b")
	want(t, "in time", w.blamed(), "/b")

	w = newPaired(t)
	w.now += time.Second
	w.run(2*time.Second, "b")
	want(t, "after a slow write", w.blamed(), "/")
	w.run(silence, "b")
	want(t, "long after it", w.blamed(), "/b")
}

func TestOnlyReplicaCannotHoldWritesByShowingLife(t *testing.T) {
	for name, stir := range map[string]func(w *watched, step int64){
		"it creeps on": func(w *watched, step int64) { w.acknowledge(110+step, "b") },
		"it reconnects": func(w *watched, _ int64) {
			w.HungUp("b")
			w.acknowledge(110, "b")
		},
	} {
		w := newPaired(t)
		w.stalled = ownStall{endedAt: never}
		for step := range int64(4) {
			stir(w, step)
			w.run(silence/4, "b")
		}
		want(t, name, w.blamed(), "/b")
	}
}
