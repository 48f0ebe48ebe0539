// Package history judges what the clients of a fleet saw. It knows nothing of the fleet, and never asks a server.
//
// [Check] decides whether the operations on each object are linearizable. [Journal] counts lost writes and stale
// reads in linear time, so it gives figures where Check only gives a verdict.
package history

import (
	"fmt"
	"time"
)

// Outcome is what a client knows about an operation when it stops waiting.
type Outcome int

// The outcomes.
const (
	Acknowledged Outcome = iota // it took effect between its call and its return
	Refused                     // it never takes effect
	Unknown                     // it may take effect at any time after its call, or never
)

// Span is the client's side of an operation. Times count from the start of the run, on one monotonic clock.
type Span struct {
	Client       int
	Call, Return time.Duration
	Outcome      Outcome
}

// Operation is one request to one object.
type Operation struct {
	Span
	Object string // the key, or the common prefix of a pair's keys
	Action Action
	Reply  []string // if acknowledged; empty for a null or an OK
}

func (o Operation) String() string {
	if o.Outcome == Unknown {
		return fmt.Sprintf("%v → ?", o.Action)
	}
	return fmt.Sprintf("%v → %v", o.Action, o.Reply)
}
