package admission_test

import (
	"slices"
	"testing"
	"time"

	"valkey/sentinel/admission"
	"valkey/sentinel/monitor"
)

const ms = time.Millisecond

// bench drives a controller in virtual time, with a fake group that answers when the test says so.
type bench struct {
	admission.Controller[string]
	now      time.Duration
	wake     time.Duration
	kinds    map[string]admission.Kind
	verdicts map[string]outcome
	asked    []uint64
	// failing makes every question to the group fail at once.
	failing bool
}

type outcome struct {
	verdict admission.Verdict
	at      time.Duration
}

// inGroup returns a bench whose sentinel has long been in contact with its group.
func inGroup() *bench {
	b := &bench{now: time.Minute, kinds: map[string]admission.Kind{}, verdicts: map[string]outcome{}}
	b.Stands(b.now, monitor.Standing{Formed: true, InContact: true})
	b.Running(b.now)
	return b
}

func (b *bench) send(client string, kind admission.Kind) {
	b.kinds[client] = kind
	b.verdicts[client] = outcome{b.Admit(b.now, client, kind), b.now}
	b.step()
}

func (b *bench) step() {
	e := b.Step(b.now)
	b.wake = e.Wake
	if e.Ask != 0 {
		b.asked = append(b.asked, e.Ask)
		if b.failing {
			b.answer(e.Ask, false)
		}
	}
	for _, client := range e.Release {
		b.send(client, b.kinds[client])
	}
}

func (b *bench) answer(question uint64, confirmed bool) {
	b.Answered(b.now, question, confirmed)
	b.step()
}

// run advances the time by d, and steps the controller only at the times that it asks for.
func (b *bench) run(d time.Duration) {
	end := b.now + d
	for b.step(); b.wake != 0 && b.wake <= end; b.step() {
		b.now = b.wake
	}
	b.now = end
}

func (b *bench) want(t *testing.T, client string, v admission.Verdict, after time.Duration) {
	t.Helper()
	if got := b.verdicts[client]; got.verdict != v || v != admission.Hold && got.at != time.Minute+after {
		t.Fatalf("%s: verdict %d after %v, want %d after %v", client, got.verdict, got.at-time.Minute, v, after)
	}
}

func TestReadNeedsAQuestionPutAfterIt(t *testing.T) {
	b := inGroup()
	b.send("first", admission.Confirmed)
	b.send("second", admission.Confirmed)
	b.answer(1, true)
	b.want(t, "first", admission.Pass, 0)
	b.want(t, "second", admission.Hold, 0)
	b.send("first", admission.Confirmed)
	b.answer(3, true)
	b.want(t, "first", admission.Pass, 0)
	b.want(t, "second", admission.Pass, 0)
}

func TestReadIsRefusedInTime(t *testing.T) {
	for _, failing := range []bool{false, true} {
		b := inGroup()
		b.failing = failing
		b.send("c", admission.Confirmed)
		b.run(time.Hour)
		b.want(t, "c", admission.Refuse, admission.ConfirmMax)
		if n := len(b.asked); failing != (n > 1) || n > 15 || b.wake != 0 {
			t.Fatalf("%d questions, and a wake-up at %v", n, b.wake)
		}
	}
}

func TestReadWaitsForAnElectionOnly(t *testing.T) {
	b := inGroup()
	b.Stands(b.now, monitor.Standing{Formed: true})
	b.send("early", admission.Confirmed)
	b.run(admission.ElectionMax)
	b.send("late", admission.Confirmed)
	b.answer(1, true)
	b.want(t, "early", admission.Pass, admission.ElectionMax)
	b.want(t, "late", admission.Refuse, admission.ElectionMax)
}

func TestAddressesWaitAfterAStall(t *testing.T) {
	b := inGroup()
	b.send("read", admission.Confirmed)
	b.now += admission.StallMin + ms
	b.Running(b.now)
	b.send("address", admission.Address)
	b.send("ping", admission.Other)
	b.want(t, "ping", admission.Pass, admission.StallMin+ms)
	b.answer(1, true) // Question 1 predates the stall, so it does not count.
	b.want(t, "address", admission.Hold, 0)
	b.answer(2, true)
	b.want(t, "address", admission.Pass, admission.StallMin+ms)
}

func TestStartHoldsAddressesOfMembersOnly(t *testing.T) {
	for formed, after := range map[bool]time.Duration{true: admission.CatchUpMax, false: 0} {
		b := inGroup()
		b.Started(b.now, formed)
		b.send("c", admission.Address)
		b.run(time.Hour)
		b.want(t, "c", admission.Pass, after)
	}
}

func TestNewcomersDoNotHoldAnOperatorForEver(t *testing.T) {
	b := inGroup()
	b.Emitted(b.now, monitor.Emit{Name: "+sentinel"})
	b.send("c", admission.Premature)
	for range 10 {
		b.run(time.Second)
		b.Emitted(b.now, monitor.Emit{Name: "+sentinel"})
	}
	b.want(t, "c", admission.Pass, admission.FormingMax)
}

func TestPipelineWaitsForAGroupOnce(t *testing.T) {
	b := inGroup()
	b.Emitted(b.now, monitor.Emit{Name: "+sentinel"})
	for range 100 {
		b.send("c", admission.Premature)
		for b.verdicts["c"].verdict == admission.Hold {
			b.run(b.wake - b.now)
		}
	}
	b.want(t, "c", admission.Pass, admission.FormingMax)
}

func TestPause(t *testing.T) {
	b := inGroup()
	b.Pause(b.now, b.now+time.Second, true)
	b.Pause(b.now, b.now+ms, false)
	b.send("ping", admission.Other)
	b.run(time.Second)
	b.want(t, "ping", admission.Pass, time.Second)

	b.Pause(b.now, b.now+time.Hour, false)
	b.send("ping", admission.Other)
	b.want(t, "ping", admission.Pass, time.Second)
	b.send("publish", admission.Write)
	b.send("gone", admission.Write)
	b.Forget("gone")
	b.Unpause(b.now)
	if e := b.Step(b.now); !slices.Equal(e.Release, []string{"publish"}) {
		t.Fatalf("released: %v", e.Release)
	}
}

func TestStallHoldsAddressesAfterARemoval(t *testing.T) {
	var g admission.Controller[int]
	g.Started(ms, true)
	g.Running(ms)
	g.Stands(time.Minute, monitor.Standing{})
	g.Running(time.Minute)
	if got := g.Admit(time.Minute, 1, admission.Address); got != admission.Hold {
		t.Errorf("the verdict is %v", got)
	}
}

func TestLoneSentinelDoesNotConfirmItself(t *testing.T) {
	b := inGroup()
	b.Started(b.now, true)
	b.send("c", admission.Unchecked)
	b.answer(1, true)
	b.run(time.Hour)
	b.want(t, "c", admission.Pass, admission.CatchUpMax)
}
