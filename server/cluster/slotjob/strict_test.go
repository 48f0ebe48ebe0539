package slotjob_test

import (
	"strings"
	"testing"

	"valkey/server/cluster/slotjob"
	"valkey/server/cluster/slotmap"
	"valkey/server/cluster/topology"
)

// strictMove is a move of the slots 0 to 9 in a strict cluster, whose disks sync at once.
type strictMove struct {
	t              *testing.T
	source, target *end
}

func strictView(myself int, replicas ...int) *topology.View {
	v := viewOf(myself, false)
	for i, n := range v.Nodes {
		n.ShardID = strictShardID(i)
	}
	for _, i := range replicas {
		v.Nodes[i].Replica = true
	}
	return v
}

func strictShardID(i int) string { return "s" + strings.Repeat("0", 38) + "12"[i:i+1] }

func newStrictEnd(myself int, first slotmap.Record) *end {
	e := newEnd(myself)
	e.now.View = strictView(myself)
	e.now.Shard = &slotjob.Shard{
		Map: slotmap.Of(first), PrimaryTerm: 1, MayRecord: true, Synced: true, Kept: new(topology.Slots),
	}
	return e
}

// beginStrictMove goes on until the source holds the writers and the target has asked for the slots.
func beginStrictMove(t *testing.T) *strictMove {
	m := &strictMove{
		t: t, source: newStrictEnd(0, slotmap.Adoption(strictShardID(0))),
		target: newStrictEnd(1, slotmap.Record{Shard: strictShardID(1)}),
	}
	actions, err := m.source.rules.Export(m.source.now, fields("SLOTSRANGE 0 9 NODE $b"))
	if err != nil {
		t.Fatal(err)
	}
	m.source.job = actions[len(actions)-1].Job
	var request [][]byte
	for _, word := range m.source.job.Request()[3:] {
		request = append(request, []byte(word))
	}
	if m.target.job, _, err = m.target.rules.Import(m.target.now, request); err != nil {
		t.Fatal(err)
	}
	m.step(m.source, slotjob.Advanced{To: slotjob.WaitingToSnapshot}, slotjob.SnapshotSent{},
		slotjob.Heard{Word: slotjob.RequestPause})
	m.step(m.target, slotjob.Heard{Word: slotjob.Ack}, slotjob.Heard{Word: slotjob.SnapshotEOF},
		slotjob.Heard{Word: slotjob.Paused})
	if m.source.job.State != slotjob.FailoverPaused || !m.target.rules.Deciding() {
		t.Fatalf("the source is in %s, and the target in %s", m.source.job.State, m.target.job.State)
	}
	return m
}

func (m *strictMove) step(e *end, events ...slotjob.Event) {
	for _, event := range events {
		for _, a := range e.rules.Step(e.now, e.job, event) {
			if a.Verb == slotjob.Write {
				e.now.Shard.Map = e.now.Shard.Map.Apply(a.Record)
			}
		}
		e.rules.Release(e.now)
	}
}

func TestMoveDoesNotWaitForAReplacedPrimary(t *testing.T) {
	m := beginStrictMove(t)
	for myself, e := range []*end{m.source, m.target} {
		e.rules.Review(e.now)
		if e.job.Ended() {
			t.Fatalf("%s has ended without a failover", e.job)
		}
		e.now.View = strictView(myself, 1-myself)
		e.rules.Review(e.now)
		if e.job.State != slotjob.Failed {
			t.Errorf("%s is in %s", e.job, e.job.State)
		}
	}
	if held, _ := m.source.rules.Held(); !held.Empty() {
		t.Error("the source still holds the writers")
	}
}

func TestTargetAsksIfTheGrantIsLate(t *testing.T) {
	e := beginStrictMove(t).target
	for _, step := range []struct {
		afterMs    int64
		isExpected bool
	}{{1000, true}, {300, false}} {
		e.now.Ms = e.now.Ms.AddMs(step.afterMs)
		e.rules.Tick(e.now)
		if e.rules.Importing().Has(0) != step.isExpected || e.job.Ended() {
			t.Errorf("at %d ms the import is in %s, with %d slots", e.now.Ms, e.job.State, e.rules.Importing().Len())
		}
	}
}

func TestSourceHoldsWritersOnlyForATargetThatIsHeard(t *testing.T) {
	for name, c := range map[string]struct {
		pauseMs         int64
		isHeard, isKept bool
	}{
		"heard":                         {2000, true, true},
		"silent":                        {2000, false, false},
		"silent, with a raised timeout": {2001, false, true},
	} {
		m := beginStrictMove(t)
		e := m.source
		e.now.PauseMs = c.pauseMs
		e.now.Ms = e.now.Ms.AddMs(1100)
		e.rules.Tick(e.now)
		if c.isHeard {
			m.step(e, slotjob.Heard{Word: slotjob.Ack})
		}
		e.now.Ms = e.now.Ms.AddMs(100)
		e.rules.Tick(e.now)
		if held, _ := e.rules.Held(); held.Has(0) != c.isKept || e.job.Ended() == c.isKept {
			t.Errorf("%s: the export is in %s and holds %d slots", name, e.job.State, held.Len())
		}
	}
}
