package failover

import (
	"cmp"
	"slices"
	"time"

	"valkey/frontend/timers"
	"valkey/protocol/syncset"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/classify"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/monitor/insync"
	"valkey/sentinel/monitor/members"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/monitor/verdict"
	"valkey/sentinel/warning"
)

const (
	// plainLeaseMin is the shortest lease that is suggested without a recovery time.
	plainLeaseMin = syncset.Lease / 5
	// stalledPeriod replaces observe.ReportPeriod while a new in-sync set does not serve yet, or a replica waits in vain.
	stalledPeriod = 20 * time.Millisecond
	// candidatePeriod replaces observe.ReportPeriod for the candidate of a switchover.
	candidatePeriod = 4 * time.Millisecond
	// stalledFor limits how long stalledPeriod applies, counted from the latest in-sync set or claim (the right to issue
	// such sets).
	stalledFor = 2 * syncset.Lease
	// hurryPeriod is the time between two [env.Hurry] actions.
	hurryPeriod = 10 * time.Millisecond
	// hurryFor is how long the sentinel keeps urging its group ([env.Hurry]) to replace a silent Raft leader at once.
	// By then any election timeout has passed.
	hurryFor        = time.Second
	driverHeadStart = 200 * time.Millisecond
	// answerKept is how long a silent sentinel is assumed to keep giving clients the address in its last hello.
	answerKept = time.Minute
)

// SetUpdater carries out the decisions of [insync.Owner] in strict mode. It proposes in-sync sets and claims (the
// group's numbered right to issue such sets), sends them to the servers, and tells each in-sync replica to follow its
// primary.
//
// Claims and in-sync sets are sent without first confirming with the group that they are current: a server judges them
// by their number, so a late one is harmless.
type SetUpdater struct {
	Judge     *verdict.Judge
	Driver    *Driver
	Corrector *Corrector

	proposing, gathering verdict.Turn
	// urgentSince is when clients began to wait for a decision of the group; 0 while none do.
	urgentSince time.Duration
	hurriedAt   time.Duration
	// shrinksTo is the number of the in-sync set of one that has been due from the time shrinksSince, or zero.
	shrinksTo    syncset.Number
	shrinksSince time.Duration
}

// ShrinksTo returns the number of the set with which this sentinel wants to leave the primary alone, or zero.
func (u *SetUpdater) ShrinksTo() syncset.Number { return u.shrinksTo }

// Run proposes and sends whatever in-sync set changes are due. It does nothing for a fleet without strict servers.
func (u *SetUpdater) Run() {
	j, o := u.Judge, u.Judge.Owner
	f := j.Fleet
	if !o.Active {
		return
	}
	f.Timer.At(env.Beat(f.Now, observe.ReportPeriod))
	u.hurry()
	acts := f.Agreed != nil && f.Standing.InContact
	for n := range o.Situation.Servers {
		s := &o.Situation.Servers[n]
		order := u.question(s)
		if acts {
			order = u.orderFor(s)
		}
		o.Observed(s).Instruct(order, u.period(s))
	}
	if !acts {
		u.shrinksTo = syncset.Number{}
		return
	}
	r := o.Due(j.Outsiders.Rival().Kind == warning.GroupFirst)
	if u.mayPropose(r) && j.Proposer.Ready() {
		j.Proposer.Offer(r)
	}
	if u.turn(&u.gathering, slices.ContainsFunc(f.Replicas, u.strays) || u.strays(f.Primary)) {
		for s := range f.Servers {
			if u.strays(s) {
				u.Corrector.confirmed(s, u.gather)
			}
		}
	}
}

// hurry asks the group to replace its Raft leader at once if that has fallen silent together with the primary or an
// in-sync replica, as when they share a machine. Waiting for an election timeout would take longer than detection.
func (u *SetUpdater) hurry() {
	f := u.Judge.Fleet
	undecided := f.Agreed != nil && f.Agreed.Down == nil && !f.Tilted
	if clientsWait := f.Current().Down() || u.Judge.Owner.Situation.HasSilentMember(); !undecided || !clientsWait {
		u.urgentSince = 0
		return
	}
	u.urgentSince = max(cmp.Or(u.urgentSince, f.Now), f.Current().DownSince)
	if f.Now < u.urgentSince+hurryFor && f.Timer.Due(u.hurriedAt+hurryPeriod) {
		u.hurriedAt = f.Now
		f.Do(env.Hurry{})
		f.Timer.At(f.Now + hurryPeriod)
	}
}

