package failover

import (
	"fmt"
	"slices"
	"time"

	"valkey/sentinel/monitor/classify"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/monitor/verdict"
	"valkey/sentinel/warning"
)

// Corrector gives servers the roles that the ledger has for them. It corrects these faults, after these delays:
//
//	a deposed primary takes writes            at once: every write to it is lost
//	a replica has turned primary              after four publish periods, as in stock Sentinel
//	a replica follows another server,
//	or is stuck in a FAILOVER command         after failover-timeout
//	a move's old side has left a replica      after two publish periods
//	a late order has demoted the primary      after a second
//
// Every member that is in contact with the group makes corrections, each after the group has confirmed that no newer
// address is agreed. A sentinel that is out of contact may have an outdated address, and corrects nothing.
type Corrector struct {
	Judge *verdict.Judge
	// confirming are the servers whose correction waits until the sentinels' Raft group confirms the primary's address.
	confirming []*observe.Server
}

// Run begins the corrections that are due. A replica is checked only when its INFO has just arrived, and a deposed
// primary on every run.
func (c *Corrector) Run() {
	f := c.Judge.Fleet
	if f.Agreed == nil || !f.Standing.InContact {
		return
	}
	for s := range c.Judge.Survey.Servers {
		if (s.Deposed || s.Server == f.Answered) && c.needs(s) != "" {
			c.confirmed(s.Server, c.correct)
		}
	}
	if s := f.Primary; c.demoted() && !f.Tilted && f.Timer.Due(max(s.RoleSince, s.OrderedAt)+orderAgain) {
		c.confirmed(s, c.reinstate)
	}
}

// confirmed calls act for s once the Raft group has confirmed that this sentinel has applied all its decisions. That
// takes time, so act must check again that the correction is still needed.
func (c *Corrector) confirmed(s *observe.Server, act func(*classify.Server)) {
	f := c.Judge.Fleet
	if slices.Contains(c.confirming, s) {
		return
	}
	c.confirming = append(c.confirming, s)
	f.Confirm(func(err error) {
		c.confirming = slices.DeleteFunc(c.confirming, func(o *observe.Server) bool { return o == s })
		if err != nil {
			f.Timer.At(f.Now + env.RetryDelay)
		} else if !s.Closed() && f.Agreed != nil && f.Standing.InContact {
			act(c.Judge.Survey.Of(s))
		}
	})
}

// needs returns the name of the event for the correction that s needs now, or "" if it needs none.
func (c *Corrector) needs(s *classify.Server) string {
	f, primary := c.Judge.Fleet, c.Judge.Fleet.Primary
	justOrdered := s.OrderedAt != 0 && f.Now < s.OrderedAt+orderAgain
	sane := primary.Role == observe.RolePrimary && !primary.Down() && !f.AgreedDown()
	fresh := primary.InfoAt != 0 && f.Now-primary.InfoAt < 2*f.Timings.InfoPeriod
	// lasted reports whether a fault that began at time since is older than patience, and the server has been up
	// throughout that period. A younger fault may just be part of a failover.
	lasted := func(since, patience time.Duration) bool {
		return f.Now-since > patience && !s.Down() && (s.LastDown == 0 || f.Now-s.LastDown > patience)
	}
	switch {
	case s.IsPrimary(), s.Alias, s.Contested, justOrdered, c.Judge.Owner.Keeps(s.Server):
	case c.Judge.Owner.MayBeChosenElsewhere(s.Server):
	case c.Judge.Owner.HasLostChoice(s.Server) && s.RoleEpoch > f.AgreedEpoch:
		// The SetUpdater tells it to follow. Here it would be adopted for its epoch.
	case !s.Informed():
		// Wait for INFO on the new connection. Another sentinel's order may have closed the old one, and a second order would
		// disconnect the clients again.
	case s.IsOld():
		// An old server is kept a replica, but never made one: that would destroy whatever it has taken as a primary.
		leftBehind := s.Role == observe.RoleReplica && !s.Follows && f.Includes(s.Upstream)
		if leftBehind && !f.FollowsOld() && f.Failover() == nil && sane {
			return "+fix-slave-config"
		}
	case s.Deposed && s.Loading:
		// The server would refuse the order, and then take writes until the next one is due.
	case s.Deposed:
		return "+convert-to-slave"
	case s.Hidden, f.Failover() != nil, f.Tilted, !sane, !fresh:
	case s.Role == observe.RolePrimary:
		if lasted(s.RoleSince, 4*f.Timings.PublishPeriod) {
			return "+convert-to-slave"
		}
	case s.InFailover && lasted(s.FailoverSince, f.Config.FailoverTimeout),
		!s.InFailover && !s.Follows && lasted(s.UpstreamSince, c.upstreamPatience(s)):
		return "+fix-slave-config"
	}
	return ""
}

