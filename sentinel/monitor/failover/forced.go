package failover

import (
	"time"

	"valkey/sentinel/ledger"
)

// forceLasts is how long, after an operator's FORCE, the sentinel waits for the new in-sync set to provide a candidate
// to promote.
const forceLasts = 10 * time.Second

// choiceEpochs is how many epochs a choice skips. The group that it has passed over spends one on each attempt at a
// failover, and may go on trying for weeks.
const choiceEpochs = 100_000

// FinishForce notes that an operator's FORCE has taken control of the in-sync set or ended strict mode. If the primary
// is down, this sentinel then starts the failover itself: too few sentinels may be left for a quorum to report the
// primary down. If the FORCE's record r has ended strict mode, a choice of the resulting primary follows.
func (d *Driver) FinishForce(r ledger.Record) {
	f := d.Judge.Fleet
	if isChoice(r) {
		return
	}
	d.forcedUntil = f.Now + forceLasts
	if _, ends := r.(*ledger.Release); ends {
		d.choosesUntil = d.forcedUntil
		f.Timer.Touch()
	}
}

func isChoice(r ledger.Record) bool {
	claim, ok := r.(*ledger.Claim)
	return ok && claim.IsChoice()
}

// WithEpoch returns the entry for a FORCE's record r. A choice also raises the primary's config epoch, since a sentinel
// that returns with a higher one would move the address.
func (d *Driver) WithEpoch(r ledger.Record) []ledger.Record {
	if !isChoice(r) {
		return []ledger.Record{r}
	}
	f := d.Judge.Fleet
	return []ledger.Record{r, &ledger.Watch{Name: f.Name, Addr: f.Agreed.Addr, ConfigEpoch: f.AgreedEpoch + choiceEpochs}}
}

// proposeChoice proposes the choice that follows FinishForce, once the fleet has its primary.
func (d *Driver) proposeChoice() {
	j, f := d.Judge, d.Judge.Fleet
	switch fo := f.Failover(); {
	case f.Now >= d.choosesUntil || f.Agreed == nil:
	case j.Owner.Situation.Agreed.Claim != nil:
		d.choosesUntil = 0
	case fo != nil && fo.State == ledger.Following:
		d.choosesUntil = f.Now + forceLasts // The replicas may need a long full sync.
	case fo == nil && j.Owner.MayChoose() && j.Proposer.Ready():
		j.Proposer.Offer(d.WithEpoch(j.Owner.Choice())...)
	}
}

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
