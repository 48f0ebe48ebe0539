package scripts

import "time"

// RunningMax is how many scripts of one kind run at a time. Valkey runs 16 of both kinds together.
const RunningMax = 16

const (
	// queueMax is how many scripts of one kind are kept. A failover makes about ten, and hundreds of primaries can
	// fail over within a second. Valkey keeps 256 of both kinds together.
	queueMax = 4096
	triesMax = 10
	// forkDelay is how long to wait when the system cannot start a process.
	forkDelay = 100 * time.Millisecond
)
