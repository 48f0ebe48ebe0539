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
	// FailsClients says that it also keeps them out, which it does not if they do not verify it.
	HasExpired, FailsClients bool
	// NoPrimary says why no sentinel has named a primary.
	NoPrimary string
	// HasLink says that each thread has a working link for new sessions, which then need no new connection. A failed
	// dial shows that some do all the same.
	HasLink bool
	// HasSilentLink says that the primary does not answer on a link, or would not on a new one.
	HasSilentLink bool
	KeepsSessions bool
	// IsUnixOnly says that there is no TCP port, so that all clients depend on the front port's own certificates.
	IsUnixOnly bool
}

// HasPrimary reports whether the scene names a primary.
func (t *Table) HasPrimary() bool { return t.scene.Primary != "" }

// Obstacle says why a new client cannot be served. The reason is "" if it can. It has only fixed words, whereas the
// detail may have addresses.
func (t *Table) Obstacle(c Conditions, timeouts *core.Timeouts, now time.Duration) (reason, detail string) {
	last, _ := t.Failure()
	mayServeSome := !c.IsForAccepting && !c.IsUnixOnly // Clients with TLS of their own may do without a certificate.
	if last.AdmitsAnonymous && mayServeSome && (c.HasLink || !t.paths[t.scene.Primary].hasFailedClient) {
		last = Outcome{Result: Serving}
	}
	switch {
	case c.IsStopping:
		return "the front port is shutting down", ""
	case !t.HasPrimary():
		return "no sentinel has named a primary", c.NoPrimary
	case c.HasExpired && (c.FailsClients || last.IsRejected || c.IsForAccepting):
		return "the front port's certificate has expired or is not yet valid", ""
	case c.IsFull && c.IsForAccepting:
		return "the front port has reached its --maxclients", ""
	}
	switch {
	case last.IsFull && !c.IsForAccepting:
	case last.Result == Refusing:
		reason = "the primary refuses new clients"
	case t.mayYetServe(c, timeouts, now):
	case last.Result == Unavailable:
		reason = "the server that is named as the primary does not serve"
	case c.HasLink && !last.IsRejected && !t.paths[t.scene.Primary].hasFailedClient:
	case last.Result == Distrusted && (c.KeepsSessions || !mayServeSome): // Relayed clients may not verify it.
		reason = "the TLS handshake with the primary fails on a certificate"
	case last.Result == Silent:
		reason = "the primary is silent"
	case last.Result == Unreachable:
		reason = "the primary cannot be reached"
	}
	if reason == "" {
		return "", ""
	}
	return reason, last.Cause.Error()
}

// mayYetServe reports whether the primary's failure is too young to count, since a failover may end it. For /ready it
// also is while clients can still wait for its end: a failure of the fleet takes all front ports out at once, so a load
// balancer would turn a pause into errors. A silent link is more likely this front port's own trouble.
func (t *Table) mayYetServe(c Conditions, timeouts *core.Timeouts, now time.Duration) bool {
	last, since := t.Failure()
	clientsWait := !c.IsForAccepting && !c.HasSilentLink && now-t.servedAt < timeouts.Wait
	wait := timeouts.OutcomeWait // Connected clients may outlast a failover that new ones do not.
	if c.IsForAccepting {
		wait = timeouts.Wait
	}
	switch last.Result {
	case Unavailable: // A relayed client gets the server's errors instead of waiting.
		return clientsWait && c.KeepsSessions || now-since < min(timeouts.BusyFailover, wait)
	case Silent: // It may only be busy, so a short wait does not limit the time.
		if !c.IsForAccepting {
			since = t.UnservedSince()
		}
		return clientsWait || now-since < timeouts.BusyFailover
	case Unreachable:
		return clientsWait || now-since < min(timeouts.Failover, wait)
	default:
		return false
	}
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
	} else {
		t.servedAt = now
	}
	return p.isProbing || now >= p.dueAt
}
