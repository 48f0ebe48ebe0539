package core_test

import (
	"fmt"
	"maps"
	"slices"

	"valkey/internal/clock"
	"valkey/internal/slot"
	"valkey/server/cluster/core"
	"valkey/server/cluster/nodesfile"
	"valkey/server/cluster/slotjob"
	"valkey/server/cluster/topology"
)

const (
	clientPort = 6379
	busPort    = 16379
)

// machine runs a node: it has a disk that loses unsynced saves, a clock, and a model of a server's data.
type machine struct {
	w        *world
	name, ip string
	// change adjusts the node's settings. It may be nil.
	change func(*core.Settings)
	// skewMs is how far the machine's wall clock is ahead.
	skewMs int64
	// gainedMs is how far the machine's monotonic clock has jumped ahead.
	gainedMs int64

	// node is nil while the process is down.
	node *core.Node
	life int
	// stopped is set while the process is suspended, as by SIGSTOP.
	stopped bool
	// backlog holds the events that have arrived while the process was stopped.
	backlog []func()
	// cut is set while the machine is on the minority side of a network partition.
	cut    bool
	ends   map[core.LinkID]*end
	lastIn core.LinkID

	// deafTo is a machine whose packets this one drops.
	deafTo *machine
	// rejectedBy is a machine whose firewall refuses this one's dials.
	rejectedBy *machine
	// lateUntilMs delays all bus packets from and to this machine until that time.
	lateUntilMs int64

	disk []byte
	// parsed caches the parsed form of disk. It is nil until first needed.
	parsed *nodesfile.File
	// savedMs is when the latest save becomes durable.
	savedMs int64
	saves   int

	view  *topology.View
	holds bool
	// dropped counts the slots whose keys the machine has deleted.
	dropped int
	// loading is set during the startup load.
	loading bool
	// busy is set while a script runs.
	busy    bool
	copying bool
	replication
	mover

	// shard is zero outside a strict cluster.
	shard    core.Shard
	disputes []string

	sentPackets, sentBytes int64
}

func (w *world) addMachine() *machine {
	m := &machine{w: w, name: fmt.Sprint("node", len(w.machines))}
	w.machines, w.hosts[m.name] = append(w.machines, m), m
	m.readdress()
	return m
}

// readdress gives the machine an IP address that has never been used.
func (m *machine) readdress() {
	w := m.w
	delete(w.hosts, m.ip)
	w.lastIP++
	m.ip = fmt.Sprintf("10.0.%d.%d", w.lastIP/256, w.lastIP%256)
	w.hosts[m.ip] = m
}

func (m *machine) id() string { return m.view.Myself.ID }
func (m *machine) runs() bool { return m.node != nil && !m.stopped }

func (m *machine) record(text string) { m.w.log = append(m.w.log, entry{m.w.ms, m, text}) }

func (m *machine) settings() core.Settings {
	s := core.Settings{
		Endpoint: topology.Endpoint{TCPPort: clientPort, BusPort: busPort, Hostname: m.name}, Name: m.name,
		NodeTimeoutMs: m.w.timeoutMs, ManualTimeoutMs: 5000, BanMs: 60_000, GossipPercent: 10, MigrationBarrier: 1,
		AllowMigration: true, RequireCoverage: m.w.slots == slot.Count, DetectCrashes: true, AppendOnly: true,
	}
	for _, change := range []func(*core.Settings){m.w.change, m.change} {
		if change != nil {
			change(&s)
		}
	}
	return s
}

func (m *machine) start() {
	w := m.w
	m.record("STARTS at " + m.ip)
	var file *nodesfile.File
	if m.disk != nil {
		file = m.stored()
	}
	m.life++
	m.ends = map[core.LinkID]*end{}
	m.holds = false
	m.busy = false
	m.loaded = m.data
	m.written = false
	source, guarded := m.primary, m.guarded
	m.follow(nil, false)
	m.heardMs = 0
	m.mover = mover{jobs: slotjob.New(uint64(m.life))}
	m.node = core.New(m.instant(), m.settings(), file, w.rand.Uint64())
	m.step(core.Poll{})
	m.guarded = guarded && m.primary == source // The data file records which primary the data came from.
	if ip := m.view.Myself.IP; ip != "" && ip != m.ip {
		m.step(core.Moved{})
	}
	m.reconcile()
	var tick func()
	tick = func() {
		m.replicate()
		m.tendMove()
		m.step(core.Tick{})
		m.later(w.ms+core.TickMs, tick)
	}
	m.later(w.ms+w.rand.Int64N(core.TickMs), tick)
}

// later schedules do to run in the machine's process at time ms, unless the process has ended by then.
func (m *machine) later(ms int64, do func()) {
	life := m.life
	m.w.at(ms, func() {
		if m.life == life {
			m.execute(do)
		}
	})
}

// execute runs do in the machine's process: at once, or when the stopped process resumes.
func (m *machine) execute(do func()) {
	if m.stopped {
		m.backlog = append(m.backlog, do)
	} else {
		do()
	}
}

func (m *machine) stop() {
	m.record("IS STOPPED")
	m.stopped = true
}

