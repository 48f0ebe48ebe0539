package history

import (
	"fmt"
	"slices"
	"strconv"
)

// Verb is a kind of request. Each belongs to one kind of object.
type Verb string

// The verbs of registers, counters, lists and pairs of registers.
const (
	Get  Verb = "get"  // Get reads a register or a counter.
	Set  Verb = "set"  // Set writes a register.
	Swap Verb = "swap" // Swap sets a register, and returns its old value.
	Add  Verb = "add"  // Add adds to a counter, and returns the sum.

	Push  Verb = "push"  // Push appends to a list, and returns the new length.
	Pop   Verb = "pop"   // Pop removes and returns the head of a list.
	Range Verb = "range" // Range returns the whole list.

	// GetBoth and the verbs below work on a pair of registers. Each write is a transaction that returns both old values. A
	// register that was never set is "".
	GetBoth  Verb = "get-both"
	SetLeft  Verb = "set-left"
	SetRight Verb = "set-right"
	SetBoth  Verb = "set-both"
)

// Action is a verb with its argument. Reads and Pop ignore Value.
type Action struct {
	Verb  Verb
	Value int64
}

// Writes reports whether the action can change its object.
func (a Action) Writes() bool { return a.Verb != Get && a.Verb != Range && a.Verb != GetBoth }

func (a Action) String() string {
	if !a.Writes() || a.Verb == Pop {
		return string(a.Verb)
	}
	return fmt.Sprintf("%s %d", a.Verb, a.Value)
}

// apply is the specification: what a single server that never fails would do. state holds the object's values, is empty
// if the object does not exist, and is never modified.
func (a Action) apply(state []string) (next, reply []string) {
	value := strconv.FormatInt(a.Value, 10)
	switch a.Verb {
	case Get, Range:
		return state, state
	case Set:
		return []string{value}, nil
	case Swap:
		return []string{value}, state
	case Add:
		var sum int64
		if len(state) > 0 {
			sum, _ = strconv.ParseInt(state[0], 10, 64) // Only the model writes this value, so it parses.
		}
		next = []string{strconv.FormatInt(sum+a.Value, 10)}
		return next, next
	case Push:
		return append(slices.Clip(state), value), []string{strconv.Itoa(len(state) + 1)}
	case Pop:
		head := min(1, len(state))
		return state[head:], state[:head]
	}
	if len(state) == 0 {
		state = []string{"", ""}
	}
	switch a.Verb {
	case GetBoth:
		return state, state
	case SetLeft:
		return []string{value, state[1]}, state
	case SetRight:
		return []string{state[0], value}, state
	case SetBoth:
		return []string{value, value}, state
	}
	panic("BUG: no model of " + a.Verb)
}
