//go:build e2e

package ha_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
)

const (
	// pacePerConnection, multiplied by the number of connections, gives each test client's pause between steps. The total
	// load therefore does not depend on the number of clients.
	pacePerConnection = 750 * time.Microsecond
	// eagerPace is the pause between steps for the first test client of each request pattern (habit).
	eagerPace = 25 * time.Millisecond
	// dawdleTime is how long a slow reader leaves a reply unread.
	dawdleTime = 30 * time.Millisecond
	// findingsShown is how many violations a test prints for each request pattern and kind of violation. Those found after
	// a double fault are limited per fault instead.
	findingsShown = 2
)

// jury is the set of all witnesses (checking clients) of one fleet. It judges only by their replies and the final data.
type jury struct {
	t         *testing.T
	ctx       context.Context
	front     *ha.Node
	seats     []*seat
	running   sync.WaitGroup
	dismissed chan struct{}
	// hurry points to a channel that is closed while the test clients must not pause between steps.
	hurry atomic.Pointer[chan struct{}]

	mu sync.Mutex
	// fault names the latest fault.
	fault string
	// firstOver is when the first of two faults ended, so steps that began earlier met both. It is zero unless the second
	// fault has struck.
	firstOver time.Time
	// longest is the longest time that a step of timedHabit has taken since the latest fault.
	longest time.Duration
	counts  map[verdict]int
	shown   map[string]int
	retired []*witness
}

// seat is a slot for one test client (witness). When a client ends because it has found a violation, a new one with new
// keys takes its seat.
type seat struct {
	habit *habit
	// round counts the earlier seats of the same habit. The first one is eager: its client runs at eagerPace.
	round int
	steps atomic.Int64
}

// convene starts checking clients (witnesses) for every request pattern (habit), with about the given number of
// connections in total.
func convene(t *testing.T, front *ha.Node, habits []*habit, connections int) *jury {
	j := &jury{
		t: t, ctx: context.WithoutCancel(t.Context()), front: front, dismissed: make(chan struct{}),
		fault: "no fault", counts: map[verdict]int{}, shown: map[string]int{},
	}
	j.calmDown()
	pace := eagerPace
	for round, open := 0, 0; open < connections; round++ {
		for _, h := range habits {
			if h.rare && round >= 2 {
				continue
			}
			s := &seat{habit: h, round: round}
			j.seats = append(j.seats, s)
			name, own := fmt.Sprint(h.name, "-", round), pace
			j.running.Go(func() { j.fill(s, name, own) })
			open++
			if h.paired {
				open++
			}
		}
		pace = max(eagerPace, time.Duration(connections)*pacePerConnection)
	}
	return j
}

func (j *jury) inSession() bool {
	select {
	case <-j.dismissed:
		return false
	default:
		return true
	}
}

// fill keeps a test client (a witness) running in s until the test stops its clients. A client that ends is replaced by
// a new one.
func (j *jury) fill(s *seat, name string, pace time.Duration) {
	for generation := 1; j.inSession(); generation++ {
		w := &witness{jury: j, seat: s, key: fmt.Sprint(name, ".", generation), pace: pace}
		w.testify()
		j.retire(w)
		w.dawdle()
	}
}

// testify repeats the client's request pattern until the client finds a violation, or the test stops all clients.
func (w *witness) testify() {
	w.stepBegan = time.Now()
	w.first = w.connect()
	if w.habit.paired {
		w.second = w.connect()
	}
	if w.habit.begin != nil {
		w.habit.begin(w)
	}
	for n := 1; w.sound() && w.inSession(); n++ {
		w.stepBegan = time.Now()
		w.habit.step(w, n)
		if w.habit == timedHabit {
			w.notePause(time.Since(w.stepBegan))
		}
		if !w.sound() {
			break
		}
		w.answered = w.sent
		w.steps.Add(1)
		w.rest()
	}
	w.first.close()
	w.second.close()
}

// rest pauses between two steps of a test client, unless a fault is about to strike.
func (w *witness) rest() {
	select {
	case <-*w.hurry.Load():
	case <-w.dismissed:
	case <-time.After(w.pace/2 + rand.N(w.pace)):
	}
}

// dawdle pauses even when a fault is about to strike.
func (w *witness) dawdle() { <-time.After(dawdleTime) }

