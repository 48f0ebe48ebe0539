package history

import (
	"errors"
	"slices"
	"strings"
)

// ErrNotSent marks the failure of a request that no server can have executed.
var ErrNotSent = errors.New("not sent")

// refusals are the error codes which promise that nothing was executed. The checks verify that promise.
var refusals = []string{
	"READONLY", "NOSYNCREPLICAS", "NOREPLICAS", "LOADING", "OOM", "MASTERDOWN", "EXECABORT",
	"MOVED", "CLUSTERDOWN", "SLOTDOWN",
}

// IsRefusal reports whether an error reply promises that nothing was executed.
func IsRefusal(reply string) bool {
	code, _, _ := strings.Cut(reply, " ")
	return slices.Contains(refusals, code)
}

// OutcomeOf returns what a client knows from a request's error. A reply with words before its code promises nothing.
func OutcomeOf(err error) Outcome {
	switch {
	case err == nil:
		return Acknowledged
	case errors.Is(err, ErrNotSent) || IsRefusal(err.Error()):
		return Refused
	}
	return Unknown
}
