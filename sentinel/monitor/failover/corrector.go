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
//	a late order has demoted the primary      after a second
//
// Every member that is in contact with the group makes corrections, each after the group has confirmed that no newer
// address is agreed. A sentinel that is out of contact may have an outdated address, and corrects nothing.
type Corrector struct {
	Judge *verdict.Judge
	// confirming are the servers whose correction is waiting for the group's confirmation.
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

// confirmed calls act for s once the group has confirmed that this sentinel's ledger is up to date. Time passes until
// then, so act must check again that its order is still needed.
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
	// lasted reports whether a fault that began at since has outlasted the grace period patience, so that it is not part
	// of a failover, and the server has been up all that time.
	lasted := func(since, patience time.Duration) bool {
		return f.Now-since > patience && !s.Down() && (s.LastDown == 0 || f.Now-s.LastDown > patience)
	}
	switch {
	case s.IsPrimary(), s.Alias, s.Contested, justOrdered, c.Judge.Owner.Keeps(s.Server):
	case !s.Informed():
		// Wait for INFO on the new connection. Another sentinel's order may have closed the old one, and a second order would
		// disconnect the clients again.
	case s.Deposed:
		return "+convert-to-slave"
	case s.Hidden, f.Failover() != nil, f.Tilted, !sane, !fresh:
	case s.Role == observe.RolePrimary:
		if lasted(s.RoleSince, 4*f.Timings.PublishPeriod) {
			return "+convert-to-slave"
		}
	case s.InFailover && lasted(s.FailoverSince, f.Config.FailoverTimeout),
		!s.InFailover && !s.Follows && lasted(s.UpstreamSince, f.Config.FailoverTimeout):
		return "+fix-slave-config"
	}
	return ""
}

// correct tells s to follow the agreed primary, unless sentinels outside the group are in charge. While there are such
// rivals, only a deposed primary is corrected. A server that has obeyed an epoch above the ledger's knows of a decision
// that this group does not, such as one that was lost before FORCE-NEW-GROUP. It is not corrected; if it is a primary
// with the fleet's data, the group adopts it.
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
	case c.Judge.Disown(s): // The ledger must first drop s from the synced replicas; its next INFO retries.
	case order(s.Server, &to, f.AgreedEpoch, nil):
		s.Reveal()
		s.Event(env.Notice, event, "")
		// The grace periods restart, so that the order is not repeated at each INFO.
		s.OrderedAt = f.Now
		s.RoleSince = f.Now
		s.UpstreamSince = f.Now
		s.FailoverSince = f.Now
	}
}

// demoted reports whether a late order has made the agreed primary a replica. It still has all the data, but would lose
// it when the server that it was told to follow comes back. A primary that is running a FAILOVER command does not
// count, since it has given its role away itself.
func (c *Corrector) demoted() bool {
	f := c.Judge.Fleet
	p := c.Judge.Fleet.Agreed
	s := c.Judge.Fleet.Primary
	if s.Role != observe.RoleReplica || p.Failover != nil || s.InfoAsked < f.MovedAt || !f.Same(s.Addr, p.Addr) {
		return false
	}
	other := c.Judge.Survey.Successor()
	intact := !s.LinkUp && !s.Down() && !s.InFailover
	sameProcess := s.RunID == p.RunID || p.RunID == "" && slices.Index(p.Lineages, s.ReplID) == 0
	return intact && sameProcess && (other == nil || other.Down())
}

// reinstate makes a demoted primary a primary again, unless sentinels outside the group are in charge.
func (c *Corrector) reinstate(s *classify.Server) {
	f, outsiders := c.Judge.Fleet, c.Judge.Outsiders
	inCharge := !outsiders.Asking() && !outsiders.Rival().Found()
	if s.IsPrimary() && c.demoted() && inCharge && order(s.Server, nil, f.Config.ConfigEpoch, nil) {
		s.OrderedAt = f.Now
		f.Warn(warning.Reinstated.With(s.Upstream.Host).About(s.Label()))
	}
}
