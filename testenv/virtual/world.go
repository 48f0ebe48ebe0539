package virtual

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"time"
)

// World is virtual time: a heap of events, and the only source of randomness.
type World struct {
	Now    time.Duration
	Rand   *rand.Rand
	events eventHeap
	order  uint64
	// log holds the most recent Logf lines, for failure messages.
	log []string
}

// logLines is how many log lines a failure shows.
const logLines = 400

// NewWorld returns a world whose randomness comes from seed.
func NewWorld(seed uint64) *World {
	return &World{Now: time.Second, Rand: rand.New(rand.NewPCG(seed, 0x5eed))}
}

// After schedules f to run after d. Events that are due at the same time run in the order in which they were scheduled.
func (w *World) After(d time.Duration, f func()) {
	w.order++
	w.events.push(event{at: w.Now + max(0, d), order: w.order, run: f})
}

// Step runs the next event and reports true. If no event is due by the time limit, it advances Now to limit and reports
// false.
func (w *World) Step(limit time.Duration) bool {
	if len(w.events) == 0 || w.events[0].at > limit {
		w.Now = max(w.Now, limit)
		return false
	}
	e := w.events.pop()
	w.Now = e.at
	e.run()
	return true
}

// Between returns a random duration from a to b, inclusive.
func (w *World) Between(a, b time.Duration) time.Duration {
	return a + time.Duration(w.Rand.Int64N(int64(b-a)+1))
}

// Chance returns true with a probability of 1/n.
func (w *World) Chance(n int) bool { return w.Rand.IntN(n) == 0 }

// Logf adds a line to the log, stamped with the virtual time.
func (w *World) Logf(format string, args ...any) {
	if len(w.log) >= 2*logLines {
		w.log = append(w.log[:0], w.log[logLines:]...)
	}
	w.log = append(w.log, fmt.Sprintf("%9.3f ", w.Now.Seconds())+fmt.Sprintf(format, args...))
}

// Story returns the last logLines lines of the log.
func (w *World) Story() string {
	return strings.Join(w.log[max(0, len(w.log)-logLines):], "\n")
}

type event struct {
	at    time.Duration
	order uint64
	run   func()
}

func (e *event) before(o *event) bool { return e.at < o.at || e.at == o.at && e.order < o.order }

// eventHeap is a binary heap with the next event first. container/heap would allocate twice for each event.
type eventHeap []event

func (h *eventHeap) push(e event) {
	*h = append(*h, e)
	list, i := *h, len(*h)-1
	for ; i > 0 && e.before(&list[(i-1)/2]); i = (i - 1) / 2 {
		list[i] = list[(i-1)/2]
	}
	list[i] = e
}

func (h *eventHeap) pop() event {
	list, n := *h, len(*h)-1
	first := list[0]
	last := list[n]
	i := 0
	for child := 1; child < n; child = 2*i + 1 {
		if child+1 < n && list[child+1].before(&list[child]) {
			child++
		}
		if !list[child].before(&last) {
			break
		}
		list[i], i = list[child], child
	}
	list[i], list[n] = last, event{}
	*h = list[:n]
	return first
}
