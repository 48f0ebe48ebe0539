package monitor

import (
	"fmt"
	"slices"
	"time"

	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/candidate"
	"valkey/sentinel/monitor/classify"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/monitor/failover"
	"valkey/sentinel/monitor/insync"
	"valkey/sentinel/monitor/members"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/monitor/outside"
	"valkey/sentinel/monitor/rehearsal"
	"valkey/sentinel/monitor/rollcall"
	"valkey/sentinel/monitor/verdict"
	"valkey/sentinel/warning"
)

// watch monitors one primary, as a pipeline of stages. Events only record what was observed and schedule the fleet's
// timer. Decisions are made in run, which passes through the stages in one direction.
type watch struct {
	fleet        *observe.Fleet
	survey       *classify.Survey
	move         *move
	owner        *insync.Owner
	rehearsal    *rehearsal.Rehearsal
	outsiders    *outside.Outsiders
	chooser      *candidate.Chooser
	pauses       *verdict.Pauses
	proposer     *env.Proposer
	registration *registration
	judge        *verdict.Judge
	driver       *failover.Driver
	corrector    *failover.Corrector
	setUpdater   *failover.SetUpdater
	registrar    *members.Registrar
	introducer   *members.Introducer
	archivist    *archivist
	diagnosis    *diagnosis
}

func (m *Monitor) newWatch(s Settings) *watch {
	w, r := &watch{}, m.registry
	f := r.world.Watch(s, w.run)
	w.fleet = f
	w.survey = classify.New(f)
	w.move = &move{fleet: f, survey: w.survey}
	w.proposer = &env.Proposer{Env: f.Env, Timer: f.Timer, Name: f.Name}
	w.owner = insync.New(f, w.survey)
	w.rehearsal = rehearsal.New(f, w.survey, w.owner, &m.pacer)
	w.outsiders, w.chooser = outside.New(f, w.survey), candidate.New(f, w.survey, w.owner)
	w.registration = &registration{fleet: f, survey: w.survey, registry: r, proposer: w.proposer}
	w.pauses = &verdict.Pauses{Fleet: f}
	w.judge = &verdict.Judge{
		Fleet: f, Survey: w.survey, Owner: w.owner, Outsiders: w.outsiders, Chooser: w.chooser, Pauses: w.pauses,
		Proposer: w.proposer,
	}
	w.driver = &failover.Driver{Judge: w.judge, Rehearsal: w.rehearsal, Crashes: &m.crashes}
	w.corrector = &failover.Corrector{Judge: w.judge}
	w.setUpdater = &failover.SetUpdater{Judge: w.judge, Driver: w.driver, Corrector: w.corrector}
	w.registrar, w.introducer = &members.Registrar{Judge: w.judge}, &members.Introducer{Fleet: f}
	w.archivist = &archivist{judge: w.judge, watches: m.watches}
	w.diagnosis = &diagnosis{
		fleet: f, owner: w.owner, rehearsal: w.rehearsal, outsiders: w.outsiders, chooser: w.chooser, pauses: w.pauses,
		registration: w.registration, census: m.census, roll: rollcall.New(m.caller, f, w.outsiders), move: w.move,
	}
	w.restored()
	return w
}

// run makes one pass through the stages of monitoring a primary, and does whatever is due. Each stage sets the fleet's
// timer for when it next needs to run.
func (w *watch) run() {
	f := w.fleet
	w.move.update()
	w.survey.Update()
	w.owner.Update()
	if !f.Tilted {
		w.judge.Examine()
	}
	w.rehearsal.Update()
	w.poll()
	w.outsiders.Update()

	// Follow and registration.run may change the primary. If they do, the servers' classification (w.survey) is out of
	// date, and the pipeline starts again.
	primary, agreed := f.Primary, f.Agreed
	// A sentinel that is out of contact cannot learn that a failover or its own REMOVE has ended, so it waits for neither.
	deciding := (f.Failover() != nil || w.registration.leaving()) && f.Standing.InContact || w.proposer.Pending()
	if !deciding && !w.owner.MayOutlastChoice() {
		w.outsiders.Follow()
		w.adoptResumed()
		w.move.follow()
	}
	w.registration.run()
	if f.Primary != primary || f.Agreed != agreed {
		f.Answered = nil
		f.Timer.Touch()
		return
	}

	w.rehearsal.Answer()
	w.judge.Propose()
	w.driver.Run()
	w.setUpdater.Run()
	if f.AgreedLevel < ledger.LevelStrict && w.owner.Active {
		w.registration.registry.upgradeTo(ledger.LevelStrict)
	}
	if f.AgreedLevel < ledger.LevelAlone && w.owner.Situation.WantsAlone() {
		w.registration.registry.upgradeTo(ledger.LevelAlone)
	}
	if f.AgreedLevel < ledger.LevelControl && f.Config.Budget.Failovers != 0 {
		w.registration.registry.upgradeTo(ledger.LevelControl)
	}
	w.corrector.Run()
	w.registrar.Run()
	w.introducer.Run(w.diagnosis.census.directoryOf(f))
	w.archivist.run()
	w.diagnosis.run()
	f.Answered = nil
}

