package core

import "time"

// RelayedClient is a client without a kept session, whose bytes a front port only copies. Its methods may cost system
// calls.
type RelayedClient interface {
	// HasLeft also returns for how long the client had waited in vain by then.
	HasLeft() (waited time.Duration, hasLeft bool)
	WaitsOutOutages() bool
}

// RelayedFlow is the state of such a client's connection to the primary.
type RelayedFlow struct {
	// Silence is for how long the connection has got no acknowledgement.
	Silence time.Duration
	// Outage is for how long the primary has been out of reach. It is 0 without silence, and once a new connection has
	// succeeded.
	Outage time.Duration
	// HasPath says that a new connection has succeeded in that silence, and none has failed since.
	HasPath bool
	// Unserved is for how long the primary has taken connections without serving them.
	Unserved time.Duration
}

// EndsRelay reports whether to close the client, and to discard what its connection has not delivered. Nothing tells an
// idle client from a subscriber.
func (t *Timeouts) EndsRelay(f RelayedFlow, c RelayedClient) bool {
	if lost := f.Silence; lost > 0 {
		if f.HasPath { // Congestion can silence one connection for long.
			lost = 0
		}
		if waited, hasLeft := c.HasLeft(); hasLeft {
			return waited >= t.GiveUp || lost >= t.Linger
		}
	}
	return (f.Outage >= t.Wait || f.Unserved >= max(t.Wait, t.BusyFailover)) && !c.WaitsOutOutages()
}
