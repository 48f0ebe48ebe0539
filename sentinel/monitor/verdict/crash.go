package verdict

import (
	"time"

	"valkey/sentinel/monitor/observe"
)

const (
	refusesConnections = "refuses connections"
	witnessPeriod      = 100 * time.Millisecond // between INFOs to the replicas of a primary that may have crashed
)

// crashed reports whether a server is down by crash evidence. For a replica it is enough that its port has been refused
// for crash-after. A firewall can refuse too, so the primary's replicas must have lost their links as well.
//
// A failover changes what the replicas say. So a primary that was found crashed stays down until it answers, or a
// replica is linked to it again.
func (j *Judge) crashed(s *observe.Server) bool {
	f := j.Fleet
	found := s.Down() && s.DownReason == refusesConnections && s.PingSince != 0
	if !found && !s.Refusing() {
		return false
	}
	if !s.IsPrimary() && s != f.Current() {
		return true
	}
	lost, unheard := false, false
	for _, r := range f.Replicas {
		follows := r.Role == observe.RoleReplica && f.Same(r.Upstream, s.Addr)
		switch {
		case r == s || r.Hidden || r.Down():
		case r.InfoAsked < s.CrashDue():
			unheard = true // it may be beside the primary, behind a partition
		case follows && r.LinkUp:
			return false
		case follows && !r.NeverLinked: // in a fleet that is starting, the primary may merely be the last
			lost = true
		}
	}
	return found || lost && !unheard
}

// WitnessPeriod shortens a replica's period of INFO while its word would decide whether the primary has crashed.
func (j *Judge) WitnessPeriod(replica *observe.Server, period time.Duration) time.Duration {
	primary := j.Fleet.Current()
	switch due := primary.CrashDue(); {
	case due == 0 || primary.Down() || !j.Fleet.Timer.Due(due):
		return period
	case replica.InfoSent < due:
		return 0
	}
	return min(period, witnessPeriod)
}
