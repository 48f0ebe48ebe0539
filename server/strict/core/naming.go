package core

import (
	"time"

	"valkey/frontend/syncset"
)

// Linger is how long after a sentinel's answer a client may still connect to the address in it. It is the default dial
// timeout of common client libraries.
const Linger = 5 * syncset.Lease

// Naming tracks whether sentinels may be naming this replica as the primary to clients. Most client libraries never
// check the role, so to the server their clients look like ones that want a replica. A replica therefore refuses reads
// from both kinds while it may be named, and from neither afterwards.
type Naming struct {
	until time.Duration
	// presumed is true if until is only a precaution after startup, since no sentinel has reported yet.
	presumed bool
}

// Start records that the process has started as a replica. The previous process at this address may have been the
// primary.
func (n *Naming) Start(now time.Duration) { n.until, n.presumed = now+Linger, true }

// Loading extends the startup precaution while the server loads its data, since no sentinel can reach it with an order
// yet.
func (n *Naming) Loading(now time.Duration) {
	if n.presumed && n.Current(now) {
		n.Start(now)
	}
}

// Named notes that a sentinel names this server as the primary, or that it has been one until now.
func (n *Naming) Named(now time.Duration) { n.until, n.presumed = now+Linger, false }

// Unnamed records that a sentinel knows of no sentinel that names this server as the primary. Another may know better,
// so this ends only the startup precaution.
func (n *Naming) Unnamed() {
	if n.presumed {
		*n = Naming{}
	}
}

// Current reports whether a client that connects now may have come for the primary.
func (n *Naming) Current(now time.Duration) bool { return now < n.until }
