package core

import "time"

// Machine is the state machine that the log drives. Calls come from one goroutine, in the order of the log.
type Machine interface {
	// Apply executes one entry. It must depend on nothing but the machine's state and the entry, since every member
	// does the same; the result goes to the proposer, if it still waits on this member.
	Apply(e Entry) any
	// Snapshot returns the whole state, from which Restore can rebuild it on another member.
	Snapshot() []byte
	// Restore replaces the state with a snapshot; nil means the initial state. On an error the state must be unchanged.
	Restore(data []byte) error
}

// Fence is the result by which [Machine.Apply] has a snapshot replace the log at once, on disk and for the members that
// lag. That keeps out a version which would skip the entry and go on, since a snapshot that it cannot read halts it.
type Fence struct{}

// Yielder is a Machine whose group may dissolve in favour of another group, when two have formed for the same fleet.
type Yielder interface {
	// Show returns a short summary of this group's state. Another group passes it to its own Yields, to decide which of
	// the two dissolves.
	Show() []byte
	// Yields reports whether a group in this state dissolves in favour of the group whose Show returned shown. first
	// breaks a tie in favour of the other group. Like Apply, it must depend only on the state and its arguments. At most
	// one of any two groups may yield to the other, and the one that stays must never change into one that would yield.
	Yields(shown []byte, first bool) bool
}

// Entry is one agreed decision.
type Entry struct {
	// Index is the entry's position in the log. The indexes that a machine sees increase, with gaps.
	Index uint64
	// At is the proposer's wall-clock time, the only clock that a machine may use.
	At time.Time
	// By is the proposer's myid.
	By string
	// Data must not be modified, or retained after Apply returns.
	Data []byte
}
