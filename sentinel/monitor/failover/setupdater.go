package failover

import (
	"cmp"
	"slices"
	"time"

	"valkey/frontend/syncset"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/classify"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/monitor/insync"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/monitor/verdict"
	"valkey/sentinel/warning"
)

const (
	reportPeriod    = syncset.Lease / 4     // between questions to a server in strict mode
	stalledPeriod   = 20 * time.Millisecond // the same while a new set does not serve yet
	candidatePeriod = 4 * time.Millisecond  // the same for the candidate of a switchover
	stalledFor      = 2 * syncset.Lease     // after which a set that does not serve is watched like any other
	hurryPeriod     = 10 * time.Millisecond // between words to the group that a decision is urgent
	hurryFor        = time.Second           // after which any election timeout has passed
	driverHeadStart = 200 * time.Millisecond
	answerKept      = time.Minute // for which a silent sentinel is taken to give clients the address of its last hello
)

// SetUpdater carries out what the owner of the in-sync set finds due: it proposes claims and sets, takes them to the
// servers, and has the members follow the set's primary.
//
// Claims and sets are sent without the group's confirmation: a server judges them by their number, so a late one is
// harmless.
type SetUpdater struct {
	Judge     *verdict.Judge
	Driver    *Driver
	Corrector *Corrector

	proposing, gathering verdict.Turn
	hurriedAt            time.Duration
}

