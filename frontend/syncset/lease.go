package syncset

import (
	"strconv"
	"time"
)

const (
	// Lease is how long an acknowledgement binds the member that sent it, unless it states less. All servers of a fleet
	// must agree on it. It is also the scale of every judgment that safety does not depend on, such as a member's silence.
	Lease = time.Second
	// LeaseMin is the least that a primary asks for. It bounds how often beats are sent.
	LeaseMin = Lease / 5
)

// FormatLease is the length of a lease in whole milliseconds, rounded down.
func FormatLease(length time.Duration) string { return strconv.FormatInt(length.Milliseconds(), 10) }

// LeaseOf is the lease of a number of milliseconds. ok is false unless that is above 0 and at most [Lease].
func LeaseOf(ms int64) (length time.Duration, ok bool) {
	if ms <= 0 || ms > Lease.Milliseconds() {
		return 0, false
	}
	return time.Duration(ms) * time.Millisecond, true
}

// ParseLease reads what [FormatLease] writes.
func ParseLease(text string) (time.Duration, error) {
	ms, _ := strconv.ParseInt(text, 10, 64) // An error leaves a number that is out of range.
	length, ok := LeaseOf(ms)
	if !ok || FormatLease(length) != text {
		return 0, errLease
	}
	return length, nil
}