// mayPropose reports whether this sentinel should now propose r, which may be nil. For a set that leaves the primary
// alone the sentinels do not take turns, since the first in line may be one that disagrees.
func (u *SetUpdater) mayPropose(r ledger.Record) bool {
	if set := u.Judge.Owner.Shrinks(r); set != u.shrinksTo {
		u.shrinksTo, u.shrinksSince = set, u.Judge.Fleet.Now
	}
	if u.shrinksTo.IsZero() {
		return u.turn(&u.proposing, r != nil)
	}
	return u.Judge.Owner.MayShrink(u.shrinksTo, u.shrinksSince)
}

// turn reports whether this sentinel should now make a needed proposal that any sentinel could make; t staggers them.
// The sentinel that drives a failover goes first.
func (u *SetUpdater) turn(t *verdict.Turn, needed bool) bool {
	f, delay := u.Judge.Fleet, time.Duration(0)
	if f.Failover() != nil {
		delay = driverHeadStart
	}
	return t.Come(f, needed, delay) || needed && u.Driver.Driving() != nil
}

// orderFor returns the strict-mode order that s has yet to obey, or else a plain request for its report.
func (u *SetUpdater) orderFor(s *insync.Server) syncset.Order {
	o, x := u.Judge.Owner, u.Judge.Owner.Situation.Agreed.Set
	switch {
	case o.Situation.Chooses(s) && s.Report.TakesChoice:
		return syncset.Order{Verb: syncset.Choose, Claim: o.Situation.Agreed.Claim.Number, Run: s.Report.Run}
	case o.Situation.Asks(s):
		return syncset.Order{Verb: syncset.Claim, Claim: o.Situation.Agreed.Claim.Number}
	case s == o.Situation.Primary && o.Situation.Owns() && s.Report.Run == x.Primary().Run &&
		x.Number.Above(s.Report.Last.Number):
		if !members.MayStandAlone(o.Observed(s).Server) {
			return syncset.Order{Verb: syncset.Lead, Set: x}
		}
	case o.Situation.MustRenew(s):
		return syncset.Order{Verb: syncset.Renew, Run: s.Report.Run}
	case o.Situation.MustYield(s) && !u.Judge.Fleet.Primary.Down():
		return syncset.Order{Verb: syncset.Yield, Stake: s.Report.Stake}
	case u.waitsInVain(s):
		return syncset.Order{Verb: syncset.Attach}
	}
	return u.question(s)
}

// waitsInVain reports whether s has left its primary for a failover that has been given up. The order may even have
// reached s only afterwards, if the fault held all servers up. Until s returns, the primary gets no lease.
func (u *SetUpdater) waitsInVain(s *insync.Server) bool {
	f := u.Judge.Fleet
	return s.Report.Detached && f.Failover() == nil && !f.AgreedDown() && !f.Primary.Down()
}

// question returns an order that changes nothing and only asks s for its strict-mode report. The order's verb tells s
// whether any sentinel may be naming it to clients as the primary.
func (u *SetUpdater) question(s *insync.Server) syncset.Order {
	f := u.Judge.Fleet
	namesIt := func(p *observe.Peer) bool { return f.Now-p.LastHello < answerKept && f.Same(p.Hello.Primary, s.Addr) }
	o := syncset.Order{Verb: syncset.Ask}
	if f.Same(f.Address(), s.Addr) || slices.ContainsFunc(f.Peers, namesIt) {
		o.Verb = syncset.Named
	}
	o.Hint, o.Silence = u.hints(u.Judge.Owner.Observed(s).Server)
	if o.Silence != 0 && s.Report.TakesAdvice && f.Config.RecoverWithin != 0 {
		o.Advice = u.advice(s)
	}
	return o
}

// advice returns what the health of the other servers means for s, or "" if it should act as Valkey does.
func (u *SetUpdater) advice(s *insync.Server) syncset.Advice {
	switch o := u.Judge.Owner; {
	case s != o.Situation.Primary && o.Situation.Primary.Report.TakesAdvice && o.Observed(s).ShowsLife():
		return syncset.Covered
	case s != o.Situation.Primary:
	case len(o.Situation.Diskless()) > 0:
		return syncset.ReadOnly
	case u.Judge.Covers():
		return syncset.Covered
	}
	return ""
}

