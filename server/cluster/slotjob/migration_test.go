package slotjob_test

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"valkey/internal/slot"
	"valkey/server/cluster/slotjob"
	"valkey/server/cluster/topology"
)

var sourceID, targetID = strings.Repeat("a", 40), strings.Repeat("b", 40)

func fields(text string) [][]byte {
	return bytes.Fields([]byte(strings.NewReplacer("$a", sourceID, "$b", targetID).Replace(text)))
}

// viewOf returns a view in which the target owns slot 10, and the source owns slots 0 to 9 unless moved is set.
func viewOf(myself int, moved bool) *topology.View {
	v := &topology.View{Nodes: []*topology.Node{{ID: sourceID}, {ID: targetID}}}
	v.Myself = v.Nodes[myself]
	for n := range 11 {
		if moved || n == 10 {
			v.Nodes[1].Slots.Add(n)
		} else {
			v.Nodes[0].Slots.Add(n)
		}
	}
	v.IndexSlots(nil)
	return v
}

var (
	before = [2]*topology.View{viewOf(0, false), viewOf(1, false)}
	after  = [2]*topology.View{viewOf(0, true), viewOf(1, true)}
)

// end is the source or the target of a migration, with the events that are in flight to it.
type end struct {
	rules  *slotjob.Jobs
	now    slotjob.Now
	job    *slotjob.Job
	inbox  []slotjob.Event
	peer   *end
	closed bool
	// took is set once this end has taken over the slots.
	took    bool
	dropped int
}

func newEnd(myself int) *end {
	return &end{rules: slotjob.New(1), now: slotjob.Now{
		Ms: 1, View: before[myself], TimeoutMs: 60_000, PauseMs: 10_000, LogMax: 10,
	}}
}

func (e *end) post(event slotjob.Event) {
	if !e.closed {
		e.peer.inbox = append(e.peer.inbox, event)
	}
}

func (e *end) perform(actions []slotjob.Action) {
	for _, a := range actions {
		switch a.Verb {
		case slotjob.Dial:
			e.job = a.Job
		case slotjob.Send:
			e.post(slotjob.Heard{Word: a.Word})
		case slotjob.Snapshot:
			e.perform(e.rules.Step(e.now, e.job, slotjob.SnapshotSent{}))
			e.post(slotjob.Heard{Word: slotjob.SnapshotEOF})
		case slotjob.HangUp:
			e.post(slotjob.Closed{})
			e.closed = true
		case slotjob.TakeOver:
			e.took, e.now.View = true, after[1]
		case slotjob.DropKeys:
			e.dropped++
		default:
		}
	}
}

// establish begins to move slots 0 to 9.
func establish(t *testing.T) (source, target *end) {
	t.Helper()
	source, target = newEnd(0), newEnd(1)
	source.peer, target.peer = target, source
	actions, err := source.rules.Export(source.now, fields("SLOTSRANGE\x00 0 9 NODE $b"))
	if err != nil {
		t.Fatal(err)
	}
	source.perform(actions)
	target.job, actions, err = target.rules.Import(target.now, fields(strings.Join(source.job.Announcement()[3:], " ")))
	if err != nil {
		t.Fatal(err)
	}
	target.perform(actions)
	source.perform(source.rules.Step(source.now, source.job, slotjob.Advanced{To: slotjob.WaitingToSnapshot}))
	return source, target
}

// disturb applies a random one of the events that can interrupt a migration at any moment.
func (e *end) disturb(r *rand.Rand) {
	switch r.IntN(4) {
	case 0:
		actions, _ := e.rules.Cancel(e.now)
		e.perform(actions)
	case 1:
		e.perform(e.rules.Flushed(e.now, slotjob.AllSlots))
	case 2:
		e.perform(e.rules.Step(e.now, e.job, slotjob.Closed{}))
	default:
		e.perform(e.rules.Step(e.now, e.job, slotjob.Heard{Word: slotjob.SnapshotEOF + "?"}))
	}
}

// TestOneWriterAtATime disturbs migrations at random. The SYNCSLOTS messages and the news of the slots' new owner
// arrive while writes are paused, so the source must never accept writes to slots that the target has taken, and both
// nodes must agree on the outcome.
func TestOneWriterAtATime(t *testing.T) {
	outcomes := map[slotjob.State]int{}
	for seed := range uint64(500) {
		r := rand.New(rand.NewPCG(seed, 1))
		source, target := establish(t)
		for step := 0; !source.job.Ended() || !target.job.Ended(); step++ {
			if step > 10_000 {
				t.Fatalf("seed %d: stuck in %s and %s", seed, source.job.State, target.job.State)
			}
			source.now.Ms, target.now.Ms = source.now.Ms+10, target.now.Ms+10
			switch e, n := [2]*end{source, target}[r.IntN(2)], r.IntN(30); {
			case n == 0:
				e.disturb(r)
			case n < 5 && target.took:
				source.now.View = after[0]
				source.perform(source.rules.Review(source.now))
			case n < 10:
				e.perform(e.rules.Tick(e.now))
			case len(e.inbox) > 0:
				event := e.inbox[0]
				e.inbox = e.inbox[1:]
				e.perform(e.rules.Step(e.now, e.job, event))
			}
			if held, _ := source.rules.Held(); target.took && source.now.View == before[0] && held.Len() != 10 {
				t.Fatalf("seed %d: both ends accept writes, the source in state %s", seed, source.job.State)
			}
		}
		held, _ := source.rules.Held()
		if (source.job.State == slotjob.Success) != target.took || !held.Empty() || len(target.rules.Imports()) > 0 ||
			!target.took && target.dropped != 2 {
			t.Fatalf("seed %d: the source ends with %s, the target with %s", seed, source.job.State, target.job.State)
		}
		outcomes[source.job.State]++
	}
	if len(outcomes) != 3 {
		t.Errorf("the outcomes are only %v", outcomes)
	}
}

