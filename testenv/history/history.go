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
	Acknowledged Outcome = iota // The operation took effect between its call and its return.
	Refused                     // The operation never takes effect.
	Unknown                     // The operation may take effect at any time after its call, or never.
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
	// Object is the key, or the common prefix of a pair's keys.
	Object string
	Action Action
	// Reply is set only if the operation was acknowledged. It is empty for a null or an OK.
	Reply []string
}

func (o Operation) String() string {
	if o.Outcome == Unknown {
		return fmt.Sprintf("%v → ?", o.Action)
	}
	return fmt.Sprintf("%v → %v", o.Action, o.Reply)
}
