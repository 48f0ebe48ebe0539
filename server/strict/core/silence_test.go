package core

import (
	"strings"
	"testing"
	"time"

	"valkey/protocol/syncset"
)

const (
	silence = 400 * time.Millisecond
	tick    = 10 * time.Millisecond
)

// watched is a primary with the members b and c, in virtual time. Its stream ends at offset 200.
type watched struct {
	*Server
	data Data
	now  time.Duration
}

func newWatched(t *testing.T) *watched {
	s, d := leader(t)
	w := &watched{s, d, t0}
	w.acknowledge(100, "b", "c")
	return w
}

func (w *watched) acknowledge(offset int64, runs ...string) {
	for _, run := range runs {
		w.Acknowledged(run, offset, short)
		w.Measure(run, offset, w.now)
	}
}

// run lets span pass, in which the given members answer beats.
func (w *watched) run(span time.Duration, answering ...string) {
	for end := w.now + span; w.now < end; {
		w.now += tick
		w.Turn(200, w.now)
		w.Hinted(syncset.Order{Hint: short, Silence: silence}, w.now)
		for _, run := range answering {
			w.Answered(run, w.now, short)
		}
	}
}

// blamed returns the silent members, a slash, and the slow ones.
func (w *watched) blamed() string {
	r := w.Report(w.data, w.now)
	return strings.Join(r.Silent, "") + "/" + strings.Join(r.Slow, "")
}

func TestMemberIsSilentAsSoonAsAPrimary(t *testing.T) {
	w := newWatched(t)
	w.run(silence*3/4, "b")
	want(t, "early", w.blamed(), "/")
	w.run(silence/4, "b")
	want(t, "in time", w.blamed(), "c/")
	w.Answered("c", w.now, lease)
	w.run(2*silence, "b")
	want(t, "while its long lease runs", w.blamed(), "/")
}

func TestMemberTrailsOnlyBehindAnother(t *testing.T) {
	w := newWatched(t)
	w.run(3*silence, "b", "c")
	want(t, "both are busy", w.blamed(), "/")
	w.acknowledge(200, "b")
	w.run(tick, "b", "c")
	w.now += 10 * silence
	w.Turn(200, w.now)
	want(t, "the hint after a long command", w.Silence(w.now), silence)
	w.run(tick, "b", "c")
	want(t, "the primary was busy", w.blamed(), "/")
	w.acknowledge(150, "c")
	w.run(silence*3/4, "b", "c")
	want(t, "one stays behind", w.blamed(), "/c")
	w.acknowledge(150, "c")
	want(t, "its debt, although it repeats itself", w.Debt("c"), Debt{150, silence * 3 / 4})
	want(t, "the other's", w.Debt("b"), Debt{200, 0})
	w.acknowledge(200, "c")
	want(t, "it has caught up", w.blamed(), "/")
}

func TestTurnAllocatesNothing(t *testing.T) {
	w := newWatched(t)
	want(t, "allocations", testing.AllocsPerRun(10, func() { w.Turn(200, t0) }), 0)
}

func TestStreamIsDeadOnlyIfEachEndWaitsForTheOther(t *testing.T) {
	idle := Intake{Applied: 100, Acked: 100, Waits: true}
	for name, c := range map[string]struct {
		in Intake
		// arriving is how many bytes come between two beats, and waited how long the primary runs meanwhile.
		arriving int64
		waited   time.Duration
		dead     bool
	}{
		"nothing arrives":               {idle, 0, tick, true},
		"acknowledgements are lost":     {Intake{Applied: 150, Acked: 150}, 1, tick, true},
		"a large write trickles in":     {idle, 1, tick, false},
		"the primary is busy":           {idle, 0, 0, false},
		"the replica is busy":           {Intake{Applied: 100, Acked: 100}, 0, tick, false},
		"the replica waits for its AOF": {Intake{Applied: 150, Acked: 100, Waits: true}, 0, tick, false},
	} {
		var w StreamWatch
		debt := Debt{Acked: 100, For: time.Minute}
		for range silence / tick {
			want(t, name+", early", w.IsDead(debt, c.in, silence), false)
			debt.For += c.waited
			c.in.Arrived += c.arriving
		}
		want(t, name, w.IsDead(debt, c.in, silence), c.dead)
	}
}
