package monitor

import (
	"cmp"
	"errors"
	"strings"
	"time"

	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/candidate"
	"valkey/sentinel/monitor/failover"
	"valkey/sentinel/warning"
)

const (
	// questionWaitMax is how long CKQUORUM waits for a dry run of a failover. It is below the one-second timeout of common
	// health checks, and above the time that a server needs to notice a firewall.
	questionWaitMax = 900 * time.Millisecond
	// rehearsalWaitMax is how long REHEARSE waits. It is long enough for both a name lookup and a dial to time out.
	rehearsalWaitMax = 8 * time.Second
)

// request is an operator's command about one primary that cannot be answered at once, usually because the group has to
// agree on an entry first. id is the number that the Answer repeats.
type request struct {
	*watch
	id uint64
}

// request calls run with a request for the named primary, or answers ErrNoSuchPrimary.
func (m *Monitor) request(id uint64, name string, run func(request)) {
	if w := m.watches[name]; w != nil {
		run(request{w, id})
	} else {
		m.world.Do(Answer{Req: id, Err: ErrNoSuchPrimary})
	}
}

func (r request) answer(err error, why string) { r.fleet.Do(Answer{Req: r.id, Err: err, Why: why}) }

// cutOff reports whether the group cannot be asked.
func (r request) cutOff() bool { return r.fleet.Agreed == nil || !r.fleet.Standing.InContact }

func (r request) noQuorum() { r.answer(ErrNoQuorum, r.diagnosis.noAuthority().String()) }

// conclude answers the request with the outcome of the log entry proposed for it. taken says whether the entry had its
// effect; if it was applied without effect, conclude answers with the error refusal.
func (r request) conclude(outcome error, taken bool, refusal error) {
	switch {
	case outcome == nil && !taken:
		r.answer(refusal, "")
	case outcome == nil || errors.Is(outcome, ErrUnknownOutcome):
		r.answer(outcome, "")
	default:
		r.noQuorum()
	}
}

// then returns the callback for a preliminary step of the request, such as an Upgrade or a Confirm. The callback
// answers with an error if the step failed or the primary was removed. Otherwise it calls next, which must check
// everything afresh.
func (r request) then(next func()) func(error) {
	return func(err error) {
		switch {
		case r.fleet.Timer.Stopped():
			r.answer(ErrNoSuchPrimary, "")
		case err != nil || r.cutOff():
			r.noQuorum()
		default:
			next()
		}
	}
}

// upgrade raises the ledger's format level to the one that failover pauses and targeted failovers need, and then calls
// again. Raising the level cannot be undone, so it is left to the first command that needs it.
func (r request) upgrade(feature string, again func()) {
	if w := r.registration.registry.unsupported(feature, ledger.LevelControl); w.Found() {
		r.answer(ErrUnsupported, w.String())
		return
	}
	r.fleet.Propose(r.then(again), &ledger.Upgrade{Level: ledger.LevelControl})
}

// rehearse starts a dry run of a failover and a roll call of the sentinels, and answers when both have ended or timed
// out. With ifStale, a recent dry run is enough.
func (r request) rehearse(ifStale bool) {
	pending := 2
	done := func() {
		pending--
		if pending == 0 {
			r.answer(nil, "")
		}
	}
	r.diagnosis.roll.Call(done)
	if ifStale {
		r.rehearsal.Ask(questionWaitMax, done)
	} else {
		r.rehearsal.Await(rehearsalWaitMax, done)
	}
}

// startFailover begins a failover. A planned one gets a dry run first, so that a refusal reaches the operator as the
// command's reply.
func (r request) startFailover(ev StartFailover, rehearsed bool) {
	f := r.fleet
	kind := ledger.Manual
	targeted := ev.Target != ledger.Addr{}
	if ev.Coordinated {
		kind = ledger.Coordinated
	} else if ev.Force {
		kind = ledger.Forced
	}
	choice := r.chooser.Choose(0, ev.Force).Only(ev.Target)
	obstacle := r.owner.Obstacle().Kind
	choosesData := len(r.owner.Situation.Diverged()) > 0 || obstacle == warning.SyncDamaged ||
		obstacle == warning.SyncUnfit || obstacle == warning.SyncLoneLost
	rehearse := func() {
		r.rehearsal.Await(failover.RequestRehearsalMax, func() { r.then(func() { r.startFailover(ev, true) })(nil) })
	}
	switch why := failover.WhyNoSwitchover(f.Primary); {
	case ev.Force && targeted && !choosesData:
		r.answer(ErrForcedTarget, "")
	case ev.Force && r.cutOff() && (f.Failover() != nil || choice.Best != nil):
		r.noQuorum() // On this error the shell forms a new group for FORCE.
	case f.Failover() != nil || r.driver.Requested:
		r.answer(ErrInProgress, "")
	case ev.Coordinated && why != "":
		r.answer(ErrNoGoodPrimary, why)
	case ev.Force && f.AgreedLevel < 2 && !r.cutOff():
		r.answer(ErrOlderMember, "")
	case ev.Force && choosesData:
		r.forceClaim(ev.Target)
	case choice.Best == nil && !rehearsed && !ev.Force && !r.cutOff():
		rehearse() // A dry run reads INFO again. A replica may have become fit since the last, as by finishing a sync.
	case targeted && choice.Best == nil:
		r.answer(ErrNoGoodReplica, warning.UnfitTarget.With(ev.Target.String(), choice.Unfit).String())
	case ev.Force && (r.owner.Situation.Promised() || r.owner.NeedsChoice()) && choice.Best == nil:
		r.forceClaim(ledger.Addr{})
	case choice.Best == nil:
		r.answer(ErrNoGoodReplica, cmp.Or(r.owner.Obstacle(), r.chooser.Obstacle()).String())
	case r.cutOff():
		r.noQuorum()
	case targeted && f.AgreedLevel < ledger.LevelControl:
		r.upgrade("FAILOVER TO", func() { r.startFailover(ev, rehearsed) })
	case !kind.TriesSwitchover() || why != "":
		r.proposeFailover(kind, choice, targeted)
	case !rehearsed:
		rehearse()
	default:
		if plan := failover.NewPlan(r.rehearsal, choice); plan.Refusal.Found() {
			r.answer(ErrNoGoodReplica, plan.Refusal.String())
		} else {
			r.proposeFailover(kind, plan.Choice, targeted)
		}
	}
}

