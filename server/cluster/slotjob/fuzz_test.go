package slotjob_test

import (
	"slices"
	"strings"
	"testing"

	"valkey/internal/slot"
	"valkey/server/cluster/slotjob"
)

// FuzzArguments gives each line to MIGRATESLOTS at the source, and to SYNCSLOTS ESTABLISH and FINISH at the target. A
// refusal must change nothing, and what is accepted must move only the source's slots, each by one job.
func FuzzArguments(f *testing.F) {
	for _, seed := range []string{
		"SLOTSRANGE 0 3 5 5 NODE $b SLOTSRANGE 7 9 NODE $b\nSLOTSRANGE 3 4 NODE $b",
		"SLOTSRANGE 0 1 NODE $b SLOTSRANGE 1 2 NODE $a",
		"SLOTSRANGE 9 10 NODE $b\nSLOTSRANGE -1 16384\nSLOTSRANGE 5",
		"SOURCE $a NAME $a SLOTSRANGE 0 4\nSLOTSRANGE 4 9 NAME $b SOURCE $a\nSTATE success NAME $a",
		"NAME $b SLOTSRANGE 0 16383\nSTATE failed NAME $b MESSAGE why\nMESSAGE",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		source := newEnd(0)
		target := newEnd(1)
		replica := newEnd(1)
		for line := range strings.Lines(text) {
			args := fields(line)
			source.try(t, func() ([]slotjob.Action, error) { return source.rules.Export(source.now, args) })
			target.try(t, func() ([]slotjob.Action, error) {
				_, actions, err := target.rules.Import(target.now, args)
				return actions, err
			})
			if _, err := target.rules.Finish(target.now, args, false); err == nil {
				t.Fatal("a client has ended an import")
			}
			replica.try(t, func() ([]slotjob.Action, error) { return replica.rules.Track(replica.now, args) })
			replica.try(t, func() ([]slotjob.Action, error) { return replica.rules.Finish(replica.now, args, true) })
		}
		for _, e := range []*end{source, target, replica} {
			e.checkJobs(t)
		}
	})
}

// try runs command, and checks that it has no effect if it returns an error.
func (e *end) try(t *testing.T, command func() ([]slotjob.Action, error)) {
	t.Helper()
	listed, imports := e.rules.Len(), e.rules.Imports()
	actions, err := command()
	if err != nil && (len(actions) > 0 || e.rules.Len() != listed || !slices.Equal(e.rules.Imports(), imports)) {
		t.Fatalf("a command has had an effect, and was refused: %v", err)
	}
}

func (e *end) checkJobs(t *testing.T) {
	t.Helper()
	var moving slot.Set
	for _, j := range e.rules.All() {
		if j.Ended() {
			continue
		}
		if j.Slots.Empty() || j.Slots.Meets(&moving) {
			t.Fatalf("%s has no slots, or some of another job's", j)
		}
		moving.Join(j.Slots)
		if j.Tracked {
			continue
		}
		other := newEnd(1)
		var announced [][]byte
		for _, word := range j.Announcement()[3:] {
			announced = append(announced, []byte(word))
		}
		imported, _, err := other.rules.Import(other.now, announced)
		if err != nil || *imported.Slots != *j.Slots || j.Target != targetID {
			t.Fatalf("a new target does not take %s as announced: %v", j, err)
		}
	}
}
