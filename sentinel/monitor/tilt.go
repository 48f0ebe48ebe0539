package monitor

import (
	"time"

	"valkey/sentinel/monitor/env"
	"valkey/sentinel/monitor/observe"
)

// tilt begins and ends TILT mode, in which a sentinel that has stood still distrusts what it knows.
//
// A member of a group leaves the mode once its knowledge is fresh: the instances have answered new questions, and the
// group has confirmed that it has missed no decision. Any other sentinel waits for tilt-period, as a stock one does,
// and so does a member that reaches no majority.
type tilt struct {
	world *observe.World
	timer *env.Timer
	// changed is called when the mode begins or ends.
	changed func()

	// since is when the last stall ended, and total counts the stalls.
	since time.Duration
	total int
	// inGroup is set if this sentinel had a group when the last stall ended.
	inGroup bool
	// confirmedAt is when the last successful Confirm was asked for.
	confirmedAt time.Duration
	confirming  bool
	retryAt     time.Duration
}

func newTilt(w *observe.World, changed func()) *tilt {
	t := &tilt{world: w, changed: changed}
	t.timer = w.NewTimer(t.run)
	return t
}

// enter starts or restarts TILT mode after the process has not run for the duration stall.
func (t *tilt) enter(stall time.Duration) {
	w := t.world
	t.total++
	t.since = w.Now
	t.inGroup = w.Standing.Formed
	t.set(true, "+tilt", "#tilt mode entered")
	if t.inGroup {
		w.Resume(stall)
	}
}

// review has the current Step check whether TILT mode is over.
func (t *tilt) review() {
	if t.world.Tilted {
		t.timer.Touch()
	}
}

func (t *tilt) run() {
	w := t.world
	switch {
	case !w.Tilted:
	case t.timer.Due(t.since + w.Timings.TiltPeriod), t.isFresh():
		t.set(false, "-tilt", "#tilt mode exited")
	case t.inGroup && t.confirmedAt < t.since:
		t.confirm()
	}
}

// isFresh reports whether the group and the instances have answered since the stall. A dead instance never does, so
// instances get one PING period.
func (t *tilt) isFresh() bool {
	w := t.world
	return t.confirmedAt >= t.since && (w.HeardSince(t.since) || t.timer.Due(t.since+w.Timings.PingPeriod))
}

func (t *tilt) confirm() {
	w, asked := t.world, t.world.Now
	if t.confirming || !w.Standing.InContact || !t.timer.Due(t.retryAt) {
		return
	}
	t.confirming = true
	w.Confirm(func(err error) {
		t.confirming = false
		if err != nil {
			t.retryAt = w.Now + env.RetryDelay
		} else {
			t.confirmedAt = asked
		}
	})
}

func (t *tilt) set(tilted bool, event, payload string) {
	t.world.Tilted = tilted
	t.world.Do(Emit{Level: Warning, Name: event, Payload: payload})
	t.changed()
}
