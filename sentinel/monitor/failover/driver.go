// Package failover is the last stage of the monitor, and the only one that gives servers orders. Driver carries an
// agreed failover out, Corrector repairs roles between failovers, and SetUpdater does the work of strict mode. It is
// pure.
//
// Start reading at Driver.
package failover

import (
	"strings"
	"time"

	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/monitor/rehearsal"
	"valkey/sentinel/monitor/verdict"
	"valkey/sentinel/warning"
)

const (
	// choosePeriod is the INFO period for replicas while a candidate is being chosen.
	choosePeriod = 20 * time.Millisecond
	// promotePeriod is the INFO period for the candidate while it is being promoted.
	promotePeriod = 10 * time.Millisecond
	// switchoverPeriod replaces promotePeriod during a switchover. It is longer, so that scripts can see that state.
	switchoverPeriod = 30 * time.Millisecond
	// followPeriod is the INFO period for servers that are told to follow the new primary, or to hand over.
	followPeriod = 100 * time.Millisecond

	// chooseWait is how long the driver waits for replicas that have not answered, if it already has a candidate.
	chooseWait = 200 * time.Millisecond
	// unsureWait replaces chooseWait if the candidate has lost its replication id or its data. So it does if a strict
	// candidate needs the late replica, which would take a full sync if it were ahead.
	unsureWait = time.Second
	// connectWait is how long the driver waits for any candidate at all, and for the two sides of a switchover to connect.
	connectWait = 2 * time.Second
	// announceMax is how long the driver waits for the other sentinels to announce the new address before it disconnects
	// clients.
	announceMax = 200 * time.Millisecond

	// orderAgain is the delay before an order is repeated to a server that has not obeyed.
	orderAgain = time.Second
	// switchoverAgain is the delay before a switchover is retried that failed because the candidate was not connected.
	switchoverAgain = 100 * time.Millisecond
	// switchoverMax is how long a plain FAILOVER tries a switchover before it falls back to a promotion.
	switchoverMax = 5 * time.Second

	// driverSilence is how long a driver may leave PINGs unanswered before another sentinel takes over.
	driverSilence = 2 * time.Second
	// driverBroken is how long the connection to a driver may be broken before another sentinel takes over.
	driverBroken = 250 * time.Millisecond
)

// Driver is this sentinel's part in the failovers of one primary: it carries a failover out (drives it), or stands by
// to take over from the sentinel that does.
//
// The state of a failover is in the ledger, and only an entry changes it:
//
//	          Intent             Candidate              Promoted              End
//	(none) ----------> Choosing -----------> Promoting ----------> Following -----> (none)
//	                      |                   |     ^
//	                      |                   +-----+ Fallback: the switchover is given up
//	                      +------ Abort ------+
//
// Run does what the current state requires. A Driver keeps only its progress within one state, and each step may be
// repeated. So after a crash or a Takeover, the next driver starts the state again.
//
// Intent and Takeover give the driver a fence, the entry's index, and the ledger refuses records with an older one.
// Servers know nothing of fences. So before it gives orders, the driver asks the group to confirm that it still drives;
// see fenced. An order can still arrive late. Within its epoch that is harmless, since the candidate is the same. In a
// later epoch it creates a second primary that no sentinel names, which the Corrector turns back into a replica. A
// server that knows epochs refuses such an order.
type Driver struct {
	// Judge decides when the primary is down. It also gives access to the fleet and the monitor's other state.
	Judge     *verdict.Judge
	Rehearsal *rehearsal.Rehearsal
	Crashes   *Crashes
	// Requested is set while this sentinel's proposal to start a planned failover (an Intent) awaits its outcome.
	Requested bool
	// Begun is the last failover that began with this sentinel as its driver. It is kept because the failover may already
	// be over when this sentinel hears that its proposal to start it (Intent) was accepted.
	Begun *ledger.Failover

	state    step
	takeover verdict.Turn
	// handOverEpoch is the epoch of a failover in which this sentinel promoted the replica with a higher offset instead of
	// the one with a better priority; 0 for none. handOver later switches to the latter.
	handOverEpoch ledger.Epoch
	// forcedUntil is the time until which an operator's FORCE may still start a failover; see FinishForce.
	forcedUntil time.Duration
	// choosesUntil is the time until which that FORCE may still record its choice of a primary.
	choosesUntil time.Duration
	// carriedUntil is the time until which a front port is taken to carry sessions through a move.
	carriedUntil time.Duration
}