// hurryUp ends the test clients' pauses, so that a fault catches many requests in flight.
func (j *jury) hurryUp() { close(*j.hurry.Load()) }

func (j *jury) calmDown() { j.hurry.Store(new(make(chan struct{}))) }

func (j *jury) notePause(took time.Duration) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.longest = max(j.longest, took)
}

// announce sets the name of the fault that later findings are blamed on. It returns the longest pause that the timed
// clients have seen since the previous fault.
func (j *jury) announce(fault string) (pause time.Duration) {
	j.mu.Lock()
	defer j.mu.Unlock()
	pause, j.longest = j.longest, 0
	j.fault, j.firstOver = fault, time.Time{}
	return pause
}

// announceSecond records that a second fault follows the first, which ended at firstOver.
func (j *jury) announceSecond(firstOver time.Time) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.firstOver = firstOver
}

// retire keeps a finished test client for the final check of the data, and records the violation that it found, if any.
func (j *jury) retire(w *witness) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.retired = append(j.retired, w)
	if found := w.finding.Load(); found != nil {
		if found.verdict == closedEarly && w.stepBegan.Before(j.firstOver) {
			found.verdict = closedAfterTwo
		}
		j.record(w.habit, found)
	}
}

func (j *jury) record(h *habit, found *finding) {
	j.counts[found.verdict]++
	subject := h.name + string(found.verdict)
	if found.verdict == closedAfterTwo {
		subject = j.fault
	}
	j.shown[subject]++
	if j.shown[subject] > findingsShown {
		return
	}
	text := fmt.Sprintf("%s, %s: %s: %s", time.Now().Format("15:04:05.000"), j.fault, found.verdict, found.text)
	switch found.verdict {
	case lostWrite, doubledWrite, wrongReply:
		testenv.Lost(j.t, "%s", text)
	case errorReply, closedEarly, unanswered:
		j.t.Error(text)
	case closedSubscriber, closedAfterTwo:
		j.t.Log(text)
	}
}

// awaitSteps waits until the first client of each request pattern (the eager one) has completed another step. Any other
// client that hangs is caught by its reply timeout before the test ends.
func (j *jury) awaitSteps() {
	j.await(1, func(s *seat) bool { return s.round == 0 && !s.habit.dormant })
}

// awaitAll waits until every client has completed a step that began after the call.
func (j *jury) awaitAll() { j.await(2, func(*seat) bool { return true }) }

func (j *jury) await(steps int64, isAwaited func(*seat) bool) {
	j.t.Helper()
	before := map[*seat]int64{}
	for _, s := range j.seats {
		before[s] = s.steps.Load()
	}
	// Wait longer than a test client's reply timeout, so that the client's own report, which names what hangs, comes
	// first.
	err := testenv.Poll(j.ctx, 2*testenv.Patience, func() error {
		for _, s := range j.seats {
			if isAwaited(s) && s.steps.Load() < before[s]+steps {
				return fmt.Errorf("a witness of the habit %s makes no progress", s.habit.name)
			}
		}
		return nil
	})
	if err != nil {
		j.t.Fatal(err)
	}
}

// dismiss tells every test client to stop after its current step, and waits for all of them.
func (j *jury) dismiss() {
	if j.inSession() {
		close(j.dismissed)
	}
	j.running.Wait()
}

// audit compares each test client's counter on the primary with the replies that the client got. All clients must have
// been stopped.
func (j *jury) audit(primary *ha.Node) {
	j.t.Helper()
	j.announce("the final data")
	for some := range slices.Chunk(j.retired, 500) {
		request := []any{"MGET"}
		for _, w := range some {
			request = append(request, w.key)
		}
		counts, err := ha.Ask(primary, testenv.Patience, request...)
		if err != nil {
			j.t.Fatal(err)
		}
		for i, w := range some {
			w.finding.Store(nil)
			w.judgeCount("the counter", part(counts, i), w.answered, w.sent)
			if !w.sound() {
				j.record(w.habit, w.finding.Load())
			}
		}
	}
}

// summary returns a text that counts the clients' steps, and their findings of each kind.
func (j *jury) summary() string {
	var steps int64
	for _, s := range j.seats {
		steps += s.steps.Load()
	}
	parts := []string{fmt.Sprint("steps ", steps)}
	for _, v := range verdicts {
		parts = append(parts, fmt.Sprint(v, " ", j.counts[v]))
	}
	return strings.Join(parts, ", ")
}
