package core

import "time"

// Machine is the state machine that the log drives. Calls come from one goroutine, in the order of the log.
type Machine interface {
	// Apply executes one entry. It must depend on nothing but the machine's state and the entry, since every member
	// does the same; the result goes to the proposer, if it still waits on this member.
	Apply(e Entry) any
	// Snapshot gives the whole state, from which Restore builds the same elsewhere.
	Snapshot() []byte
	// Restore replaces the state. With an error nothing has changed; nil is the state of a machine that is new.
	Restore(data []byte) error
}

// Yielder is a Machine whose group may give way to another.
type Yielder interface {
	// Show gives this group's claims for other groups to see, in few bytes.
	Show() []byte
	// Yields reports whether a group in this state gives way to one with those claims; first says that the other one stays
	// if they are equal. Like Apply, it depends only on the state and its arguments. At most one of any two groups may
	// yield to the other, and the one that stays must never change into one that would yield.
	Yields(shown []byte, first bool) bool
}

// Entry is one agreed decision.
type Entry struct {
	Index uint64    // position in the log; it grows, with gaps
	At    time.Time // the proposer's wall clock: the only clock that a machine may look at
	By    string    // the proposer's myid
	Data  []byte    // not to be changed, nor kept beyond the call
}