// hints returns the timeouts to suggest to s, or 0 for one that its release does not take. The lease is short enough to
// have expired when this sentinel marks a dead primary down, so that a successor need not wait.
func (u *SetUpdater) hints(s *observe.Server) (lease, silence time.Duration) {
	settings := u.Judge.Fleet.Config.Timers()
	lease = min(max(settings.Detection(), syncset.LeaseMin), syncset.Lease)
	if settings.RecoverWithin == 0 {
		lease = max(lease, plainLeaseMin)
	}
	switch {
	case s.Reported() && s.Report.TakesSilence:
		return lease, min(settings.Silence(), syncset.SilenceMax)
	case s.Reported() && s.Report.TakesHints && lease < syncset.Lease:
		return lease, 0
	}
	return 0, 0
}

// period returns how often s is asked for its report.
func (u *SetUpdater) period(s *insync.Server) time.Duration {
	f, o := u.Judge.Fleet, u.Judge.Owner
	fo := u.Driver.Driving()
	newcomer := o.Situation.Agreed.Set.Index(s.Report.Run) >= 0 && !o.Situation.Electable(s)
	switch {
	case fo != nil && fo.State == ledger.Promoting && fo.Way == ledger.Switchover && f.Same(s.Addr, fo.Candidate):
		return candidatePeriod
	case o.ChangedAt != 0 && f.Now < o.ChangedAt+stalledFor && (newcomer || !o.Leased()), u.waitsInVain(s):
		return stalledPeriod
	case s == o.Situation.Primary && s.Report.TakesSilence:
		return min(timers.Poll(f.Config.Timers().Silence()), observe.ReportPeriod)
	}
	return observe.ReportPeriod
}

// strays reports whether s should be told to follow the primary of the in-sync set. That applies to a member, to a
// server that could join, and to any server in strict mode while that primary is not serving. It also applies to a
// server that an operator's choice has passed over. No grace period is needed, since such a server refuses a full sync
// that is older than its data.
func (u *SetUpdater) strays(s *observe.Server) bool {
	f, o := u.Judge.Fleet, u.Judge.Owner
	hasSet := o.Situation.Owns() && !o.Situation.Outbid() && o.Situation.Taken() && o.Situation.Primary.Answers
	passedOver := f.Failover() == nil && o.IsPassedOver(s)
	if !hasSet && !passedOver || !s.Reported() || o.MayBeChosenElsewhere(s) {
		return false
	}
	primary, fo := o.Observed(o.Situation.Primary), f.Failover()
	follows := s.Role == observe.RoleReplica && f.Same(s.Upstream, primary.Addr)
	handsOver := fo != nil && fo.Way == ledger.Switchover && f.Same(s.Addr, fo.From)
	beingPromoted := fo != nil && fo.State == ledger.Promoting && f.Same(s.Addr, fo.Candidate)
	told := u.Driver.Stage(s) == Sent
	if follows || told || handsOver || beingPromoted || s.Report.Run == primary.Report.Run || !s.Informed() {
		return false
	}
	class := u.Judge.Survey.Of(s)
	useful := !o.Leased() && s.MinSync > 0 && !s.Hidden && !class.Attached && !class.Contested
	needed := o.Situation.Agreed.Set.Index(s.Report.Run) >= 0 || useful || fo == nil && o.CouldJoin(s)
	return (needed || o.HasLostChoice(s)) && (s.OrderedAt == 0 || f.Timer.Due(s.OrderedAt+orderAgain))
}

// gather tells s to replicate from the primary of the in-sync set, if it does not yet. The in-sync set is the authority
// on who is the primary, so the order carries at least the server's own epoch, in case another sentinel group has given
// it a higher one.
func (u *SetUpdater) gather(s *classify.Server) {
	f := u.Judge.Fleet
	if u.strays(s.Server) && order(s.Server, &u.Judge.Owner.Situation.Primary.Addr, max(f.AgreedEpoch, s.RoleEpoch), nil) {
		s.OrderedAt = f.Now
		s.Event(env.Notice, "+sync-follow", "")
	}
}
