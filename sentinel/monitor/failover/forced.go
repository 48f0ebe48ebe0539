package failover

import (
	"time"

	"valkey/sentinel/ledger"
)

// forceLasts is how long, after an operator's FORCE, the sentinel waits for the new in-sync set to provide a candidate
// to promote.
const forceLasts = 10 * time.Second

// FinishForce notes that an operator's FORCE has taken control of the in-sync set or ended strict mode. If the primary
// is down, this sentinel then starts the failover itself: too few sentinels may be left for a quorum to report the
// primary down.
func (d *Driver) FinishForce() { d.forcedUntil = d.Judge.Fleet.Now + forceLasts }

// startForced proposes the failover that follows FinishForce, once there is a candidate. It must be called only while
// no failover is in progress.
func (d *Driver) startForced() {
	j, f := d.Judge, d.Judge.Fleet
	if f.Now >= d.forcedUntil || f.Agreed == nil || !f.Primary.Down() || d.Requested || !j.Proposer.Ready() {
		return
	}
	if j.Chooser.Choose(0, true).Best != nil {
		j.Proposer.Offer(j.Intent(ledger.Forced))
	}
}
