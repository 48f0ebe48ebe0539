package paths

import (
	"time"

	"valkey/frontport/core"
)

// Conditions are what a new client needs apart from the way to the primary.
type Conditions struct {
	IsStopping bool
	// IsFull says that the front port has its most clients.
	IsFull bool
	// IsForAccepting also makes an obstacle of what leaves some clients served, such as maxclients. It is not set for
	// /ready, since a load balancer may cut all clients of a front port that is not ready.
	IsForAccepting bool
	// HasExpired says so of the certificate that it shows to clients.
	HasExpired bool
	// NoPrimary says why no sentinel has named a primary.
	NoPrimary string
	// HasLink says that each thread has a working link for new sessions, which then need no new connection. A failed
	// dial shows that some do all the same.
	HasLink bool
}

// Obstacle says why a new client cannot be served. The reason is "" if it can. It has only fixed words, whereas the
// detail may have addresses.
func (t *Table) Obstacle(c Conditions, timeouts *core.Timeouts, now time.Duration) (reason, detail string) {
	switch {
	case c.IsStopping:
		return "the front port is shutting down", ""
	case t.scene.Primary == "":
		return "no sentinel has named a primary", c.NoPrimary
	case c.HasExpired:
		return "the front port's certificate has expired", ""
	case c.IsFull && c.IsForAccepting:
		return "the front port has reached its --maxclients", ""
	}
	// New clients wait for a failover, so a failure that one may end counts only after that time.
	last, since := t.Failure()
	if last.Result == Silent && !c.IsForAccepting {
		since = t.UnservedSince()
	}
	outlasts := func(failover time.Duration) bool { return now-since >= min(failover, timeouts.Wait) }
	switch {
	case last.IsFull && !c.IsForAccepting:
	case last.Result == Refusing:
		reason = "the primary refuses new clients"
	case last.Result == Unavailable && outlasts(timeouts.BusyFailover):
		reason = "the server that is named as the primary does not serve"
	case c.HasLink && !last.IsRejected && !t.paths[t.scene.Primary].hasFailedClient:
	case last.Result == Distrusted:
		reason = "the TLS handshake with the primary fails on a certificate"
	case last.Result == Silent && now-since >= timeouts.BusyFailover: // Until then it may only be busy.
		reason = "the primary is silent"
	case last.Result == Unreachable && outlasts(timeouts.Failover):
		reason = "the primary cannot be reached"
	}
	if reason == "" {
		return "", ""
	}
	return reason, last.Cause.Error()
}

// Refresh has the primary probed for the next call of Obstacle, unless the last probe is recent or the server could log
// a needless one. It reports whether an outcome is worth waiting for.
func (t *Table) Refresh(now time.Duration) (isPending bool) {
	p := t.paths[t.scene.Primary]
	if p == nil {
		return false
	}
	if t.scene.CanAsk || t.scene.LacksMajority || p.failingSince != 0 {
		t.Doubt(DoubtEvery)
	}
	return p.isProbing || now >= p.dueAt
}
