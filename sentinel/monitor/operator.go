package monitor

import (
	"errors"
	"strconv"
	"strings"
	"time"
	"unicode"

	"valkey/sentinel/ledger"
)

// operate does what an operator asks, and answers.
func (m *Monitor) operate(ev Event) {
	switch ev := ev.(type) {
	case WatchPrimary:
		m.do(Answer{Req: ev.Req, Err: m.begin(ev)})
	case RemovePrimary:
		m.do(Answer{Req: ev.Req, Err: m.remove(ev.Name)})
	case ResetPrimaries:
		n := 0
		for _, name := range ev.Names {
			if w := m.primaries[name]; w != nil {
				w.reset()
				n++
			}
		}
		m.do(Answer{Req: ev.Req, N: n})
	case SetPrimary:
		m.do(Answer{Req: ev.Req, Err: m.set(ev)})
	case SetGlobal:
		m.setGlobal(ev.Global)
		m.do(Answer{Req: ev.Req})
	case SetTimings:
		m.timings = ev.Timings
		m.touchAll()
		for _, l := range m.links {
			l.touch()
		}
		m.do(Answer{Req: ev.Req})
	case StartFailover:
		m.start(ev)
	case AskVote:
		m.do(Answer{Req: ev.Req, Vote: m.askVote(ev)})
	case SimulateFailure:
		m.crashAfter.election, m.crashAfter.promotion = ev.AfterElection, ev.AfterPromotion
		m.do(Answer{Req: ev.Req})
	}
}

// begin watches another primary.
func (m *Monitor) begin(ev WatchPrimary) error {
	switch {
	case m.primaries[ev.Name] != nil:
		return ErrDuplicate
	case len(ev.Name) > nameBytesMax || ev.Name == "" || !m.takes(ev.Addr.Host) || ev.Quorum < 1,
		ev.Addr.Port < 1, ev.Addr.Port > 65535:
		return ErrBadValue
	}
	w := m.watch(Settings{Name: ev.Name, Addr: ev.Addr, Quorum: ev.Quorum})
	w.toldUntil = m.now + m.timings.PublishPeriod // a stock sentinel has as long, until the next hello
	m.event(Warning, "+monitor", w.primary, " quorum %d", w.quorum)
	m.do(Save{})
	return nil
}

// remove watches one no more. The group learns of it as soon as it can be told.
func (m *Monitor) remove(name string) error {
	w := m.primaries[name]
	if w == nil {
		return ErrNoSuchPrimary
	}
	m.event(Warning, "-monitor", w.primary, "")
	var absent []string
	if p := m.agreed[name]; p != nil {
		for _, id := range p.Watchers {
			if s := w.sentinel(id); id != m.id && (s == nil || s.down()) {
				absent = append(absent, id)
			}
		}
	}
	w.drop()
	if m.watchedByMe(name) {
		m.leave(name, absent)
	}
	m.do(Save{})
	return nil
}

// reset forgets everything that was found out about the primary, but not what is agreed.
func (w *watched) reset() {
	m := w.m
	for i := range w.everyone {
		i.drop()
	}
	addr := w.address()
	w.replicas, w.sentinels, w.heard, w.deferred = nil, nil, "", false
	w.primary = w.newInstance(Primary, addr, "")
	w.forgetFailover()
	w.downAgreed, w.fruitless, w.startAfter = 0, 0, 0
	m.event(Warning, "+reset-master", w.primary, "")
	if p := w.agreed(); p != nil {
		w.recall(p)
	}
	w.touch()
}

// set changes settings from left to right; those before a wrong one stay changed.
func (m *Monitor) set(ev SetPrimary) error {
	w := m.primaries[ev.Name]
	if w == nil {
		return ErrNoSuchPrimary
	}
	defer m.do(Save{})
	for _, o := range ev.Options {
		if err := w.setOne(o); err != nil {
			return &OptionError{Option: o, Err: err}
		}
		shown := " " + o.Name + " " + o.Value
		switch {
		case strings.EqualFold(o.Name, "auth-pass"):
			shown = " " + o.Name + " ******"
		case o.Value2 != "":
			shown += " " + o.Value2
		}
		m.event(Warning, "+set", w.primary, "%s", shown)
	}
	return nil
}

// setOne changes one setting.
func (w *watched) setOne(o Option) (err error) {
	defer w.touch()
	if len(o.Value) > optionBytesMax || len(o.Value2) > optionBytesMax {
		return ErrBadValue
	}
	switch strings.ToLower(o.Name) {
	case "down-after-milliseconds":
		err = milliseconds(&w.downAfter, o.Value, 1)
		for i := range w.everyone {
			i.link.touch()
		}
		return err
	case "failover-timeout":
		return milliseconds(&w.failoverTimeout, o.Value, 1)
	case "primary-reboot-down-after-period", "master-reboot-down-after-period":
		return milliseconds(&w.rebootDownAfter, o.Value, 0)
	case "parallel-syncs":
		return positive(&w.parallelSyncs, o.Value)
	case "quorum":
		return positive(&w.quorum, o.Value)
	case "max-lag-bytes":
		n, err := strconv.ParseUint(o.Value, 10, 63)
		if err != nil {
			return ErrBadValue
		}
		if w.maxLagBytes == 0 && n != 0 {
			w.m.do(Note{Warning, "max-lag-bytes of " + w.name + " holds until this sentinel ends, unless its file has a line " +
				"of that name: none is added that a stock sentinel would refuse"})
		}
		w.maxLagBytes = n
	case "notification-script", "client-reconfig-script":
		if w.m.global.DenyScriptsReconfig {
			return ErrScriptsDenied
		}
		if strings.EqualFold(o.Name, "notification-script") {
			w.notification = o.Value
		} else {
			w.reconfig = o.Value
		}
	case "auth-pass":
		w.pass = o.Value
		w.reconnect()
	case "auth-user":
		w.user = o.Value
		w.reconnect()
	case "rename-command":
		from := strings.ToUpper(o.Value)
		_, had := w.rename[from]
		switch {
		case o.Value == "" || o.Value2 == "" || !ascii(o.Value) || !had && len(w.rename) >= renamesMax:
			return ErrBadValue
		case from == strings.ToUpper(o.Value2):
			delete(w.rename, from)
		default:
			w.rename[from] = o.Value2
		}
	default:
		return ErrUnknownOption
	}
	return nil
}

