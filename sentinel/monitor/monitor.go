package monitor

import (
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/internal/invariant"
	"valkey/protocol/syncset"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/classify"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/monitor/failover"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/monitor/rehearsal"
	"valkey/sentinel/monitor/rollcall"
	"valkey/sentinel/warning"
)

// Monitor is the state of one sentinel. It is not safe for use by several goroutines.
//
// The contract with the shell, the code that runs the monitor and does its I/O:
//
//  1. The shell calls Step with every event, from one goroutine, and carries the actions out in the order given. now is
//     a monotonic time since an origin of the shell's choice, above zero.
//  2. After a Step the shell sleeps until an event, or until Deadline, and then steps with Tick. Waking up much later
//     than Deadline tells the monitor that the process was stalled; it then marks no instance down for a while (TILT).
//  3. The shell owns the connections. A link is an instance's two connections (one for a sentinel), under an id that
//     the monitor assigns. Connect and Disconnect are requests; LinkUp and LinkDown report what happened. A Send on a
//     connection that is down may be dropped, as its LinkDown implies. After a Disconnect, no more events come from
//     that connection.
//  4. What the group has agreed arrives as Applied, in the order of the log and before the Outcome of the proposal that
//     caused it. Propose and Confirm are always answered, by Outcome and Confirmed. What was agreed before this process
//     began, or was learned while it caught up after its start, is not replayed: it arrives as one Restored.
//  5. Accessors (Record, Address, Usable, ...) read the state as the last Step left it and change nothing.
type Monitor struct {
	world    *observe.World
	registry *registry
	// watches has the watched primaries, by name.
	watches map[string]*watch
	census  *census
	caller  *rollcall.Caller

	// deadline is when the next timer is due, as of the last Step; 0 means none.
	deadline time.Duration
	// standingSeen is set once the first report of this sentinel's status in its group ([Standing]) has arrived. Until
	// then this sentinel may have a group without knowing it.
	standingSeen bool
	tilt         *tilt
	crashes      failover.Crashes
	pacer        rehearsal.Pacer
}

// New makes a monitor at time now. Its first actions come from the first Step, which should be a Tick.
func New(c Config, now time.Duration) *Monitor {
	invariant.Check(now > 0, "monitor: the time begins above zero")
	e := env.New(c.ID, c.Global, now)
	r := &registry{
		primaries: map[string]*ledger.Primary{}, leaving: map[string]*env.Proposer{}, forgetting: map[string]bool{},
		level: max(1, c.Level),
	}
	e.Epoch, r.coverage = c.CurrentEpoch, e.NewTimer(r.checkCoverage)
	r.world = observe.NewWorld(e, r.upgrade)
	m := &Monitor{world: r.world, registry: r, watches: map[string]*watch{}, caller: rollcall.NewCaller(r.world)}
	m.census = &census{watches: m.watches, clusters: map[string]*cluster{}}
	m.world.FleetOfShard = m.fleetOfShard
	m.tilt = newTilt(m.world, m.touchAll)
	for _, s := range c.Primaries {
		m.watch(s).registration.templated = c.Templated
	}
	return m
}

// Step handles the event ev at time now, runs the timers that are due, and returns the actions for the shell to carry
// out.
func (m *Monitor) Step(ev Event, now time.Duration) []Action {
	w, previous := m.world, m.world.Now
	if w.Now = max(w.Now, now); m.deadline != 0 && w.Now-m.deadline > w.Timings.TiltTrigger {
		m.caller.Stalled()
		m.tilt.enter(w.Now - previous)
	}
	if m.deadline != 0 {
		w.Late(w.Now - m.deadline)
	}
	m.take(ev)
	m.tilt.review()
	m.deadline = w.RunTimers()
	return w.TakeActions()
}

// Deadline is when the shell should step with a Tick if nothing else happens; 0 means never.
func (m *Monitor) Deadline() time.Duration { return m.deadline }