// upstreamPatience is how long s may follow another server than the primary. In a move, the old side's failover may
// leave it behind for good: an operator forgets it, and the old sentinels may be unable to log in to it.
func (c *Corrector) upstreamPatience(s *classify.Server) time.Duration {
	f := c.Judge.Fleet
	if f.FollowsOld() && (!s.LinkUp && !s.Syncing || f.Same(s.Upstream, f.Previous)) {
		return min(f.Config.FailoverTimeout, 2*f.Timings.PublishPeriod)
	}
	return f.Config.FailoverTimeout
}

// correct tells s to follow the agreed primary. While rival sentinels outside the Raft group are in charge, only a
// deposed primary is corrected.
//
// If s got its role in a later epoch than the group has agreed on, it knows of a decision that the group does not, such
// as one that was lost before FORCE-NEW-GROUP. Such a server is not corrected; if it is a primary with the fleet's
// data, the group adopts it.
func (c *Corrector) correct(s *classify.Server) {
	f := c.Judge.Fleet
	outsiders := c.Judge.Outsiders
	event := c.needs(s)
	urgent, ahead := s.Deposed && !f.Current().Down(), s.RoleEpoch > f.AgreedEpoch
	hasData := s.Role == observe.RolePrimary && s.Lineage != classify.None
	switch to := f.Address(); {
	case event == "", outsiders.Asking() && !urgent:
	case outsiders.Rival().Found() && !urgent:
		f.WarnAbout(s.Server, outsiders.Rival().About("is not corrected:"))
	case ahead && hasData && s.RoleEpoch <= f.AgreedEpoch+observe.EpochStepMax:
		f.Adopt(s.Server, s.RoleEpoch)
	case ahead:
		f.WarnAbout(s.Server, warning.NewerEpoch.With(fmt.Sprint(s.RoleEpoch), fmt.Sprint(f.AgreedEpoch)))
	case c.Judge.Disown(s): // The group must first stop listing s as synced; this is retried at its next INFO.
	case order(s.Server, &to, f.AgreedEpoch, nil):
		s.Reveal()
		s.Event(env.Notice, event, "")
		// Restart the grace periods, so that the server is not reconfigured again at each INFO.
		s.OrderedAt = f.Now
		s.RoleSince = f.Now
		s.UpstreamSince = f.Now
		s.FailoverSince = f.Now
	}
}

// demoted reports whether a delayed REPLICAOF from a sentinel has made the agreed primary a replica. It still has all
// the data, but would lose it when the server that it was told to follow comes back. A primary that is running a
// FAILOVER command does not count, since it has given its role away itself.
func (c *Corrector) demoted() bool {
	f := c.Judge.Fleet
	p := c.Judge.Fleet.Agreed
	s := c.Judge.Fleet.Primary
	if s.Role != observe.RoleReplica || p.Failover != nil || s.InfoAsked < f.MovedAt || !f.Same(s.Addr, p.Addr) {
		return false
	}
	other := c.Judge.Survey.Successor()
	intact := !s.LinkUp && !s.Down() && !s.InFailover && !s.IsOld()
	sameProcess := s.RunID == p.RunID || p.RunID == "" && slices.Index(p.Lineages, s.ReplID) == 0
	return intact && sameProcess && (other == nil || other.Down())
}

// reinstate promotes the agreed primary again after it was wrongly made a replica, unless sentinels outside the Raft
// group are in charge.
func (c *Corrector) reinstate(s *classify.Server) {
	f, outsiders := c.Judge.Fleet, c.Judge.Outsiders
	inCharge := !outsiders.Asking() && !outsiders.Rival().Found()
	if s.IsPrimary() && c.demoted() && inCharge && order(s.Server, nil, f.Config.ConfigEpoch, nil) {
		s.OrderedAt = f.Now
		f.Warn(warning.Reinstated.With(s.Upstream.Host).About(s.Label()))
	}
}
