package names

import "time"

const (
	// lateAfter is the age at which a lookup is late, and the last known address is tried.
	lateAfter = 100 * time.Millisecond
	// sharedFor is the age up to which dials share a lookup. An older one has probably lost its query, and would not
	// notice that the name server is back.
	sharedFor = time.Second
	// lookupMax limits a lookup, which waits 5 s for a dead name server in each search domain.
	lookupMax = time.Minute
	// questionMax limits the connection on which a process is asked for its identity.
	questionMax = 5 * time.Second
	// retryAfter is the pause between two tries of the last known address.
	retryAfter = 100 * time.Millisecond
	// nextAddressAfter is the head start of each of a name's addresses over the next, as in package net.
	nextAddressAfter = 300 * time.Millisecond
	// warnEvery is the least time between two calls of Book.Warn.
	warnEvery = time.Minute
	// entriesMax is how many pairs of name and port a Book holds. Beyond that it drops the least recently used.
	entriesMax = 1 << 14
)