// take routes ev to the part of the monitor that handles it.
func (m *Monitor) take(ev Event) {
	w := m.world
	switch ev := ev.(type) {
	case Tick:
	case LinkUp:
		if l := w.Links[ev.Link]; l != nil {
			l.Connected(ev.Conn, ev.LocalIP)
		}
	case LinkDown:
		if l := w.Links[ev.Link]; l != nil {
			l.Disconnected(ev.Conn, ev.Reason)
		}
	case Reply:
		if l := w.Links[ev.Link]; l != nil {
			l.Replied(ev.Seq, observe.Reply{Text: ev.Text, Items: ev.Items})
		}
	case Rehearsed:
		w.Rehearsed(ev.ID, ev.Replies, ev.Failure)
	case HelloHeard:
		m.heard(ev)
	case Resolved:
		m.resolved(ev)
	case Applied:
		m.applied(ev)
	case Restored:
		m.restored(ev)
	case Held:
		if watch := m.watches[ev.Name]; watch != nil {
			watch.driver.Held()
		}
	case Carried:
		if watch := m.watches[ev.Name]; watch != nil {
			watch.driver.Carried()
		}
	case Outcome:
		w.Answered(ev.ID, ev.Err)
	case Confirmed:
		w.Answered(ev.ID, ev.Err)
	case StatusAsked:
		m.caller.ProbeDisk()
	case Standing:
		m.stand(env.Standing(ev))
	default:
		m.operate(ev)
	}
}

// watch begins to watch a primary.
func (m *Monitor) watch(s Settings) *watch {
	m.world.Epoch = max(m.world.Epoch, s.ConfigEpoch)
	w := m.newWatch(s)
	m.watches[s.Name] = w
	m.pacer.Fleets = len(m.watches)
	w.fleet.Primary.Event(Warning, "+monitor", " quorum "+strconv.Itoa(s.Quorum))
	return w
}

// inOrder returns the watches sorted by name, for loops whose order shows in the output.
func (m *Monitor) inOrder() []*watch {
	byName := func(a, b *watch) int { return strings.Compare(a.fleet.Name, b.fleet.Name) }
	return slices.SortedFunc(maps.Values(m.watches), byName)
}

func (m *Monitor) fleetOfShard(id string) *observe.Fleet {
	for _, w := range m.inOrder() {
		if agreed := w.fleet.Agreed; agreed != nil && agreed.Shard.ID == id {
			return w.fleet
		}
	}
	return nil
}

// touchAll schedules the monitor's checks of every primary to run in the current Step.
func (m *Monitor) touchAll() {
	for _, w := range m.watches {
		w.fleet.Timer.Touch()
	}
}

// heard passes a hello message both to the fleet of the server that delivered it, and to the fleet that it names.
func (m *Monitor) heard(ev HelloHeard) {
	l := m.world.Links[ev.Link]
	if l != nil {
		l.HeardHello()
	}
	if ev.Payload == syncset.StoppingMessage && l != nil && l.Server() != nil {
		l.Server().InfoSent = 0
		l.Server().Fleet.Timer.Touch()
		return
	}
	h, ok := m.world.ParseHello(ev.Payload)
	h.Direct = ev.Link == 0
	var via *classify.Server
	if ok && l != nil && l.Server() != nil {
		l.Server().Overhear(h)
		if l.Server().IsMentioned() {
			return
		}
		host := m.watches[l.Server().Fleet.Name]
		if host.move.overhear(h) {
			return
		}
		via = host.survey.Of(l.Server())
		host.dropForeign(via, h)
	}
	if w := m.watches[h.Name]; ok && w != nil {
		w.heard(h, via)
	}
}

