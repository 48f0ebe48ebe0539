package core

import (
	"time"

	"valkey/protocol/syncset"
)

// Linger is how long after a sentinel's answer a client may still connect to the address in it. It is the default dial
// timeout of common client libraries.
const Linger = 5 * syncset.Lease

// Naming tracks whether sentinels may still be telling clients that this replica is the primary. Most client libraries
// never check the role, so the server cannot tell such misled clients from those that want a replica. It therefore
// refuses reads from all of them while it may be named as the primary, and from none afterwards.
type Naming struct {
	until time.Duration
	// presumed is true if until is only a precaution after startup, since no sentinel has reported yet.
	presumed bool
}

// Start records that the process has started as a replica. The previous process at this address may have been the
// primary.
func (n *Naming) Start(now time.Duration) { n.until, n.presumed = now+Linger, true }

// Loading extends the period after [Naming.Start], in which the server presumes that it is named as the primary, while
// it loads its data. No sentinel can tell it otherwise during the load.
func (n *Naming) Loading(now time.Duration) {
	if n.presumed && n.Current(now) {
		n.Start(now)
	}
}

// Named notes that a sentinel names this server as the primary, or that the server was the primary until now.
func (n *Naming) Named(now time.Duration) { n.until, n.presumed = now+Linger, false }

// Unnamed records a sentinel's report that, as far as it knows, no sentinel names this server as the primary. Another
// sentinel may know better, so this only ends the precaution that [Naming.Start] took.
func (n *Naming) Unnamed() {
	if n.presumed {
		*n = Naming{}
	}
}

// Current reports whether a client that connects now may have come for the primary.
func (n *Naming) Current(now time.Duration) bool { return now < n.until }
