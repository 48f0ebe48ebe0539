package failover

import (
	"time"

	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/candidate"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/warning"
)

// In strict mode a new primary serves only once the other members follow it, and a member that is ahead of it needs a
// full sync first. So the driver stops the members' streams, promotes the highest offset, and honours replica-priority
// afterwards by a switchover. None of this matters for safety: every member has all acknowledged writes.

const (
	handOverAfter  = 5 * time.Second // since the promotion, so that clients have settled on the new primary
	handOverWithin = time.Minute     // after which the new primary stays
)

// detachMembers stops the streams of the members that an old primary may still be feeding, once per state. Their
// offsets are then final, and are asked for again.
func (d *Driver) detachMembers(fo *ledger.Failover) {
	f, o := d.Judge.Fleet, d.Judge.Owner
	mayHandOver := fo.Kind == ledger.Coordinated || fo.Kind == ledger.Manual && !f.Primary.Down()
	if d.state.detached || mayHandOver || !o.Promised() || d.Judge.Chooser.Choose(0, false).Best == nil {
		return
	}
	d.state.detached = true
	for _, s := range d.Judge.Survey.Replicas {
		streaming := s.Follows && s.LinkUp && s.Up() && !s.Down()
		if !streaming || o.Agreed.Set.Index(s.Report.Run) < 0 {
			continue
		}
		d.state.detaching++
		s.Detach(o.Agreed.Set.Number, func() {
			if d.stillAt(fo) {
				d.state.detaching--
				f.FreshAfter = f.Now
			}
		})
	}
}

// furthest narrows a choice to the highest offset, and remembers if that passes a better priority over.
func (d *Driver) furthest(fo *ledger.Failover, c candidate.Choice) candidate.Choice {
	furthest := c.Furthest()
	if furthest.Best != c.Best {
		d.handOverEpoch = fo.Epoch
	}
	return furthest
}

// handOver begins one coordinated failover if this driver has passed a better priority over, and the fleet is healthy
// again. The wish is not in the ledger: if this sentinel dies, the new primary stays.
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
	f.Warn(warning.PriorityRestored.With(f.Shown(best.Addr).String()).About(f.Primary.Label()))
	d.handOverEpoch, d.Requested = 0, true
	f.Propose(func(error) { d.Requested = false }, j.Intent(ledger.Coordinated))
}
