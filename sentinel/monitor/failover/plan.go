package failover

import (
	"time"

	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/candidate"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/monitor/rehearsal"
	"valkey/sentinel/warning"
)

const (
	// RequestRehearsalMax is how long an operator's FAILOVER waits for a dry run (rehearsal) of the failover before it is
	// answered.
	RequestRehearsalMax = 1500 * time.Millisecond
	// rehearsalValid is how long before the start of a planned failover a rehearsal (dry run) may have run and still
	// count.
	rehearsalValid = RequestRehearsalMax + 500*time.Millisecond
	// secondRehearsalAfter is when the driver repeats a failed dry run, before it aborts the failover or gives up the
	// switchover. The fault may be brief, and a promotion without a switchover can lose writes.
	secondRehearsalAfter = time.Second
	// rehearsalMax is how long the driver waits for a dry run (rehearsal) of the failover. It is shorter than the time
	// after which another sentinel takes over.
	rehearsalMax = 3500 * time.Millisecond
)

// Plan is the choice of a candidate for a planned failover, narrowed by the results of the last rehearsal. It keeps
// writers from being paused for a switchover that cannot succeed.
type Plan struct {
	Choice candidate.Choice
	// Refusal is set if no replica would take writes after its promotion, and says why.
	Refusal warning.Warning
	// NoSwitchover is why the primary cannot hand over to the chosen replica. A plain FAILOVER then promotes the replica
	// without a switchover. COORDINATED is accepted and then aborted, since that is what scripts expect from stock
	// Sentinel.
	NoSwitchover warning.Warning
}

// NewPlan narrows the candidates c, which must have a Best, by the results of r, a dry run of the failover. It drops
// the replicas that would accept no writes once promoted, unless the primary accepts none either. It also drops those
// from which the old primary could not replicate, unless none would remain.
func NewPlan(r *rehearsal.Rehearsal, c candidate.Choice) Plan {
	primary := c.Best.Fleet.Primary
	obstacle := func(s *observe.Server) warning.Warning { return r.Obstacle(s, rehearsal.NoLoss) }
	if !obstacle(primary).Found() {
		first := obstacle(c.Best.Server)
		c = c.Without(candidate.FailedRehearsal, func(s *observe.Server) bool { return obstacle(s).Found() })
		if c.Best == nil {
			return Plan{Refusal: first}
		}
	}
	gap := func(s *observe.Server) warning.Warning {
		found, _ := r.Link(primary, s)
		return found.Warning()
	}
	unreachable := func(s *observe.Server) bool { return gap(s).Found() }
	if c.All(unreachable) {
		return Plan{Choice: c, NoSwitchover: gap(c.Best.Server)}
	}
	return Plan{Choice: c.Without(candidate.FailedRehearsal, unreachable)}
}

// plan uses a dry run (rehearsal) of the planned failover fo to choose its candidates, and reports whether it can
// proceed now. It aborts a failover that cannot succeed.
func (d *Driver) plan(fo *ledger.Failover, c candidate.Choice) (plan Plan, ready bool) {
	r, began := d.Rehearsal, d.state.since
	if !r.Covers(began-rehearsalValid, began+rehearsalMax) {
		return plan, false
	}
	plan = NewPlan(r, c)
	if !plan.Refusal.Found() && !plan.NoSwitchover.Found() {
		return plan, true
	}
	again := began + secondRehearsalAfter
	switch {
	case !d.Judge.Fleet.Timer.Due(again) || !r.Covers(again, began+rehearsalMax):
	case plan.Refusal.Found():
		d.abort(fo, noCandidate+": "+plan.Refusal.String())
	case fo.Kind == ledger.Coordinated:
		d.abort(fo, "slave-timeout: "+plan.NoSwitchover.String())
	default:
		return plan, true
	}
	return plan, false
}
