package core

import "time"

// Timeouts are the limits that depend on the front port's options and on the sentinels' settings.
type Timeouts struct {
	// Wait is how long a client may wait for a primary.
	Wait time.Duration
	// CoveredWait replaces Wait for a session that can survive a crash.
	CoveredWait time.Duration
	// Retry is the longest pause between two attempts to reach the primary for a waiting client.
	Retry time.Duration
}
