package verdict

import (
	"time"

	"valkey/sentinel/monitor/observe"
)

const (
	refusesConnections = "refuses connections"
	// witnessPeriod is the INFO period for the replicas of a primary that may have crashed.
	witnessPeriod = 100 * time.Millisecond
)

// crashed reports whether s counts as down because it has evidently crashed. For a replica it is enough that its port
// has refused connections for crash-after. A firewall can refuse them too, so for the primary its replicas must also
// have lost their links.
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
			// This replica may still be linked to the primary, on the other side of a partition.
			unheard = true
		case follows && r.LinkUp:
			return false
		case follows && !r.NeverLinked:
			// A replica that was never linked proves nothing: in a fleet that is starting up, the primary may just start last.
			lost = true
		}
	}
	return found || lost && !unheard
}

// WitnessPeriod returns the INFO period for replica: shorter than period while its INFO would decide whether the
// primary has crashed.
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