func (m *machine) resume() {
	m.record("RESUMES")
	backlog := m.backlog
	m.stopped, m.backlog = false, nil
	for _, do := range backlog {
		do()
	}
}

func (m *machine) setCut(cut bool) {
	m.record(fmt.Sprint("CUT OFF: ", cut))
	m.cut = cut
}

func (m *machine) closeAll() {
	for _, id := range slices.Sorted(maps.Keys(m.ends)) {
		m.ends[id].close()
	}
}

// closeLinksWith resets the connections with another machine.
func (m *machine) closeLinksWith(other *machine) {
	for _, id := range slices.Sorted(maps.Keys(m.ends)) {
		if e := m.ends[id]; e != nil && e.other != nil && e.other.m == other {
			e.close()
			m.step(core.Closed{Link: id})
		}
	}
}

func (m *machine) crash() {
	m.record("ENDS")
	m.endStreams()
	if m.peer != nil {
		m.hangUp()
	}
	m.closeAll()
	m.node = nil
	m.stopped = false
	m.backlog = nil
	m.life++
}

// exit is an orderly shutdown.
func (m *machine) exit() {
	m.write(m.node.Snapshot().Text)
	for _, s := range m.node.Farewell() {
		m.send(s)
	}
	m.crash()
}

func (m *machine) write(text []byte) { m.disk, m.parsed = text, nil }

func (m *machine) stored() *nodesfile.File {
	if m.parsed == nil {
		var err error
		if m.parsed, err = nodesfile.Parse(m.disk, false); err != nil {
			m.w.fail("%s has written an unreadable file: %v\n%s", m.name, err, m.disk)
		}
	}
	return m.parsed
}

func (m *machine) now() core.Now {
	return core.Now{
		Ms: m.instant(), Clocks: clock.At(m.instant(), clock.Wall(m.w.ms+m.skewMs)),
		Offset: m.offset, Following: m.following(), PrimaryHeardMs: m.heardMs,
		CopyRefusedMs: m.lastRefusalMs(), Loading: m.loading, Written: m.written, Busy: m.busy, Acks: m.acks(),
		Copying: m.copying, Grants: m.jobs.Grants(), Deciding: m.jobs.Deciding(), Shard: m.shard,
	}
}

func (m *machine) step(e core.Event) { m.perform(m.node.Step(m.now(), e), false) }

func (m *machine) try(o topology.Order) error {
	actions, err := m.node.Order(m.now(), o)
	if err == nil {
		m.record(fmt.Sprint("ORDER ", o.Verb, " ", o.ID))
		m.w.referee.ordered(m, o)
	}
	m.perform(actions, true)
	return err
}

func (m *machine) order(o topology.Order) {
	if err := m.try(o); err != nil {
		m.w.fail("%s refuses order %d: %v", m.name, o.Verb, err)
	}
}

func (m *machine) meet(other *machine) {
	m.order(topology.Order{Verb: topology.Meet, IP: other.ip, Port: clientPort, BusPort: busPort})
}

func (m *machine) perform(actions []core.Action, ordered bool) {
	w := m.w
	for _, action := range actions {
		switch action.(type) {
		case core.Follow, core.Promote, core.Flush, core.DropKeys:
			if m.busy {
				w.fail("%s gets %T in the middle of a script", m.name, action)
			}
			if m.settings().Strict {
				w.fail("%s gets %T from the bus of a strict cluster", m.name, action)
			}
		}
		switch a := action.(type) {
		case core.Dial:
			m.dial(a)
		case core.Close:
			if e := m.ends[a.Link]; e != nil {
				e.close()
			}
		case core.Send:
			m.send(a)
		case core.Save:
			m.saves++
			m.savedMs = max(m.savedMs, w.ms+1+w.rand.Int64N(20))
			m.later(m.savedMs, func() {
				m.write(a.Text)
				m.step(core.Saved{Serial: a.Serial})
			})
		case core.Follow:
			primary := w.hosts[a.Host]
			if primary == nil {
				primary = &machine{w: w, view: &topology.View{Myself: new(topology.Node)}} // No machine has that address.
			}
			m.follow(primary, m.guarded && a.Moved)
			m.dialsIP, m.dialsPort = a.Host, a.Port
		case core.Promote:
			if !ordered {
				w.referee.elected(m)
			}
			m.follow(nil, false)
			defer m.reconcile()
		case core.Acknowledge:
			m.acknowledge()
		case core.Route:
			m.view = a.View
			if m.job != nil {
				m.move(m.jobs.Review(m.jobsNow()))
			}
		case core.HoldWrites:
			m.holds = a.On
			m.later(w.ms, m.releaseWriters)
		case core.DropKeys:
			m.dropped += a.Slots.Len()
			if a.Slots.Has(watchedSlot) {
				m.setKeys(0)
			}
		case core.Dispute:
			m.disputes = append(m.disputes, a.Shard)
		case core.Note:
			m.record(a.Text)
		}
	}
}

// instant reads the machine's monotonic clock.
func (m *machine) instant() clock.Instant { return clock.Start.AddMs(m.w.ms + m.gainedMs) }