// Crashes are the steps after which SENTINEL SIMULATE-FAILURE ends the driver's process.
type Crashes struct{ AfterElection, AfterPromotion bool }

// step is the driver's progress within one state of the failover. It is reset for each new state or driver.
type step struct {
	// since is when this sentinel applied the entry that began the state, or named its driver.
	since time.Duration
	// volunteered is set if this process proposed the planned failover or the Takeover itself; false after a restart.
	volunteered bool
	// confirming is set while the group is being asked whether this sentinel still drives.
	confirming bool
	// detached is set, during the step Choosing, once the in-sync replicas were told to stop reading the old primary's
	// stream.
	detached bool
	// detaching counts the in-sync replicas that have yet to answer the order to stop reading the old primary's stream.
	detaching int
	// sentAt is when the order to promote or to switch over was last sent; 0 if it has not been.
	sentAt time.Duration
	// switching is set once the switchover has been sent, and must not be repeated.
	switching bool
	// refusal is the error of a promotion or switchover that was refused and will not be retried.
	refusal string
	// calledOff is set once the old primary was told to abort the switchover.
	calledOff bool
	// heldAt is when the front ports have confirmed a hold or a pause, or 0.
	heldAt time.Duration
	// separatesSince is when the order of awaitsSubscribers was sent, or 0. isSeparated is set once that is answered.
	separatesSince time.Duration
	isSeparated    bool
	// killed is set, during the step Following, once the clients were disconnected after a switchover, or need not be.
	killed bool

	// progress tracks, during the step Following, how far each server has got in replicating from the new primary.
	progress map[*observe.Server]progress
}

// Driving is the failover that this sentinel drives, nil for none.
func (d *Driver) Driving() *ledger.Failover {
	if f := d.Judge.Fleet; f.Failover() != nil && f.Failover().Driver == f.ID {
		return f.Failover()
	}
	return nil
}

// Run takes the failover's next step if this sentinel is its driver. Otherwise it checks whether the driver has to be
// replaced.
func (d *Driver) Run() {
	f, fo := d.Judge.Fleet, d.Judge.Fleet.Failover()
	if !f.Standing.InContact {
		d.takeover = verdict.Turn{}
	}
	if fo == nil {
		d.handOver()
		d.startForced()
	}
	d.proposeChoice()
	if fo == nil || !d.Judge.Proposer.Ready() {
		return
	}
	// No client is waiting for a planned failover that has not touched a server yet. If the sentinel driving it has
	// crashed or stopped watching, an operator may be about to rearrange the servers, so nobody resumes it until
	// driverSilence has passed.
	urgent := f.AgreedDown() || f.Primary.Down() || f.Primary.Stopping
	harmless := fo.State == ledger.Choosing && fo.Kind.TriesSwitchover() && !urgent
	switch {
	case harmless && !d.state.volunteered && !f.Timer.Due(d.state.since+driverSilence):
	case fo.Driver != f.ID:
		if why := d.driverFault(fo); d.takeover.Come(f, why != "", 0) {
			d.Judge.Proposer.Offer(&ledger.Takeover{Ref: f.Agreed.Ref, Fence: fo.Fence, Why: why})
		}
	case fo.State == ledger.Choosing:
		d.choose(fo)
	case fo.State == ledger.Promoting:
		d.promote(fo)
	default:
		d.reconfigure(fo)
	}
}

// driverFault returns why the other sentinel that drives fo should be replaced, or "". Answering PINGs is not enough to
// stay the driver: a sentinel whose disk hangs answers for ever, and makes no progress.
func (d *Driver) driverFault(fo *ledger.Failover) string {
	f, p := d.Judge.Fleet, d.Judge.Fleet.Peer(fo.Driver)
	allowed := [...]time.Duration{
		ledger.Choosing: connectWait + chooseWait, ledger.Promoting: max(f.Config.FailoverTimeout, switchoverMax),
		ledger.Following: announceMax + f.Config.FailoverTimeout,
	}[fo.State]
	switch {
	case !f.Agreed.Watches(fo.Driver):
		return "it watches no more"
	case f.Timer.Due(d.state.since + allowed + driverSilence):
		return "it made no progress"
	case p == nil && f.Timer.Due(d.state.since+driverSilence):
		return "it is not known here"
	case !f.Timer.Due(d.state.since + driverBroken), !d.couldDrive(fo):
		// Do not take over yet. Either the driver's recent ledger entry shows that it is alive, even if it is unreachable
		// from here, or this sentinel cannot reach the server that the next step needs.
	case p != nil && p.LostAt != 0 && f.Timer.Due(p.LostAt+driverBroken),
		p != nil && p.PingSince != 0 && f.Timer.Due(p.PingSince+driverSilence):
		return "no contact"
	}
	return ""
}

