package failover

import (
	"time"

	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/candidate"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/monitor/rehearsal"
	"valkey/sentinel/warning"
)

// In strict mode a new primary serves only once the other in-sync replicas follow it, and a replica that is ahead of it
// would need a full sync first. So the driver stops the replicas' streams, promotes the highest offset, and honours
// replica-priority afterwards by a switchover. None of this matters for safety: every in-sync replica has all
// acknowledged writes.

const (
	// handOverAfter is how long after a promotion the follow-up failover to the best-priority replica begins (see
	// handOver). The delay lets clients settle on the new primary.
	handOverAfter = 5 * time.Second
	// handOverWithin is how long after a promotion the follow-up failover to the best-priority replica may still begin.
	// After that the new primary stays.
	handOverWithin = time.Minute
)

// detachMembers tells the in-sync replicas to stop reading from the old primary, which may still be feeding them. The
// replicas' offsets are then final, and their INFO is requested again. It acts once each time the failover enters the
// Choosing state, and not if the old primary may still hand over in a coordinated failover.
func (d *Driver) detachMembers(fo *ledger.Failover) {
	f, o := d.Judge.Fleet, d.Judge.Owner
	mayHandOver := fo.Kind == ledger.Coordinated || fo.Kind == ledger.Manual && !f.Primary.Down()
	if d.state.detached || mayHandOver || !o.Situation.Promised() || d.Judge.Chooser.Choose(0, false).Best == nil {
		return
	}
	d.state.detached = true
	for _, s := range d.Judge.Survey.Replicas {
		streaming := s.Follows && s.LinkUp && s.Up() && !s.Down()
		if !streaming || o.Situation.Agreed.Set.Index(s.Report.Run) < 0 {
			continue
		}
		d.state.detaching++
		s.Detach(o.Situation.Agreed.Set.Number, func() {
			if d.stillAt(fo) {
				d.state.detaching--
				f.FreshAfter = f.Now
			}
		})
	}
}

// furthest returns c with the highest offset as its best replica. If that is not the replica with the best priority, it
// notes that a hand-over should follow.
func (d *Driver) furthest(fo *ledger.Failover, c candidate.Choice) candidate.Choice {
	furthest := c.Furthest()
	if furthest.Best != c.Best {
		d.handOverEpoch = fo.Epoch
	}
	return furthest
}

// handOver begins one coordinated failover to the replica with the best priority, once the fleet is healthy again, if
// the last failover promoted another replica for its higher offset (see furthest). The intent is not in the replicated
// ledger: if this sentinel dies, the new primary stays.
func (d *Driver) handOver() {
	j, f := d.Judge, d.Judge.Fleet
	if d.handOverEpoch == 0 || f.Agreed == nil {
		return
	}
	if f.Agreed.ConfigEpoch != d.handOverEpoch || f.Now > f.MovedAt+handOverWithin {
		d.handOverEpoch = 0
		return
	}
	permitted := j.Pauses.Standing() == nil && !j.Outsiders.Rival().Found() && !f.Tilted && !d.Requested
	healthy := j.Owner.Leased() && WhyNoSwitchover(f.Primary) == ""
	if !f.Timer.Due(f.MovedAt+handOverAfter) || !permitted || !healthy || !j.Proposer.Ready() {
		return
	}
	best := j.Chooser.Choose(0, false).Best
	preferred := best != nil && best.Role == observe.RoleReplica && best.Priority < f.Primary.Priority
	if !preferred || !best.Follows || !best.LinkUp {
		return
	}
	// The old primary follows after a hand-over, so a lack of replicas without it is no objection.
	if best.Avoided.IsFaulty() || d.Rehearsal.Obstacle(best.Server, rehearsal.NoLoss).Found() {
		return
	}
	f.Warn(warning.PriorityRestored.With(f.Shown(best.Addr).String()).About(f.Primary.Label()))
	d.handOverEpoch, d.Requested = 0, true
	f.Propose(func(error) { d.Requested = false }, j.Intent(ledger.Coordinated))
}
