package monitor

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"valkey/frontend/timers"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/monitor/failover"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/warning"
)

// operate does what an operator asks, and answers.
func (m *Monitor) operate(ev Event) {
	answer := Answer{}
	switch ev := ev.(type) {
	case WatchPrimary:
		answer = Answer{Req: ev.Req, Err: m.add(ev)}
	case RemovePrimary:
		answer = Answer{Req: ev.Req, Err: m.with(ev.Name, m.remove)}
	case SetPrimary:
		answer = Answer{Req: ev.Req, Err: m.with(ev.Name, func(w *watch) error { return w.set(ev.Options) })}
	case ResetPrimaries:
		answer.Req = ev.Req
		for _, name := range ev.Names {
			if w := m.watches[name]; w != nil {
				w.reset()
				answer.N++
			}
		}
	case SetGlobal:
		answer.Req = ev.Req
		m.setGlobal(ev.Global)
	case SetTimings:
		answer.Req, m.world.Timings = ev.Req, ev.Timings
		m.touchAll()
		for _, l := range m.world.Links {
			l.Review()
		}
	case StartFailover:
		m.request(ev.Req, ev.Name, func(r request) { r.startFailover(ev, false) })
		return
	case RefreshReports:
		answer = Answer{Req: ev.Req, Err: m.with(ev.Name, (*watch).refreshReports)}
	case RehearseNow:
		m.request(ev.Req, ev.Name, func(r request) { r.rehearse(ev.IfStale) })
		return
	case PauseFailover:
		m.request(ev.Req, ev.Name, func(r request) { r.pause(ev) })
		return
	case ResumeFailover:
		m.request(ev.Req, ev.Name, request.resume)
		return
	case RecordTask:
		m.request(ev.Req, ev.Task.Name, func(r request) { r.recordTask(ev.Task) })
		return
	case AskVote:
		answer = Answer{Req: ev.Req, Vote: m.vote(ev)}
	case SimulateFailure:
		answer.Req, m.crashes = ev.Req, failover.Crashes{AfterElection: ev.AfterElection, AfterPromotion: ev.AfterPromotion}
	}
	m.world.Do(answer)
}

// with calls change on the state of the monitored primary with the given name, or returns ErrNoSuchPrimary.
func (m *Monitor) with(name string, change func(*watch) error) error {
	if m.watches[name] == nil {
		return ErrNoSuchPrimary
	}
	return change(m.watches[name])
}

func (w *watch) refreshReports() error {
	for n := range w.owner.Situation.Servers {
		w.owner.Observed(&w.owner.Situation.Servers[n]).RefreshReport()
	}
	w.fleet.Timer.Touch()
	return nil
}

// add watches another primary.
func (m *Monitor) add(ev WatchPrimary) error {
	switch {
	case m.watches[ev.Name] != nil:
		return ErrDuplicate
	case ev.Name == "", len(ev.Name) > nameBytesMax, ev.Quorum < 1,
		!m.world.Accepts(ev.Addr.Host), ev.Addr.Port < 1, ev.Addr.Port > 65535:
		return ErrBadValue
	}
	w := m.watch(Settings{Name: ev.Name, Addr: ev.Addr, Quorum: ev.Quorum})
	// As in stock Sentinel, the address given by the operator takes precedence, even over one with a newer epoch, until
	// the next hello.
	w.registration.toldUntil = m.world.Now + m.world.Timings.PublishPeriod
	m.world.Do(Save{})
	return nil
}

// remove stops watching a primary. The group learns of it as soon as it can be told.
func (m *Monitor) remove(w *watch) error {
	f := w.fleet
	f.Primary.Event(Warning, "-monitor", "")
	var absent []string
	// List the other watchers that are absent only while this sentinel is in contact with its group, since all seem absent
	// to a sentinel that is cut off.
	if p := w.registration.record(); p != nil && f.Standing.InContact {
		absent = slices.DeleteFunc(slices.Clone(p.Watchers), func(id string) bool {
			return id == f.ID || f.Peer(id) != nil && !f.Peer(id).Down()
		})
	}
	f.DropAll()
	w.registration.dropProbe()
	f.Timer.Stop()
	w.rehearsal.Answer()
	delete(m.watches, f.Name)
	m.pacer.Fleets = len(m.watches)
	m.registry.leave(f.Name, absent)
	f.Do(Save{})
	return nil
}

