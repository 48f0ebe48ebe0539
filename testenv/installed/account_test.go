//go:build dist

package installed

import (
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

// outcome is what applications have noticed in some period.
type outcome struct {
	calls, errors, lost, doubled int
	// pause is the longest time from the start of a call to its reply, or to the arrival of its item at a consumer.
	pause time.Duration
}

func (o *outcome) add(other outcome) {
	o.calls += other.calls
	o.errors += other.errors
	o.lost += other.lost
	o.doubled += other.doubled
	o.pause = max(o.pause, other.pause)
}

const outcomeHeading = "  calls  errors  lost  doubled  longest pause"

func (o outcome) String() string {
	return fmt.Sprintf("%7d %7d %5d %8d %11d ms", o.calls, o.errors, o.lost, o.doubled, o.pause.Milliseconds())
}

// account checks one application by its own reports, and so relies on no statistics of the fleet. The application
// makes one call at a time, which either increments a counter or queues the call's number.
type account struct {
	name string

	mu      sync.Mutex
	outcome outcome
	// lastError is the message of the latest error in outcome.
	lastError string
	// starts has the time at which each call began. Calls are numbered from 1.
	starts []time.Time
	// served is the start of the latest call that has had its full effect.
	served time.Time
	// counter is the last value of the counter, and counterCall the call that got it.
	counter, counterCall int
	// queued has the items that were acknowledged and have yet to arrive.
	queued, received map[int]bool
}

func newAccount(name string) *account {
	return &account{name: name, queued: map[int]bool{}, received: map[int]bool{}}
}

// note takes a report: "began CALL", "counted VALUE", "sent CALL", "received CALL" or "failed MESSAGE".
func (a *account) note(report string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	event, detail, _ := strings.Cut(report, " ")
	number, err := strconv.Atoi(detail)
	switch {
	case event == "failed" || err != nil:
		a.outcome.errors++
		a.lastError = detail
	case event == "began":
		a.starts = append(a.starts, time.Now())
		a.outcome.calls++
	case event == "counted":
		a.noteCounter(number)
	case event == "sent":
		a.notePause(number)
		if !a.received[number] {
			a.queued[number] = true
		}
	case event == "received":
		a.noteArrival(number)
	}
}

// noteCounter allows for the calls that have failed since the last value, each of which may have run once.
func (a *account) noteCounter(value int) {
	call := len(a.starts)
	least, most := a.counter+1, a.counter+call-a.counterCall
	a.outcome.lost += max(least-value, 0)
	a.outcome.doubled += max(value-most, 0)
	a.counter, a.counterCall = value, call
	a.served = a.starts[call-1]
	a.notePause(call)
}

func (a *account) noteArrival(call int) {
	if a.received[call] {
		a.outcome.doubled++
		return
	}
	a.received[call] = true
	delete(a.queued, call)
	a.served = a.starts[call-1]
	a.notePause(call)
}

func (a *account) notePause(call int) {
	a.outcome.pause = max(a.outcome.pause, time.Since(a.starts[call-1]))
}

func (a *account) isServedSince(moment time.Time) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.served.After(moment)
}

// missing returns the acknowledged items from before a moment that have not arrived.
func (a *account) missing(before time.Time) (calls []int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for call := range a.queued {
		if a.starts[call-1].Before(before) {
			calls = append(calls, call)
		}
	}
	return calls
}

// endPeriod counts the items that are missing from before end as lost, and begins a new outcome.
func (a *account) endPeriod(end time.Time) (o outcome, lastError string) {
	lost := a.missing(end)
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, call := range lost {
		delete(a.queued, call)
		a.outcome.lost++
	}
	o, lastError = a.outcome, a.lastError
	a.outcome, a.lastError = outcome{}, ""
	return o, lastError
}

func TestAccountFindsLossesAndDoubles(t *testing.T) {
	for reports, want := range map[string]outcome{
		"began 1,counted 1,began 2,counted 2":      {calls: 2},
		"began 1,counted 1,began 2,counted 1":      {calls: 2, lost: 1},
		"began 1,counted 1,began 2,counted 3":      {calls: 2, doubled: 1},
		"began 1,failed EOF,began 2,counted 2":     {calls: 2, errors: 1},
		"began 1,received 1,sent 1":                {calls: 1},
		"began 1,sent 1,began 2,sent 2,received 2": {calls: 2, lost: 1},
		"began 1,sent 1,received 1,received 1":     {calls: 1, doubled: 1},
	} {
		a := newAccount("")
		for report := range strings.SplitSeq(reports, ",") {
			a.note(report)
		}
		got, _ := a.endPeriod(time.Now().Add(time.Hour))
		got.pause = 0
		if got != want {
			t.Errorf("%s:\n%s\n%v, want\n%v", reports, outcomeHeading, got, want)
		}
	}
}