// resolved records the current IP address of a host name. When hostsMax is reached, it first forgets the names that are
// no longer in use.
func (m *Monitor) resolved(ev Resolved) {
	w := m.world
	if ev.IP == "" || w.Hosts[ev.Host] == ev.IP {
		return
	}
	if w.Hosts[ev.Host] == "" && len(w.Hosts) >= hostsMax {
		used := map[string]bool{}
		for _, l := range w.Links {
			used[l.Addr.Host] = true
			if l.Server() != nil {
				s, f := l.Server(), l.Server().Fleet
				used[s.Upstream.Host] = true
				used[f.Config.Addr.Host] = true
				used[f.Address().Host] = true
			}
		}
		maps.DeleteFunc(w.Given, func(a ledger.Addr, name string) bool {
			used[name] = used[name] || used[a.Host]
			return !used[a.Host]
		})
		maps.DeleteFunc(w.Hosts, func(host, _ string) bool { return !used[host] })
	}
	w.Hosts[ev.Host] = ev.IP
	m.touchAll()
}

// stand records this sentinel's status in the group, which the shell repeats every second, and wakes whatever a change
// affects.
func (m *Monitor) stand(s env.Standing) {
	was, r := m.world.Standing, m.registry
	slices.Sort(s.Members)
	if s.Removed {
		m.world.LogRarely(warning.Removed.With())
	}
	m.world.Standing, m.standingSeen = s, true
	m.caller.Update()
	if s.Formed && (!was.Formed || s.Group != was.Group) && r.level > 1 {
		// The leader learns a member's level when its link connects, and dials once in a PING period.
		m.world.LevelDue = m.world.Now + m.world.Timings.PingPeriod*3/2
	}
	if !reflect.DeepEqual(&was, &m.world.Standing) {
		regained := s.InContact && (!was.InContact || s.Leader != was.Leader || !was.Formed)
		wake := func(p *env.Proposer) {
			p.Timer.Touch()
			if regained {
				p.Pause(0)
			}
		}
		for _, w := range m.watches {
			wake(w.proposer)
		}
		for _, p := range r.leaving {
			wake(p)
		}
		r.reviewCoverage()
	}
	r.forgetFormerMembers()
	r.upgrade()
}

// applied copies the changes of an applied ledger entry into the registry, and passes each to its primary's watch.
func (m *Monitor) applied(ev Applied) {
	r := m.registry
	m.world.AgreedEpoch = ev.Epoch
	if ev.Level > m.world.AgreedLevel {
		m.world.AgreedLevel = ev.Level
		m.touchAll()
	}
	var about *observe.Fleet
	if len(ev.Changes) > 0 && m.watches[ev.Changes[0].Primary.Name] != nil {
		about = m.watches[ev.Changes[0].Primary.Name].fleet
	}
	m.world.RaiseEpoch(ev.Epoch, about)
	for _, ch := range ev.Changes {
		name := ch.Primary.Name
		r.primaries[name] = ch.Primary
		if ch.Closed {
			delete(r.primaries, name)
		}
		r.endLeaving()
		if m.watches[name] != nil {
			m.watches[name].applied(ch)
		} else {
			// The primary is not watched here. The ledger may still list this sentinel as its watcher, if the primary was
			// removed while the group was unreachable.
			r.leave(name, nil)
		}
	}
	r.reviewCoverage()
}

// restored replaces the monitor's whole copy of the ledger with that in ev.
func (m *Monitor) restored(ev Restored) {
	r := m.registry
	m.world.AgreedEpoch, m.world.AgreedLevel = ev.Epoch, max(1, ev.Level)
	m.world.RaiseEpoch(ev.Epoch, nil)
	if !ev.At.IsZero() {
		m.world.Origin = ev.At.Add(-m.world.Now)
	}
	clear(r.primaries)
	for _, p := range ev.Primaries {
		r.primaries[p.Name] = p
		if m.watches[p.Name] == nil {
			r.leave(p.Name, nil)
		}
	}
	r.endLeaving()
	r.reviewCoverage()
	for _, w := range m.inOrder() {
		w.restored()
	}
}
