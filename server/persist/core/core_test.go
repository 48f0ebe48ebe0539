package core_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"valkey/configs"
	"valkey/internal/clock"
	"valkey/server/persist/core"
)

// TestScripts runs the scripts in testdata. A `run` feeds its input to a new Schedule line by line, and prints the
// actions after each line. Time advances only during `wait`, which sends ticks and prints their actions with the time.
//
//	set changes=3 save=60/1 stop-writes=1 ...      changes the world; see set for the names
//	bgsave [schedule] [exec], cancel, save         commands
//	saved [unwanted|failed]                        the end of a background save
//	found, on [by-hand] [exec], off, adopt         what turns the log on and off
//	bgrewriteaof [exec]
//	rewritten [unwanted|failed]
func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			s := script{t: t, schedule: core.New(at(0))}
			for line := range strings.Lines(d.Input) {
				fmt.Fprintln(&s.out, strings.TrimSpace(line))
				s.line(strings.Fields(line))
			}
			return s.out.String()
		})
	})
}

func TestIdleTicksAllocateNothing(t *testing.T) {
	s := core.New(at(0))
	w := core.World{Changes: 1, SavePoints: []configs.SavePoint{{Seconds: 60, Changes: 1}}, Growth: 100}
	s.Step(core.LogFound{}, w, at(0))
	if n := testing.AllocsPerRun(10, func() {
		s.Step(core.SaveTick{}, w, at(time.Second))
		s.Step(core.LogTick{}, w, at(time.Second))
	}); n > 0 {
		t.Errorf("%v allocations", n)
	}
}

type script struct {
	t        *testing.T
	out      strings.Builder
	schedule core.Schedule
	world    core.World
	// refuses makes background saves fail to start.
	refuses bool
	now     time.Duration
}

func (s *script) line(words []string) {
	has := func(word string) bool { return slices.Contains(words, word) }
	outcome := core.Succeeded
	if has("unwanted") {
		outcome = core.Unwanted
	} else if has("failed") {
		outcome = core.Failed
	}
	ev, known := map[string]core.Event{
		"bgsave": core.SaveAsked{Schedule: has("schedule"), InExec: has("exec")}, "cancel": core.CancelAsked{},
		"save": core.SavedNow{}, "saved": core.SaveEnded{Outcome: outcome}, "loaded": core.Loaded{},
		"changed": core.Changed{}, "found": core.LogFound{}, "off": core.LogOff{}, "adopt": core.LogAdopts{},
		"on": core.LogOn{ByHand: has("by-hand"), InExec: has("exec")}, "bgrewriteaof": core.RewriteAsked{InExec: has("exec")},
		"rewritten": core.RewriteEnded{Outcome: outcome},
	}[words[0]]
	switch {
	case words[0] == "saved":
		s.world.Busy, s.world.Saving = false, false
		s.step(ev)
	case known:
		s.step(ev)
	case words[0] == "set":
		for _, word := range words[1:] {
			s.set(word)
		}
	default:
		took, err := time.ParseDuration(words[len(words)-1])
		if words[0] != "wait" || err != nil {
			s.t.Fatalf("no such event: %v", words)
		}
		for end := s.now + took; s.now < end; {
			s.now += core.TickMs * time.Millisecond
			s.step(core.SaveTick{})
			s.step(core.LogTick{})
		}
	}
}

func (s *script) set(word string) {
	w := &s.world
	name, value, _ := strings.Cut(word, "=")
	flag := map[string]*bool{
		"busy": &w.Busy, "held": &w.Held, "yielded": &w.Yielded, "stop-writes": &w.StopWrites, "broken": &w.LogBroken,
		"insists":  &w.Insists,
		"doubtful": &w.LogDoubtful, "refuses": &s.refuses,
	}[name]
	number := map[string]*int64{
		"changes": &w.Changes, "size": &w.LogSize, "base": &w.BaseSize, "growth": &w.Growth, "min-size": &w.MinSize,
	}[name]
	var err error
	switch {
	case flag != nil:
		*flag, err = strconv.ParseBool(value)
	case number != nil:
		*number, err = strconv.ParseInt(value, 10, 64)
	case word == "save=":
		w.SavePoints = nil
	default:
		var p configs.SavePoint
		_, err = fmt.Sscanf(word, "save=%d/%d", &p.Seconds, &p.Changes)
		w.SavePoints = append(w.SavePoints, p)
	}
	if err != nil {
		s.t.Fatalf("%s: %v", word, err)
	}
}

// step passes ev to the schedule, prints the actions, and updates the World as the shell would.
func (s *script) step(ev core.Event) {
	for _, a := range s.schedule.Step(ev, s.world, at(s.now)) {
		text := strings.TrimPrefix(fmt.Sprintf("%T%+v", a, a), "core.")
		switch a := a.(type) {
		case core.Note:
			text = map[bool]string{false: "note: ", true: "warning: "}[a.Warning] + a.Text
		case core.Answer:
			text = "answer: " + string(a)
		case core.Writes:
			text = "writes: " + string(a)
		case core.DeductSaved:
			s.world.Changes -= a.Changes
		}
		fmt.Fprintf(&s.out, "  %v %s\n", s.now, text)
		if save, ok := a.(core.Save); ok {
			s.world.Busy, s.world.Saving = !s.refuses, !s.refuses
			s.step(core.SaveTried{Save: save, Failed: s.refuses})
		}
	}
}

// at returns the clock reading d after the test's start. Its wall clock runs backwards, which must not matter.
func at(d time.Duration) clock.Reading {
	return clock.At(clock.Start.Add(d), clock.Wall(1_700_000_000_000-d.Milliseconds()))
}