// couldDrive reports whether this sentinel can reach the server that the next step of fo needs. If not, it would take
// over only to abort.
func (d *Driver) couldDrive(fo *ledger.Failover) bool {
	if fo.State == ledger.Choosing {
		return d.Judge.Chooser.Choose(0, fo.Kind == ledger.Forced).Only(fo.Target).Best != nil
	}
	s := d.Judge.Fleet.Replica(fo.Candidate)
	return s == nil || !s.Down() || d.Judge.Fleet.Timer.Due(d.state.since+driverSilence)
}

// fenced calls act once the group has confirmed that this sentinel still drives fo in the same state. The function
// possible must return true both before and after the confirmation. Otherwise a later run tries again.
func (d *Driver) fenced(fo *ledger.Failover, possible func() bool, act func()) {
	f := d.Judge.Fleet
	if d.state.confirming || !possible() {
		return
	}
	d.state.confirming = true
	f.Confirm(func(err error) {
		if !d.stillAt(fo) || f.Timer.Stopped() {
			return
		}
		d.state.confirming = false
		f.Timer.Touch()
		if err != nil {
			d.Judge.Proposer.Pause(env.RetryDelay)
		} else if possible() {
			act()
		}
	})
}

// stillAt reports whether this sentinel drives, and the failover has not moved on from fo.
func (d *Driver) stillAt(fo *ledger.Failover) bool {
	now := d.Driving()
	return now != nil && now.Fence == fo.Fence && now.State == fo.State && now.Way == fo.Way
}

// Applied reacts to a record about this primary that the ledger has just applied: it emits stock Sentinel's events, and
// enters the failover's next state. before is the failover as it was until that record.
func (d *Driver) Applied(r ledger.Record, before *ledger.Failover) {
	f, driving := d.Judge.Fleet, d.Driving() != nil
	switch r := r.(type) {
	case *ledger.Intent:
		d.begun(f.Failover())
	case *ledger.Takeover:
		d.Restart()
		if driving {
			f.FreshAfter, d.state.volunteered = f.Now, true
			f.Log(warning.DriverReplaced.With(f.Primary.Label(), r.Why))
		}
	case *ledger.Candidate:
		d.Restart()
		f.Candidate = f.EnsureReplica(r.Addr)
		f.Candidate.Reveal()
		if driving {
			f.Candidate.Event(env.Warning, "+selected-slave", "")
			f.Candidate.Event(env.Notice, "+failover-state-send-slaveof-noone", "")
		}
	case *ledger.Fallback:
		d.Restart()
		if driving {
			f.Log(warning.NoSwitchover.With(r.Why))
		}
	case *ledger.Promoted:
		d.promoted(f.Failover())
	case *ledger.Abort:
		d.aborted(before, r.Why)
	case *ledger.End:
		if before != nil && before.Driver == f.ID {
			if r.TimedOut {
				f.Primary.Event(env.Warning, "+failover-end-for-timeout", "")
			}
			f.Primary.Event(env.Warning, "+failover-end", "")
		}
		if f.Deferred {
			f.SwitchTo(f.Agreed.Addr)
		}
		d.Forget()
	}
}

func (d *Driver) begun(fo *ledger.Failover) {
	f := d.Judge.Fleet
	d.forcedUntil = 0
	d.Restart()
	if fo.Kind == ledger.Automatic && !d.Judge.Chooser.Retrying() {
		d.Judge.Outsiders.PassOver()
	}
	if fo.Driver != f.ID {
		f.Vote(fo.Driver, fo.Epoch)
		return
	}
	f.Primary.Event(env.Warning, "+try-failover", "")
	f.Vote(fo.Driver, fo.Epoch)
	d.state.volunteered = d.Requested
	d.Begun = fo
	if !f.Primary.Down() || f.FreshAfter == 0 {
		f.FreshAfter = f.Now
	}
	f.Primary.Event(env.Warning, "+elected-leader", "")
	if d.Crashes.AfterElection {
		f.Do(env.Crash{})
	}
	f.Primary.Event(env.Warning, "+failover-state-select-slave", "")
}