// poll sends the INFO and status requests that are due, and publishes hellos.
func (w *watch) poll() {
	f := w.fleet
	for s := range w.survey.Servers {
		s.TendLiveness()
		s.Ask(w.judge.WitnessPeriod(s.Server, w.infoPeriod(s)))
		if s.CarriesHellos() && !s.IsBystander() {
			s.Publish(s.InFailover || w.driver.MayBePaused(s.Server))
		}
	}
	inConflict := w.registration.inConflict()
	for _, p := range f.Peers {
		p.RefreshOutlook()
		if !p.Member() || p.Replaced() || inConflict {
			w.outsiders.Ask(p)
		}
		if p.MyID != "" && (!p.Replaced() || w.welcomes(p)) {
			p.Publish(w.driver.MayBePaused(nil))
		}
	}
}

// welcomes reports whether to send hellos to the sentinel that now answers at the address of p under another id. That
// sentinel may belong to another fleet, and a stock sentinel would believe the hellos. So it gets them only in two
// cases. Either it watches a server of this fleet. Or it has lost its primary, as after a start from an old file, and
// is a stock sentinel or has replaced a member of the Raft group.
func (w *watch) welcomes(p *observe.Peer) bool {
	lost := p.View.Down || p.View.Disconnected
	return w.fleet.Includes(p.View.Addr) || lost && (p.Stock() || w.fleet.Standing.Has(p.ID))
}

// loadingPeriod is how often a deposed primary is asked whether it still loads. It can be demoted only afterwards, and
// the writes that it takes before that are lost.
const loadingPeriod = 50 * time.Millisecond

// infoPeriod is how often a server is asked for INFO: every ten seconds in a healthy fleet, every second in a degraded,
// strict or moving one, and down to every 10 ms in a failover.
func (w *watch) infoPeriod(s *classify.Server) time.Duration {
	f, degraded := w.fleet, min(w.fleet.Timings.InfoPeriod, time.Second)
	if s.IsPrimary() && !f.Deferred {
		// Poll often while the ledger (the sentinels' Raft-replicated state) may lack the primary's replication id, which it
		// must have before the primary dies. A primary gets a new id with its first replica. And an id that was heard before
		// the ledger recorded another is proposed only once it is heard again.
		unrecorded := s.NoReplicas || w.survey.Excludes(s.Server)
		// While a replica calls itself a primary, an operator may be swapping roles and point the primary at it at any
		// moment. That has to be seen soon, so that it is not undone by a correction.
		challenged := f.Failover() == nil && slices.ContainsFunc(w.survey.Replicas, w.challenges)
		if unrecorded || w.owner.Active || f.IsMoving() || challenged || s.UsersInDoubt() || s.SettingsInDoubt() {
			return w.driver.InfoPeriod(s.Server, degraded)
		}
		return w.driver.InfoPeriod(s.Server, f.Timings.InfoPeriod)
	}
	if s.InfoSent < f.FreshAfter || s.InfoAsked < f.MovedAt && f.HasDeposed(s.Server) {
		return 0
	}
	if s.Deposed && s.Loading && !s.Down() {
		return loadingPeriod
	}
	troubled := f.Primary.Down() || f.AgreedDown() || f.Failover() != nil
	odd := s.LinkDown != 0 || s.Role == observe.RolePrimary || s.Troubles[observe.AskingInfo].Found() || s.UsersInDoubt()
	if !s.IsPrimary() && (troubled || odd || w.owner.Active || f.IsMoving() || s.SettingsInDoubt()) {
		return w.driver.InfoPeriod(s.Server, degraded)
	}
	return w.driver.InfoPeriod(s.Server, f.Timings.InfoPeriod)
}

// challenges reports whether the replica s has made itself a rival primary since the last failover.
func (w *watch) challenges(s classify.Server) bool {
	return s.Role == observe.RolePrimary && s.InfoAsked > w.fleet.MovedAt && !s.Hidden && !s.Down() && !s.Deposed
}

// applied handles one change to the primary's state in the ledger (the sentinels' Raft-replicated state). It updates
// the monitor's stages, emits the events, and follows a new address.
func (w *watch) applied(ch ledger.Change) {
	f := w.fleet
	before := w.fleet.Failover()
	was := w.owner.Situation.Agreed
	w.proposer.Changed()
	w.pauses.Applied(ch)
	f.Timer.Touch()
	w.registration.refresh()
	if f.Agreed == nil {
		w.registration.follow("")
		w.driver.Forget()
		return
	}
	switch r := ch.Record.(type) {
	case *ledger.Lineage:
		w.survey.Outdate()
	case *ledger.Report:
		if p := f.Peer(ch.By); p != nil {
			p.ReportedAt = f.Now
		}
	case *ledger.Down:
		f.DownAgreedAt = f.Now
		f.Emit(Warning, "+odown", fmt.Sprintf("%s #quorum %d/%d", f.Current().LabelAsPrimary(), len(r.Counted), r.Quorum))
	case *ledger.Up:
		f.DownAgreedAt = 0
		f.Emit(Warning, "-odown", f.Current().LabelAsPrimary())
	case *ledger.Pause:
		f.Emit(Warning, "+pause", f.Current().LabelAsPrimary())
	case *ledger.Resume:
		f.Emit(Warning, "-pause", f.Current().LabelAsPrimary())
	case *ledger.Claim, *ledger.Issue, *ledger.Release:
		w.owner.Applied(r, was)
	case *ledger.Members:
		w.registrar.Applied()
	case *ledger.Archives:
		w.archivist.recordedAt = f.Now
	default:
		w.driver.Applied(r, before)
	}
	w.registration.follow(ch.By)
}

