package insync

import (
	"slices"
	"strconv"
	"time"

	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/warning"
)

// copyGrace is how long a silent primary is waited for if its successor would first have to begin a full sync. It is
// short, because a primary that is gone for good delays that sync by as much.
const copyGrace = 10 * time.Second

// Grace returns how long the failover of a silent primary should wait, because no successor could serve now. The
// primary serves at once if it returns. Once it is replaced, it may need a full sync first, and the syncs that it feeds
// start over.
func (o *Owner) Grace() time.Duration {
	v := &o.Situation
	f := o.fleet
	if !o.Active || !v.Owns() || !f.Primary.MayReturn() {
		return 0
	}
	others := slices.DeleteFunc(v.answering(), func(s *Server) bool { return s == v.Primary || s.Gone || !s.fit() })
	successor := slices.IndexFunc(others, v.Electable)
	if leader, _ := ledger.AddrOf(v.Agreed.Set.Primary()); successor < 0 || !f.Same(leader, f.Primary.Addr) {
		return 0
	}
	switch needed := v.replicasNeeded(others[successor], others[successor].Report.Min) + 1; {
	case len(others) < needed:
		return max(f.Config.FailoverTimeout, copyGrace)
	case len(slices.DeleteFunc(others, func(s *Server) bool { return s.Copying })) < needed:
		return copyGrace
	}
	return 0
}

// Awaited warns while the failover of a primary that is down waits for its [Owner.Grace] to end.
func (o *Owner) Awaited() (none warning.Warning) {
	f, grace := o.fleet, o.Grace()
	if grace == 0 || !f.Primary.Down() || f.Failover() != nil || f.Now >= f.Primary.DownSince+grace {
		return none
	}
	return warning.FailoverWaits.With(f.Primary.Label(), strconv.Itoa(int(grace/time.Second)))
}

// NeedsEveryMember reports whether successor could not serve without any one of the other in-sync replicas.
func (o *Owner) NeedsEveryMember(successor *observe.Server) bool {
	return len(o.Situation.Agreed.Set.Replicas()) <= o.MembersNeeded(successor)+1
}
