package core

import (
	"time"

	"valkey/frontend/syncset"
)

// Linger is how long after a sentinel's answer a client may still connect to the address in it. It is the default dial
// timeout of common client libraries.
const Linger = 5 * syncset.Lease

// Naming knows whether clients that ask the sentinels for the primary may be sent to this replica. Most client
// libraries never check the role, and to the server they look like clients that want a replica. So a replica refuses
// both while it may be named, and neither afterwards.
type Naming struct {
	until    time.Duration
	presumed bool // for want of any sentinel's word
}

// Start notes that the process has begun as a replica. Its predecessor at the address may have been the primary.
func (n *Naming) Start(now time.Duration) { n.until, n.presumed = now+Linger, true }

// Loading notes that the server takes no orders yet, so the silence of the sentinels says nothing.
func (n *Naming) Loading(now time.Duration) {
	if n.presumed && n.Current(now) {
		n.Start(now)
	}
}

// Named notes that a sentinel names this server as the primary, or that it has been one until now.
func (n *Naming) Named(now time.Duration) { n.until, n.presumed = now+Linger, false }

// Unnamed notes that a sentinel knows of none that does. Another may know better, so that only ends a presumption.
func (n *Naming) Unnamed() {
	if n.presumed {
		*n = Naming{}
	}
}

// Current reports whether a client that connects now may have come for the primary.
func (n *Naming) Current(now time.Duration) bool { return now < n.until }
