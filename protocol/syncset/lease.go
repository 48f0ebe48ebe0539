package syncset

import (
	"strconv"
	"time"
)

const (
	// Lease is how long a replica's acknowledgement lets its primary keep serving, and keeps the replica from leading,
	// unless the acknowledgement states less. All servers of a fleet must agree on it. It is also the time scale for
	// judgments that safety does not depend on, such as when a member counts as silent.
	Lease = time.Second
	// LeaseMin is the shortest lease that a primary asks for. It bounds how often heartbeats are sent.
	LeaseMin = Lease / 10
)

// FormatLease is the length of a lease in whole milliseconds, rounded down.
func FormatLease(length time.Duration) string { return strconv.FormatInt(length.Milliseconds(), 10) }

// LeaseOf converts a lease's length from milliseconds to a Duration. ok is false unless the length is above 0 and at
// most [Lease].
func LeaseOf(ms int64) (length time.Duration, ok bool) {
	if ms <= 0 || ms > Lease.Milliseconds() {
		return 0, false
	}
	return time.Duration(ms) * time.Millisecond, true
}

// ParseLease reads what [FormatLease] writes.
func ParseLease(text string) (time.Duration, error) {
	ms, _ := strconv.ParseInt(text, 10, 64) // After an error, ms is out of range for LeaseOf.
	length, ok := LeaseOf(ms)
	if !ok || FormatLease(length) != text {
		return 0, errLease
	}
	return length, nil
}