// setGlobal changes the settings of the sentinel itself.
func (m *Monitor) setGlobal(g Global) {
	was := m.world.Global
	m.world.Global = g
	for _, w := range m.inOrder() {
		if g.AnnounceIP != was.AnnounceIP || g.AnnouncePort != was.AnnouncePort {
			w.fleet.PublishNow()
		}
		for _, p := range w.fleet.Peers {
			if g.User != was.User || g.Pass != was.Pass {
				p.Reconnect()
			}
		}
	}
	m.world.Do(Save{})
}

// vote answers stock Sentinel's IS-PRIMARY-DOWN-BY-ADDR, and gives at most one vote per epoch. A sentinel that is or
// may be in a Raft group votes only for itself, since a stock sentinel that won an election could fail over
// independently of the group. The exception is a sentinel that has lost contact with its group, if the group can decide
// nothing without it.
func (m *Monitor) vote(ev AskVote) env.Vote {
	all := m.inOrder()
	n := slices.IndexFunc(all, func(w *watch) bool { return m.world.Same(w.fleet.Primary.Addr, ev.Addr) })
	if n < 0 {
		return env.Vote{Leader: "*"}
	}
	f, s := all[n].fleet, m.world.Standing
	groupless := m.standingSeen && !s.Formed && !s.Pledged && !s.Removed
	free := groupless || s.Needed && !s.InContact
	if ev.Epoch < observe.EpochMax && (ev.RunID == f.ID || free && f.IsID(ev.RunID)) {
		f.RaiseEpoch(ev.Epoch, f)
		if f.Config.LeaderEpoch < ev.Epoch && f.Epoch <= ev.Epoch {
			f.Vote(ev.RunID, ev.Epoch)
		}
	}
	v := env.Vote{Down: f.Primary.Down() && !f.Tilted, Leader: "*"}
	if ev.RunID != "*" && f.Voted != "" {
		v.Leader, v.Epoch = f.Voted, f.Config.LeaderEpoch
	}
	return v
}

// set applies options in order. It stops at the first invalid one, and keeps the changes before it.
func (w *watch) set(options []Option) error {
	f := w.fleet
	f.Timer.Touch()
	defer f.Do(Save{})
	for _, o := range options {
		if err := w.setOne(o); err != nil {
			return &OptionError{Option: o, Err: err}
		}
		if strings.EqualFold(o.Name, "auth-pass") {
			o.Value = "******"
		} else if o.Value2 != "" {
			o.Value += " " + o.Value2
		}
		f.Primary.Event(Warning, "+set", " "+o.Name+" "+o.Value)
	}
	return nil
}

