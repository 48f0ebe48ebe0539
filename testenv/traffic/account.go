package traffic

import (
	"strconv"
	"strings"
	"sync"
	"time"
)

// Account checks one client by its own reports, and so relies on no statistics of the fleet. The client makes one call
// at a time, which increments a counter, writes the call's number, or sends it to a consumer. Any goroutine may use it.
type Account struct {
	mu      sync.Mutex
	outcome Outcome
	// starts has the time at which each call began. Calls are numbered from 1.
	starts []time.Time
	// served is the latest call that has had its full effect, or 0.
	served int
	// counter is the value that the call served got.
	counter int
	// due has the numbers that were acknowledged and have yet to arrive.
	due, received map[int]bool
	// abandoned has the writes that got no reply, of those before the call served.
	abandoned map[int]bool
}

// NewAccount returns the account of a client whose counter, if it has one, is 0.
func NewAccount(client string) *Account {
	return &Account{
		outcome: Outcome{Client: client}, due: map[int]bool{}, received: map[int]bool{}, abandoned: map[int]bool{},
	}
}

// Begin records the start of a call, and returns its number. A call that is sent again is still one call.
func (a *Account) Begin() (call int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.starts = append(a.starts, time.Now())
	a.outcome.Calls++
	return len(a.starts)
}

// Counted records the reply to the current call, an increment. Each call that was given up since the last reply may
// have run once.
func (a *Account) Counted(value int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.outcome.Lost += max(a.counter+1-value, 0)
	a.outcome.Doubled += max(value-a.counterMax(), 0)
	a.counter = value
	a.serve(len(a.starts))
}

// counterMax is the counter's value if each call without a reply has run once.
func (a *Account) counterMax() int { return a.counter + len(a.starts) - a.served }

// audit returns what is wrong with the value that the servers have for the counter in the end.
func (a *Account) audit(value int) Outcome {
	a.mu.Lock()
	defer a.mu.Unlock()
	return Outcome{Lost: max(a.counter-value, 0), Doubled: max(value-a.counterMax(), 0)}
}

// Replaced records the reply to the current call, which has written its number over the value old, or over none if
// that is 0. That may be the last acknowledged number, or one that was given up since.
func (a *Account) Replaced(old int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	call := len(a.starts)
	switch {
	case a.abandoned[old]:
		a.outcome.Late++
	case old < a.served:
		a.outcome.Lost++
	case old >= call:
		a.outcome.Doubled++
	}
	for unanswered := a.served + 1; unanswered < call; unanswered++ {
		a.abandoned[unanswered] = true
	}
	a.serve(call)
}

// Sent records that a call's number was acknowledged to the producer.
func (a *Account) Sent(call int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.notePause(call)
	if !a.received[call] {
		a.due[call] = true
	}
}

// Received records that a call's number has reached a consumer. A number that was never sent counts as a double.
func (a *Account) Received(call int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.received[call] || call < 1 || call > len(a.starts) {
		a.outcome.Doubled++
		return
	}
	a.received[call] = true
	delete(a.due, call)
	a.serve(call)
}

// Missed records that a read has not found what was acknowledged before.
func (a *Account) Missed() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.outcome.Lost++
}

// Failed records an error that the library has returned.
func (a *Account) Failed(message string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.outcome.Errors = append(a.outcome.Errors, message)
}

// Note takes a report from another program: "began CALL", "counted VALUE", "sent CALL", "received CALL" or "failed
// MESSAGE". Anything else counts as an error.
func (a *Account) Note(report string) {
	event, detail, _ := strings.Cut(report, " ")
	number, err := strconv.Atoi(detail)
	switch {
	case err == nil && event == "began":
		a.Begin()
	case err == nil && event == "counted":
		a.Counted(number)
	case err == nil && event == "sent":
		a.Sent(number)
	case err == nil && event == "received":
		a.Received(number)
	default:
		a.Failed(strings.TrimPrefix(report, "failed "))
	}
}

// serve measures from the first call that was not served, so that quick errors do not hide an outage.
func (a *Account) serve(call int) {
	a.notePause(min(call, a.served+1))
	a.served = max(a.served, call)
	a.outcome.Received++
}

func (a *Account) notePause(call int) {
	a.outcome.Pause = max(a.outcome.Pause, time.Since(a.starts[call-1]))
}

// Outcome returns the current period's outcome so far, in which no number is lost yet.
func (a *Account) Outcome() Outcome {
	a.mu.Lock()
	defer a.mu.Unlock()
	return Sum(a.outcome)
}

func (a *Account) isServedSince(moment time.Time) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.served > 0 && a.starts[a.served-1].After(moment)
}

// awaits reports whether an acknowledged number from before a moment has yet to arrive.
func (a *Account) awaits(before time.Time) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	for call := range a.due {
		if a.starts[call-1].Before(before) {
			return true
		}
	}
	return false
}

// endPeriod counts the numbers that are missing from before end as lost, and begins a new outcome.
func (a *Account) endPeriod(end time.Time) Outcome {
	a.mu.Lock()
	defer a.mu.Unlock()
	for call := range a.due {
		// Only a later arrival proves a loss. Without one the consumer is stuck, which is an outage.
		if a.starts[call-1].Before(end) && call < a.served {
			delete(a.due, call)
			a.outcome.Lost++
		}
	}
	if a.served < len(a.starts) {
		a.notePause(a.served + 1)
	}
	ended := a.outcome
	a.outcome = Outcome{Client: ended.Client}
	return ended
}