func TestSilenceEndsBothEnds(t *testing.T) {
	source, target := establish(t)
	for _, e := range []*end{source, target} {
		e.now.Ms = e.now.Ms.AddMs(e.now.TimeoutMs + 1)
		e.perform(e.rules.Tick(e.now))
		if !strings.HasPrefix(e.job.Message, "Timed out") {
			t.Errorf("the job is %s: %s", e.job.State, e.job.Message)
		}
	}
}

func TestRefusals(t *testing.T) {
	source, target := establish(t)
	for args, want := range map[string]string{
		"SLOTSRANGE 0":                 "No end slot",
		"SLOTSRANGE x":                 "No slot ranges",
		"SLOTSRANGE 0 16384":           "out of range",
		"SLOTSRANGE 2 1":               "greater than",
		"SLOTSRANGE 0 5 7 8 3 6":       "3-6 overlaps with previous range 0-5",
		"SLOTSRANGE 9 10":              "multiple shards",
		"SLOTSRANGE 11 11":             "Slot 11 has no node",
		"SLOTSRANGE 10 10 NODE $b":     "not served by this node",
		"SLOTSRANGE 5 5 NODE $b":       "already migrating slot 5",
		"NODE $b SLOTSRANGE 5 5 SLOTS": "syntax",
	} {
		if _, err := source.rules.Export(source.now, fields(args)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("MIGRATESLOTS %s: %v, want %s", args, err, want)
		}
	}
	for args, want := range map[string]string{
		"NAME $a SLOTSRANGE 10 10":                   "syntax",
		"SOURCE $a NAME $a NAME $a SLOTSRANGE 10 10": "syntax",
		"SOURCE $b NAME $a SLOTSRANGE 10 10":         "itself",
		"SOURCE $a NAME $a SLOTSRANGE 10 10":         "does not agree",
		"SOURCE $a NAME $a SLOTSRANGE 9 9":           "already being imported",
	} {
		if _, _, err := target.rules.Import(target.now, fields(args)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("ESTABLISH %s: %v, want %s", args, err, want)
		}
	}
	if _, err := target.rules.Finish(target.now, fields("STATE success NAME "+target.job.Name), false); err == nil {
		t.Error("a client has ended an import")
	}
	if source.rules.Len() != 1 || target.rules.Len() != 1 || target.job.Ended() {
		t.Error("a refusal has changed the jobs")
	}
}

func TestPromotionFailsATrackedImport(t *testing.T) {
	e := newEnd(1)
	e.peer, e.now.View = newEnd(0), viewOf(1, false)
	e.now.View.Myself.Replica = true
	e.perform(e.rules.Loaded(e.now, []slotjob.Stored{{Name: sourceID, Ranges: []slot.Range{{First: 0, Last: 9}}}}))
	e.perform(e.rules.Tick(e.now))
	e.perform(e.rules.Flushed(e.now, 0))
	if len(e.rules.Imports()) != 1 {
		t.Fatal("the replica has not waited for its primary's word")
	}
	e.now.View = before[1]
	e.perform(e.rules.Review(e.now))
	if len(e.rules.Imports()) != 0 || e.dropped != 1 {
		t.Errorf("the new primary has %d imports, and dropped keys %d times", len(e.rules.Imports()), e.dropped)
	}
}

// TestTheTargetWaitsForItsReplicas checks that a migration's target asks the source to pause only once its promotable
// replicas have the imported snapshot, which ends at offset 10.
func TestTheTargetWaitsForItsReplicas(t *testing.T) {
	a, b := &topology.Node{ID: "a", Offset: 1}, &topology.Node{ID: "b", Offset: 1}
	failed, syncing := &topology.Node{ID: "f", Offset: 1, Failed: true}, &topology.Node{ID: "s"}
	for name, tt := range map[string]struct {
		replicas []*topology.Node
		acks     []topology.Ack
		goesOn   bool
	}{
		"no replica":            {nil, nil, true},
		"one lags":              {[]*topology.Node{a, b}, []topology.Ack{{ID: "a", Offset: 10}, {ID: "b", Offset: 9}}, false},
		"one has no link":       {[]*topology.Node{a, b}, []topology.Ack{{ID: "a", Offset: 10}}, false},
		"one tells no ID":       {[]*topology.Node{a, b}, []topology.Ack{{ID: "a", Offset: 10}, {Offset: 10}}, true},
		"the others cannot win": {[]*topology.Node{failed, a, syncing}, []topology.Ack{{ID: "a", Offset: 10}}, true},
		"none can have it":      {[]*topology.Node{failed, syncing}, nil, false},
	} {
		source, target := establish(t)
		target.now.View = viewOf(1, false)
		target.now.View.Myself.Replicas = tt.replicas
		target.now.Offset, target.now.Acks = 10, tt.acks
		for _, event := range target.inbox {
			target.perform(target.rules.Step(target.now, target.job, event))
		}
		asked := slices.Contains(source.inbox, slotjob.Event(slotjob.Heard{Word: slotjob.RequestPause}))
		if asked != tt.goesOn {
			t.Errorf("%s: the pause is requested: %v", name, asked)
		}
	}
}
