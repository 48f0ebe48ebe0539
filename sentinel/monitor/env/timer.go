package env

import (
	"container/heap"
	"time"
)

// Resolution is the shortest time for which a Timer sleeps.
const Resolution = time.Millisecond

// Beat returns the first multiple of period after t. Periodic work is aligned to such beats, so that an idle monitor
// wakes once for all its instances.
func Beat(t, period time.Duration) time.Duration { return (t/period + 1) * period }

// Timer runs a function at the earliest time that was asked for since its last run.
//
// The parts of the monitor have no timer for each deadline. Each run checks everything afresh, and a part that has to
// wait asks for the next run with Due or At. A run that comes early is therefore harmless.
type Timer struct {
	env *Env
	run func()
	at  time.Duration
	// order breaks ties: timers that are due at the same instant run in the order of their creation.
	order uint64
	// index is the timer's position in the heap plus one; 0 means that it is not scheduled.
	index   int
	stopped bool
}

// NewTimer makes a timer that is not scheduled.
func (e *Env) NewTimer(run func()) *Timer { return &Timer{env: e, run: run, order: e.Number()} }

// RunTimers runs the timers that are due, and returns when the next one is due; 0 means never.
func (e *Env) RunTimers() time.Duration {
	for len(e.timers) > 0 {
		if next := e.timers[0].at; next > e.Now {
			return next
		}
		heap.Pop(&e.timers).(*Timer).run()
	}
	return 0
}

// Touch schedules a run of the timer's function in the current Step.
func (t *Timer) Touch() { t.schedule(t.env.Now) }

// At schedules a run at the time when, or keeps an earlier one. A time that has already come is moved to a later Step.
func (t *Timer) At(when time.Duration) { t.schedule(max(when, t.env.Now+Resolution)) }

// Due reports whether the time when has come. If it has not, Due schedules a run for that time.
func (t *Timer) Due(when time.Duration) bool {
	if when > t.env.Now {
		t.At(when)
	}
	return when <= t.env.Now
}

// Stop ends the timer for good.
func (t *Timer) Stop() {
	t.stopped = true
	if t.index != 0 {
		heap.Remove(&t.env.timers, t.index-1)
	}
}

// Stopped reports whether Stop was called.
func (t *Timer) Stopped() bool { return t.stopped }

func (t *Timer) schedule(when time.Duration) {
	if t.index == 0 && !t.stopped {
		t.at = when
		heap.Push(&t.env.timers, t)
	} else if t.index != 0 && when < t.at {
		t.at = when
		heap.Fix(&t.env.timers, t.index-1)
	}
}

// timerHeap is a heap.Interface.
type timerHeap []*Timer

func (h timerHeap) Len() int { return len(h) }

func (h timerHeap) Less(i, j int) bool {
	return h[i].at < h[j].at || h[i].at == h[j].at && h[i].order < h[j].order
}

func (h timerHeap) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].index, h[j].index = i+1, j+1
}

// Push adds a timer.
func (h *timerHeap) Push(t any) {
	*h = append(*h, t.(*Timer))
	t.(*Timer).index = len(*h)
}

// Pop removes the last timer, for container/heap.
func (h *timerHeap) Pop() any {
	last := len(*h) - 1
	t := (*h)[last]
	(*h)[last] = nil
	*h = (*h)[:last]
	t.index = 0
	return t
}