// promoted handles the Promoted record, and announces the new primary. Other sentinels switch to it at once, but the
// driver defers its "+switch-master"; see [observe.Fleet.Deferred].
func (d *Driver) promoted(fo *ledger.Failover) {
	f := d.Judge.Fleet
	d.Restart()
	d.Judge.Chooser.Reset()
	f.MovedAt, f.DownAgreedAt = f.Now, 0
	if fo.Driver == f.ID && !f.Same(f.Primary.Addr, fo.Candidate) {
		f.Candidate = f.EnsureReplica(fo.Candidate)
		f.Deferred = true
		f.Config.ConfigEpoch = fo.Epoch
		f.Do(env.Save{})
		f.Candidate.Event(env.Warning, "+promoted-slave", "")
		if d.Crashes.AfterPromotion {
			f.Do(env.Crash{})
		}
		f.Primary.Event(env.Warning, "+failover-state-reconf-slaves", "")
		f.Reconfigure("leader", fo.From, fo.Candidate)
	}
	f.PublishNow()
}

// aborted handles an Abort record. why has the form "word: cause", where word completes the name of stock Sentinel's
// -failover-abort- event, and the cause is optional.
func (d *Driver) aborted(fo *ledger.Failover, why string) {
	f := d.Judge.Fleet
	word, cause, _ := strings.Cut(why, ": ")
	drove := fo != nil && fo.Driver == f.ID
	if drove {
		f.Primary.Event(env.Warning, "-failover-abort-"+word, "")
		if cause != "" {
			f.Log(warning.FailoverAborted.With(f.Primary.Label(), cause))
		}
	}
	// A candidate that has refused one sentinel's order would refuse the others' too, so each sentinel records the
	// refusal.
	if _, refusal, found := strings.Cut(cause, observe.RefusedOrder+": "); found && f.Candidate != nil {
		refusal, _, _ = strings.Cut(refusal, "; ")
		f.Candidate.NoteRefusal(refusal, true)
	}
	d.Forget()
	d.Judge.Chooser.Failed(drove || word != noCandidate)
}

// Restart resets the driver's progress, so that the current state of the failover starts from its beginning.
func (d *Driver) Restart() {
	d.state, d.takeover = step{since: d.Judge.Fleet.Now, progress: map[*observe.Server]progress{}}, verdict.Turn{}
}

// Forget clears the state that the driver and the fleet keep only during a failover.
func (d *Driver) Forget() {
	d.Restart()
	d.Judge.Fleet.FreshAfter, d.Judge.Fleet.Candidate = 0, nil
}

// InfoPeriod shortens the period of INFO for a server whose answer the driver is waiting for.
func (d *Driver) InfoPeriod(s *observe.Server, period time.Duration) time.Duration {
	f := d.Judge.Fleet
	switch fo := d.Driving(); {
	case fo == nil:
	case fo.State == ledger.Choosing && s.InfoAsked < f.FreshAfter && !s.IsPrimary():
		return min(period, choosePeriod)
	case fo.State == ledger.Promoting && f.Same(s.Addr, fo.Candidate):
		return min(period, [...]time.Duration{ledger.Promote: promotePeriod, ledger.Switchover: switchoverPeriod}[fo.Way])
	case fo.State == ledger.Promoting && d.state.switching && s.IsPrimary():
		return min(period, followPeriod)
	case fo.State == ledger.Following && d.state.progress[s].stage != Done && s != f.Candidate:
		return min(period, followPeriod)
	}
	return period
}

// MayBePaused reports whether hellos to s should be held back because a switchover may have paused writes. A PUBLISH
// would block with the writers, make the server look silent, and delay the command that ends the pause. s is nil for a
// hello to another sentinel.
func (d *Driver) MayBePaused(s *observe.Server) bool {
	f, fo := d.Judge.Fleet, d.Judge.Fleet.Failover()
	if fo == nil || !fo.Kind.TriesSwitchover() {
		return false
	}
	isOldPrimary := s != nil && f.Same(s.Addr, fo.From)
	if !f.Standing.InContact { // the failover may never end, so hellos must resume for new sentinels to find this one
		return isOldPrimary && f.Now < d.state.since+max(f.Config.FailoverTimeout, switchoverMax)
	}
	isPaused := isOldPrimary || s != nil && keepsNoSessions(s)
	return fo.State != ledger.Following || fo.Way == ledger.Switchover && !d.state.killed && isPaused
}

// StateName returns stock Sentinel's name for the state of fo, as the field failover-state shows it.
func (d *Driver) StateName(fo *ledger.Failover) string {
	if fo.State == ledger.Promoting && d.Driving() != nil && d.state.sentAt == 0 {
		return "send_slaveof_noone"
	}
	return [...]string{"select_slave", "wait_promotion", "reconf_slaves"}[fo.State]
}