func (w *watch) setOne(o Option) error {
	f, c := w.fleet, &w.fleet.Config
	if len(o.Value) > optionBytesMax || len(o.Value2) > optionBytesMax {
		return ErrBadValue
	}
	switch strings.ToLower(o.Name) {
	case "down-after-milliseconds":
		for s := range f.Servers {
			s.Review() // Links to sentinels pick up the new value with their next PING.
		}
		return setNumber(&c.DownAfter, o.Value, 1, millisecondsMax, time.Millisecond)
	case "failover-timeout":
		return setNumber(&c.FailoverTimeout, o.Value, 1, millisecondsMax, time.Millisecond)
	case "primary-reboot-down-after-period", "master-reboot-down-after-period":
		return setNumber(&c.RebootDownAfter, o.Value, 0, millisecondsMax, time.Millisecond)
	case "parallel-syncs":
		return setNumber(&c.ParallelSyncs, o.Value, 1, math.MaxInt32, 1)
	case "quorum":
		return setNumber(&c.Quorum, o.Value, 1, math.MaxInt32, 1)
	case "max-lag-bytes":
		defer warnUnsaved(f, o.Name, &c.MaxLagBytes, c.MaxLagBytes)
		return setNumber(&c.MaxLagBytes, o.Value, 0, math.MaxInt64, 1)
	case "crash-after-milliseconds":
		for s := range f.Servers {
			s.Review()
		}
		defer warnUnsaved(f, o.Name, &c.CrashAfter, c.CrashAfter)
		return setNumber(&c.CrashAfter, o.Value, 0, millisecondsMax, time.Millisecond)
	case "recover-within-milliseconds":
		for s := range f.Servers {
			s.Review()
		}
		return setRecoveryTime(&c.RecoverWithin, o.Value)
	case "failover-budget":
		defer warnUnsaved(f, o.Name, &c.Budget, c.Budget)
		return setBudget(&c.Budget, o.Value, o.Value2)
	case "move-from":
		return w.move.set(o.Value, o.Value2)
	case "notification-script":
		return w.setScript(&c.Notification, o.Value)
	case "client-reconfig-script":
		return w.setScript(&c.Reconfig, o.Value)
	case "auth-pass":
		w.setCredential(&c.Pass, o.Value)
	case "auth-user":
		w.setCredential(&c.User, o.Value)
	case "rename-command":
		w.rehearsal.Outdate()
		return rename(c.Renamed, o.Value, o.Value2)
	default:
		return ErrUnknownOption
	}
	return nil
}

// warnUnsaved warns, if setting has just been switched on, that it will not be added to the configuration file because
// stock Sentinel does not know it. was is the setting's previous value.
func warnUnsaved[T comparable](f *observe.Fleet, name string, setting *T, was T) {
	if off := *new(T); was == off && *setting != off {
		f.Log(warning.NotSaved.With(strings.ToLower(name), f.Name))
	}
}

func setRecoveryTime(setting *time.Duration, value string) error {
	ms, err := strconv.ParseInt(value, 10, 64)
	if err != nil || !timers.IsRecoveryTime(ms) {
		return ErrBadValue
	}
	*setting = time.Duration(ms) * time.Millisecond
	return nil
}

// setBudget parses a limit of failovers per window of seconds into budget. A limit of 0 removes the budget.
func setBudget(budget *Budget, failovers, seconds string) error {
	var b Budget
	if err := setNumber(&b.Failovers, failovers, 0, ledger.BudgetMax, 1); err != nil {
		return err
	}
	least := int64(min(b.Failovers, 1))
	if err := setNumber(&b.Window, seconds, least, int64(PauseMax/time.Second), time.Second); err != nil {
		return err
	}
	*budget = b
	if b.Failovers == 0 {
		*budget = Budget{}
	}
	return nil
}

func (w *watch) setScript(path *string, value string) error {
	if w.fleet.Global.DenyScriptsReconfig {
		return ErrScriptsDenied
	}
	*path = value
	return nil
}

// setCredential stores value in credential, and reconnects to the servers so that it is used at once.
func (w *watch) setCredential(credential *string, value string) {
	*credential = value
	w.registration.dropProbe()
	w.fleet.Mention(nil)
	for s := range w.fleet.Servers {
		s.Reconnect()
	}
}

// rename records in names that the servers know command by the name to. command must be ASCII, so that converting its
// case gives the same result everywhere.
func rename(names map[string]string, command, to string) error {
	from := strings.ToUpper(command)
	ascii := !strings.ContainsFunc(command, func(r rune) bool { return r > unicode.MaxASCII })
	if command == "" || to == "" || !ascii || names[from] == "" && len(names) >= renamesMax {
		return ErrBadValue
	}
	names[from] = to
	if from == strings.ToUpper(to) {
		delete(names, from)
	}
	return nil
}

// setNumber parses value, checks that it is between least and most, and stores it times unit in setting.
func setNumber[T ~int | ~int64 | ~uint64](setting *T, value string, least, most int64, unit T) error {
	n, err := strconv.ParseInt(value, 10, 64)
	if err != nil || n < least || n > most {
		return ErrBadValue
	}
	*setting = T(n) * unit
	return nil
}