// ascii tells whether a text has only bytes whose case is the same everywhere.
func ascii(s string) bool {
	return strings.IndexFunc(s, func(r rune) bool { return r > unicode.MaxASCII }) < 0
}

func milliseconds(d *time.Duration, s string, least int64) error {
	ms, err := strconv.ParseInt(s, 10, 64)
	if err != nil || ms < least || ms > millisecondsMax {
		return ErrBadValue
	}
	*d = time.Duration(ms) * time.Millisecond
	return nil
}

func positive(n *int, s string) error {
	v, err := strconv.Atoi(s)
	if err != nil || v < 1 || v > 1<<31-1 {
		return ErrBadValue
	}
	*n = v
	return nil
}

// reconnect has the primary and its replicas see the new credentials.
func (w *watched) reconnect() {
	w.dropProbe()
	for i := range w.everyone {
		if i.kind != Sentinel {
			i.link.reset()
		}
	}
}

// setGlobal changes the settings of the sentinel itself.
func (m *Monitor) setGlobal(s Global) {
	relink := s.User != m.global.User || s.Pass != m.global.Pass
	moved := s.AnnounceIP != m.global.AnnounceIP || s.AnnouncePort != m.global.AnnouncePort
	m.global = s
	if moved {
		for _, w := range m.primaries {
			w.helloNow()
		}
	}
	if relink {
		for _, w := range m.inOrder() {
			for _, i := range w.sentinels {
				if i.link.owners[0] == i {
					i.link.reset()
				}
			}
		}
	}
	m.do(Save{})
}

// start begins a failover that an operator asks for. The answer comes when the group has agreed to it.
func (m *Monitor) start(ev StartFailover) {
	w := m.primaries[ev.Name]
	err := ErrNoSuchPrimary
	var p *ledger.Primary
	if w != nil {
		p, err = w.agreed(), nil
		switch {
		case w.failover() != nil || w.asking:
			err = ErrInProgress
		case ev.Coordinated && w.primary.whyNoHandOver() != "":
			err = ErrNoGoodPrimary
		case ev.Force && m.agreedLevel < 2:
			err = ErrOlderMember
		case w.choose(0, ev.Force).best == nil:
			err = ErrNoGoodReplica
		case p == nil || !m.standing.InContact:
			err = ErrNoQuorum
		}
	}
	if err != nil {
		m.do(Answer{Req: ev.Req, Err: err, Why: m.whyNot(w, err)})
		return
	}
	kind := ledger.Manual
	switch {
	case ev.Coordinated:
		kind = ledger.Coordinated
	case ev.Force:
		kind = ledger.Forced
	}
	w.asking = true
	m.propose(func(err error) {
		w.asking = false
		if w.driving() == nil && err == nil {
			err = ErrInProgress // somebody was faster
		} else if err != nil && !errors.Is(err, ErrUnknownOutcome) {
			err = ErrNoQuorum
		}
		m.do(Answer{Req: ev.Req, Err: err, Why: m.whyNot(w, err)})
	}, &ledger.Intent{Ref: p.Ref, Kind: kind, EpochSeen: w.epochSeen()})
}

// whyNot is the cause of a refusal in words, "" where the refusal says it all.
func (m *Monitor) whyNot(w *watched, err error) string {
	switch {
	case errors.Is(err, ErrNoGoodReplica):
		return w.noCandidate()
	case errors.Is(err, ErrNoGoodPrimary):
		return w.primary.whyNoHandOver()
	case errors.Is(err, ErrNoQuorum):
		return w.noAuthority()
	}
	return ""
}

// askVote answers stock Sentinel's question. A vote is given once an epoch. Where there is a group, or may be one, its
// sentinels vote for themselves alone: a stock sentinel that could win an election would be a second authority. The
// exception is a group that is out of contact and can decide nothing without this sentinel.
func (m *Monitor) askVote(ev AskVote) Vote {
	v := Vote{Leader: "*"}
	for _, w := range m.inOrder() {
		i := w.primary
		if !m.same(i.addr, ev.Addr) {
			continue
		}
		v.Down = i.down() && !m.tilted
		if ev.RunID == "*" {
			break
		}
		s := m.standing
		unbound := m.stood && !s.Formed && !s.Pledged && !s.Removed || s.Needed && !s.InContact
		if ev.Epoch < epochMax && (unbound && m.isID(ev.RunID) || ev.RunID == m.id) {
			m.raise(ev.Epoch, w)
			if w.leaderEpoch < ev.Epoch && m.epoch <= ev.Epoch {
				w.vote(ev.RunID, ev.Epoch)
			}
		}
		if w.leader != "" {
			v.Leader, v.Epoch = w.leader, w.leaderEpoch
		}
		break
	}
	return v
}
