package core

import "time"

// RelayedClient is a client without a kept session, whose bytes a front port only copies. Its methods may cost system
// calls.
type RelayedClient interface {
	HasLeft() bool
	WaitsOutOutages() bool
}

// EndsRelay reports whether to close such a client, and to discard what its connection to the primary has not
// delivered. That connection has got no acknowledgement for silence, and the primary has not served for unavailable.
// Nothing tells an idle client from a subscriber.
func (t *Timeouts) EndsRelay(silence, unavailable time.Duration, c RelayedClient) bool {
	isTrapped := silence >= t.Wait || unavailable >= max(t.Wait, t.BusyFailover)
	return silence >= outageMin && c.HasLeft() || isTrapped && !c.WaitsOutOutages()
}