// Run does what is due. It does nothing for a fleet without strict servers.
func (u *SetUpdater) Run() {
	j, o := u.Judge, u.Judge.Owner
	f := j.Fleet
	if !o.Active {
		return
	}
	f.Timer.At(env.Beat(f.Now, reportPeriod))
	u.hurry()
	acts := f.Agreed != nil && f.Standing.InContact
	for n := range o.Servers {
		s := &o.Servers[n]
		order := u.question(s)
		if acts {
			order = u.orderFor(s)
		}
		o.Observed(s).Instruct(order, u.period(s))
	}
	if !acts {
		return
	}
	r := o.Due(j.Outsiders.Rival().Kind == warning.GroupFirst)
	if u.turn(&u.proposing, r != nil) && j.Proposer.Ready() {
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

// hurry has the group replace a leader that has fallen silent with the primary, as on the same machine. An election
// timeout would outlast a short down-after.
func (u *SetUpdater) hurry() {
	f, primary := u.Judge.Fleet, u.Judge.Fleet.Current()
	undecided := f.Agreed != nil && f.Agreed.Down == nil && !f.Tilted
	if undecided && primary.Down() && f.Now < primary.DownSince+hurryFor && f.Timer.Due(u.hurriedAt+hurryPeriod) {
		u.hurriedAt = f.Now
		f.Do(env.Hurry{})
		f.Timer.At(f.Now + hurryPeriod)
	}
}

// turn reports whether this sentinel is to act. The driver of a failover goes first.
func (u *SetUpdater) turn(t *verdict.Turn, needed bool) bool {
	f, delay := u.Judge.Fleet, time.Duration(0)
	if f.Failover() != nil {
		delay = driverHeadStart
	}
	return t.Come(f, needed, delay) || needed && u.Driver.Driving() != nil
}

// orderFor is the order that a server has yet to obey, or else a mere question.
func (u *SetUpdater) orderFor(s *insync.Server) syncset.Order {
	o, x := u.Judge.Owner, u.Judge.Owner.Agreed.Set
	switch {
	case o.Asks(s):
		return syncset.Order{Verb: syncset.Claim, Claim: o.Agreed.Claim.Number}
	case s == o.Primary && o.Owns() && s.Report.Run == x.Primary().Run && x.Number.Above(s.Report.Last.Number):
		return syncset.Order{Verb: syncset.Lead, Set: x}
	case o.MustRenew(s):
		return syncset.Order{Verb: syncset.Renew, Run: s.Report.Run}
	case o.MustYield(s) && !u.Judge.Fleet.Primary.Down():
		return syncset.Order{Verb: syncset.Yield, Stake: s.Report.Stake}
	}
	return u.question(s)
}

// question asks for a report, and tells the server whether any sentinel may send it the primary's clients.
func (u *SetUpdater) question(s *insync.Server) syncset.Order {
	f := u.Judge.Fleet
	namesIt := func(p *observe.Peer) bool { return f.Now-p.LastHello < answerKept && f.Same(p.Hello.Primary, s.Addr) }
	if f.Same(f.Address(), s.Addr) || slices.ContainsFunc(f.Peers, namesIt) {
		return syncset.Order{Verb: syncset.Named, Hint: u.hint(s)}
	}
	return syncset.Order{Verb: syncset.Ask, Hint: u.hint(s)}
}

// hint is the lease that would be over when this sentinel finds a dead primary down. It is 0 if a full one would be,
// and for a process that has not said that it takes hints.
func (u *SetUpdater) hint(s *insync.Server) time.Duration {
	config, server := &u.Judge.Fleet.Config, u.Judge.Owner.Observed(s)
	soonest := min(config.DownAfter, cmp.Or(config.CrashAfter, config.DownAfter))
	if soonest >= syncset.Lease || !server.Reported() || !server.Report.TakesHints {
		return 0
	}
	return max(soonest, syncset.LeaseMin)
}

// period is how often a server is asked.
func (u *SetUpdater) period(s *insync.Server) time.Duration {
	f, o := u.Judge.Fleet, u.Judge.Owner
	fo := u.Driver.Driving()
	newcomer := o.Agreed.Set.Index(s.Report.Run) >= 0 && !o.Electable(s)
	switch {
	case fo != nil && fo.State == ledger.Promoting && fo.Way == ledger.Switchover && f.Same(s.Addr, fo.Candidate):
		return candidatePeriod
	case o.ChangedAt != 0 && f.Now < o.ChangedAt+stalledFor && (newcomer || !o.Leased()):
		return stalledPeriod
	}
	return reportPeriod
}

// strays reports whether the set needs a server that does not follow its primary: a member, one that could join, or any
// strict server while the set does not serve. It gets no patience, as it refuses a copy that is older than its data.
func (u *SetUpdater) strays(s *observe.Server) bool {
	f, o := u.Judge.Fleet, u.Judge.Owner
	if !o.Owns() || o.Outbid() || !o.Taken() || !o.Primary.Answers || !s.Reported() {
		return false
	}
	primary, fo := o.Observed(o.Primary), f.Failover()
	follows := s.Role == observe.RoleReplica && f.Same(s.Upstream, primary.Addr)
	handsOver := fo != nil && fo.Way == ledger.Switchover && f.Same(s.Addr, fo.From)
	beingPromoted := fo != nil && fo.State == ledger.Promoting && f.Same(s.Addr, fo.Candidate)
	told := u.Driver.Stage(s) == Sent
	if follows || told || handsOver || beingPromoted || s.Report.Run == primary.Report.Run || !s.Informed() {
		return false
	}
	useful := !o.Leased() && s.MinSync > 0 && !s.Hidden && !u.Judge.Survey.Of(s).Attached
	needed := o.Agreed.Set.Index(s.Report.Run) >= 0 || useful || fo == nil && o.CouldJoin(s)
	return needed && (s.OrderedAt == 0 || f.Timer.Due(s.OrderedAt+orderAgain))
}

// gather tells a stray server to follow the set's primary. The set is the authority for that, so the order is not held
// back by an epoch that the server has from another group.
func (u *SetUpdater) gather(s *classify.Server) {
	f := u.Judge.Fleet
	if u.strays(s.Server) && order(s.Server, &u.Judge.Owner.Primary.Addr, max(f.AgreedEpoch, s.RoleEpoch), nil) {
		s.OrderedAt = f.Now
		s.Event(env.Notice, "+sync-follow", "")
	}
}