// proposeFailover proposes the Intent for a failover of the given kind. With targeted, only choice.Best may be
// promoted.
func (r request) proposeFailover(kind ledger.Kind, choice candidate.Choice, targeted bool) {
	intent := r.judge.Intent(kind)
	r.driver.Requested = true
	r.driver.Begun = nil
	if targeted {
		intent.Target = choice.Best.Addr
	}
	r.fleet.Propose(func(err error) {
		fo := cmp.Or(r.driver.Driving(), r.driver.Begun)
		r.driver.Requested = false
		// The entry has no effect if another failover began first.
		r.conclude(err, fo != nil && fo.Target == intent.Target, ErrInProgress)
	}, intent)
}

// forceClaim carries out FAILOVER FORCE in strict mode: the group claims the right to issue in-sync sets from only the
// servers that answer. If the newest data among them is not the primary's, a failover follows by itself. A non-zero
// target becomes the primary whether or not its data is the newest.
func (r request) forceClaim(target ledger.Addr) {
	if r.fleet.Agreed == nil {
		r.noQuorum()
		return
	}
	record, obstacle := r.owner.Force()
	if target != (ledger.Addr{}) {
		record, obstacle = r.owner.ForceTo(target)
	}
	if obstacle.Found() {
		r.answer(ErrNoGoodReplica, obstacle.String())
		return
	}
	if r.cutOff() {
		r.noQuorum()
		return
	}
	r.fleet.Propose(func(err error) {
		agreed := r.owner.Situation.Agreed
		taken := agreed.Claim != nil && agreed.Claim.Forced || agreed.Claim == nil && !agreed.InForce()
		if taken && err == nil {
			r.driver.FinishForce(record)
		}
		// The entry has no effect if another entry about the in-sync set came first.
		r.conclude(err, taken, ErrInProgress)
	}, r.driver.WithEpoch(record)...)
}

// pause proposes a Pause, which suspends automatic failovers.
func (r request) pause(ev PauseFailover) {
	switch f := r.fleet; {
	case ev.For < 0 || ev.For > PauseMax || len(ev.Reason) > ledger.ReasonBytesMax:
		r.answer(ErrBadValue, "")
	case r.cutOff():
		r.noQuorum()
	case f.AgreedLevel < ledger.LevelControl:
		r.upgrade("PAUSE", func() { r.pause(ev) })
	default:
		r.enter(&ledger.Pause{Ref: f.Agreed.Ref, Terms: ledger.Terms{For: ev.For, Reason: strings.TrimSpace(ev.Reason)}})
	}
}

// resume ends a pause, if there is one. Another sentinel may have answered PAUSE before its entry was applied here, so
// the group is asked first.
func (r request) resume() {
	if r.cutOff() {
		r.noQuorum()
		return
	}
	r.fleet.Confirm(r.then(func() {
		if p := r.fleet.Agreed; p.Paused != nil {
			r.enter(&ledger.Resume{Ref: p.Ref})
		} else {
			r.answer(nil, "")
		}
	}))
}

func (r request) recordTask(t ledger.Task) {
	if r.cutOff() {
		r.noQuorum()
		return
	}
	t.Ref = r.fleet.Agreed.Ref
	r.enter(&t)
}

// enter proposes record to the group's log and answers the request. The record is assumed to have taken effect if this
// sentinel still watches the same registration ([ledger.Ref]) of the primary afterwards.
func (r request) enter(record ledger.Record) {
	f, ref := r.fleet, r.fleet.Agreed.Ref
	f.Propose(func(err error) { r.conclude(err, f.Agreed != nil && f.Agreed.Ref == ref, ErrNoSuchPrimary) }, record)
}