// restored resets the monitoring of this primary after the ledger (the sentinels' Raft-replicated state) was replaced
// as a whole.
func (w *watch) restored() {
	if !w.registration.registry.watches(w.fleet.Name) {
		// The ledger may now be another group's, where the remembered ids of the primary's entry (incarnations) mean nothing.
		w.registration.incarnation, w.registration.accepted = 0, 0
	}
	w.proposer.Changed()
	w.pauses.Forget()
	w.survey.Outdate()
	w.registration.follow("")
	w.driver.Restart()
	w.fleet.Timer.Touch()
}

// heard handles a hello about this primary. via is the server on which it was heard, or nil if it was sent directly.
func (w *watch) heard(h observe.Hello, via *classify.Server) {
	f := w.fleet
	if h.ID != f.ID && f.Peer(h.ID) == nil && !w.admits(h, via) {
		return
	}
	p := f.Heard(h)
	if p == nil {
		return
	}
	if h.ConfigEpoch > f.Config.ConfigEpoch && !p.Member() && f.Now-p.View.Asked >= f.Timings.AskPeriod {
		p.View.Asked = 0 // This non-member may have failed the primary over, so ask for its view at once.
		f.Timer.Touch()
	}
	if fo := w.driver.Driving(); fo != nil && fo.State == ledger.Following || w.outsiders.AnnouncesFailover(p) {
		f.Timer.Touch()
	}
}

// admits reports whether the hello h may add an unknown sentinel to the fleet. It may if it was heard on via, one of
// the fleet's servers. A hello that was sent directly may be meant for an earlier owner of this sentinel's address, so
// it must name a server of this fleet or come from a member of the Raft group. The exception is when this sentinel
// knows only a dead address from before a failover: it then has no other way to find its fleet.
func (w *watch) admits(h observe.Hello, via *classify.Server) bool {
	f, primary := w.fleet, w.fleet.Primary
	if via != nil {
		// The server via may not be this fleet's. Another server may have taken its address, and deliver hellos on a new
		// subscription while the old server's INFO still counts. Or via may refuse INFO. In both cases the hello must name a
		// server of this fleet.
		current := via.IsPrimary() || via.Informed() && via.LastGood >= via.SubscribedSince()
		return via.CarriesHellos() && (current || f.Includes(h.Primary))
	}
	dead := primary.InfoAt == 0 && (primary.Down() || primary.Troubles[observe.Connecting].Found())
	disputed := slices.ContainsFunc(f.Peers, func(p *observe.Peer) bool { return p.Hello.Primary != h.Primary })
	lost := dead && len(f.Replicas) == 0 && !disputed && h.ConfigEpoch > f.Config.ConfigEpoch
	return f.Includes(h.Primary) || f.Standing.Has(h.ID) || lost
}

// dropForeign hides s permanently if it belongs to another fleet. The evidence is the hello message h, received through
// s: it comes from another fleet's sentinel, and names s or the primary of s as its primary.
func (w *watch) dropForeign(s *classify.Server, h observe.Hello) {
	f, head := w.fleet, s.Addr
	if !s.Attached && !s.LedElsewhere || s.IsPrimary() || s.Hidden {
		return
	}
	if s.Role == observe.RoleReplica {
		head = s.Upstream
	}
	p := f.Peer(h.ID)
	ownFleet := h.Name == f.Name && (h.ID == f.ID || p != nil && (p.Member() || p.Shared))
	if !ownFleet && f.Same(h.Primary, head) {
		f.Warn(warning.OtherFleet.With(h.Primary.String()).About(s.Label()))
		s.Hidden = true
		f.Do(Save{})
		f.Timer.Touch()
	}
}

// reset forgets everything that this sentinel has discovered, but not what the Raft group has agreed.
func (w *watch) reset() {
	f, a := w.fleet, w.fleet.Address()
	f.DropAll()
	f.Primary = f.NewServer(a, observe.RolePrimary)
	f.Deferred = false
	f.DownAgreedAt = 0
	w.driver.Forget()
	w.chooser.Reset()
	f.Primary.Event(Warning, "+reset-master", "")
	if f.Agreed != nil {
		w.registration.recall()
	}
	for s := range f.Servers {
		s.Rest() // Delay the first dial, so that a script that checks after SENTINEL RESET finds nothing rediscovered yet.
	}
	f.Timer.Touch()
}
