package traffic

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"valkey/testenv"
)

// Outcome is what a client has noticed in some period.
type Outcome struct {
	// Client names the client, or in a [Sum] the one with the longest pause.
	Client string
	// Received counts the calls that have had their full effect.
	Calls, Received, Lost, Doubled int
	// Late counts the writes that were given up, and have then replaced a newer value.
	Late int
	// Pause is the longest time from the start of a call until it, or a later call, had its full effect.
	Pause time.Duration
	// Errors has what the library returned, in order.
	Errors []string
}

// Flawless reports whether there was nothing to notice but a pause.
func (o Outcome) Flawless() bool { return o.Flaw() == nil }

// Flaw returns an error unless the outcome is flawless. A loss or a double has the mark that forbids a test's repeat.
func (o Outcome) Flaw() (err error) {
	if o.Lost > 0 || o.Doubled > 0 {
		err = fmt.Errorf("%s: %s has %d lost and %d doubled", testenv.LostData, o.Client, o.Lost, o.Doubled)
	}
	if o.Late > 0 {
		err = errors.Join(err, fmt.Errorf("%s: %s has %d late writes", testenv.LostData, o.Client, o.Late))
	}
	if len(o.Errors) > 0 {
		err = errors.Join(err, fmt.Errorf("%s has %d errors, the first: %s", o.Client, len(o.Errors), o.Errors[0]))
	}
	return err
}

// Sum returns the outcome of several clients or periods together.
func Sum(outcomes ...Outcome) (sum Outcome) {
	for _, o := range outcomes {
		sum.Calls += o.Calls
		sum.Received += o.Received
		sum.Lost += o.Lost
		sum.Doubled += o.Doubled
		sum.Late += o.Late
		sum.Errors = slices.Concat(sum.Errors, o.Errors)
		if o.Pause >= sum.Pause {
			sum.Client, sum.Pause = o.Client, o.Pause
		}
	}
	return sum
}
