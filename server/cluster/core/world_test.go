package core_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sort"
	"strings"
	"testing"

	"valkey/internal/slot"
	"valkey/server/cluster/core"
	"valkey/server/cluster/nodesfile"
	"valkey/server/cluster/topology"
	"valkey/server/cluster/wire"
)

const (
	timeoutMs = 2000
	primaries = 3
)

// world is a cluster in virtual time: machines with a disk, connections that deliver in order or break, and a model of
// replication. It checks every packet that is sent against the disks and the packets before it.
type world struct {
	t        *testing.T
	rand     *rand.Rand
	ms       int64
	agenda   []task
	machines []*machine
	loss     float64 // the share of packets that break their connection
	log      []string

	votes  map[string]bool   // voter and epoch
	claims map[string]string // the claimant, by first slot and epoch
}

type task struct {
	ms int64
	do func()
}

type machine struct {
	w     *world
	port  int
	node  *core.Node // nil while it is down
	life  int
	disk  []byte
	view  *topology.View
	ends  map[core.LinkID]*end
	in    core.LinkID
	cut   bool // off the network
	holds bool

	savedMs  int64 // when the latest save is durable
	primary  *machine
	offset   int64
	heardMs  int64
	syncless bool // replication never gets through
}

// end is one side of a connection.
type end struct {
	m        *machine
	id       core.LinkID
	other    *end
	early    [][]byte // sent while it was being dialed
	latestMs int64    // when what was sent last arrives
}

func (e *end) open() bool { return e.m.ends[e.id] == e }

func (w *world) at(ms int64, do func()) {
	i := sort.Search(len(w.agenda), func(i int) bool { return w.agenda[i].ms > ms })
	w.agenda = slices.Insert(w.agenda, i, task{ms, do})
}

func (w *world) run(ms int64) {
	until := w.ms + ms
	for len(w.agenda) > 0 && w.agenda[0].ms <= until {
		next := w.agenda[0]
		w.agenda, w.ms = w.agenda[1:], next.ms
		next.do()
	}
	w.ms = until
}

func (w *world) fail(format string, args ...any) {
	w.t.Helper()
	var nodes string
	for _, m := range w.machines {
		if m.node != nil {
			nodes += fmt.Sprintf("as %d sees it:\n%s", m.port, m.node.Report().Describe("", topology.Client{}))
		}
	}
	w.t.Fatalf("%s\n%s%s", strings.Join(w.log[max(0, len(w.log)-60):], "\n"), nodes, fmt.Sprintf(format, args...))
}

// await runs until a condition holds.
func (w *world) await(what string, limitMs int64, holds func() bool) {
	w.t.Helper()
	for began := w.ms; !holds(); w.run(50) {
		if w.ms-began > limitMs {
			w.fail("not within %d ms: %s", limitMs, what)
		}
	}
}

func (m *machine) start() {
	w := m.w
	var file *nodesfile.File
	if m.disk != nil {
		file = m.stored()
	}
	m.life++
	m.ends, m.primary, m.holds = map[core.LinkID]*end{}, nil, false
	m.node = core.New(w.ms, core.Settings{
		Endpoint: topology.Endpoint{TCPPort: m.port, BusPort: m.port}, NodeTimeoutMs: timeoutMs, ManualTimeoutMs: 5000,
		BanMs: 60_000, GossipPercent: 10, MigrationBarrier: 1, AllowMigration: true, RequireCoverage: true,
		DetectCrashes: true,
	}, file, w.rand.Uint64())
	m.step(core.Poll{})
	var tick func()
	tick = func() {
		m.replicate()
		m.step(core.Tick{})
		m.later(w.ms+core.TickMs, tick)
	}
	m.later(w.ms+w.rand.Int64N(core.TickMs), tick)
}

// later does something unless the machine has crashed by then.
func (m *machine) later(ms int64, do func()) {
	life := m.life
	m.w.at(ms, func() {
		if m.life == life {
			do()
		}
	})
}

func (m *machine) stored() *nodesfile.File {
	file, err := nodesfile.Parse(m.disk, false)
	if err != nil {
		m.w.fail("%d has written an unreadable file: %v\n%s", m.port, err, m.disk)
	}
	return file
}

func (m *machine) crash() {
	for _, id := range slices.Sorted(maps.Keys(m.ends)) {
		m.ends[id].close()
	}
	m.node = nil
	m.life++
}

func (m *machine) reaches(o *machine) bool { return o.node != nil && !m.cut && !o.cut }

func (m *machine) following() bool { return m.primary != nil && m.reaches(m.primary) && !m.syncless }

func (m *machine) replicate() {
	switch {
	case m.following():
		m.offset, m.heardMs = m.primary.offset, m.w.ms
	case m.primary == nil && m.view.OK && !m.holds:
		m.offset++
	}
}

func (m *machine) now() core.Now {
	return core.Now{Ms: m.w.ms, Offset: m.offset, Following: m.following(), PrimaryHeardMs: m.heardMs}
}

func (m *machine) step(e core.Event) { m.perform(m.node.Step(m.now(), e)) }

func (m *machine) try(o topology.Order) error {
	actions, err := m.node.Order(m.now(), o)
	m.perform(actions)
	return err
}

func (m *machine) order(o topology.Order) {
	if err := m.try(o); err != nil {
		m.w.fail("%d refuses order %d: %v", m.port, o.Verb, err)
	}
}

func (m *machine) perform(actions []core.Action) {
	w := m.w
	for _, action := range actions {
		switch a := action.(type) {
		case core.Dial:
			m.dial(a)
		case core.Close:
			if e := m.ends[a.Link]; e != nil {
				e.close()
			}
		case core.Send:
			w.check(m, a.Packet)
			if e := m.ends[a.Link]; e != nil {
				e.send(a.Packet)
			}
		case core.Save:
			m.savedMs = max(m.savedMs, w.ms+1+w.rand.Int64N(20))
			m.later(m.savedMs, func() {
				m.disk = a.Text
				m.step(core.Saved{Serial: a.Serial})
			})
		case core.Follow:
			m.primary = w.machines[a.Port-1]
		case core.Promote:
			m.primary = nil
		case core.Route:
			m.view = a.View
		case core.HoldWrites:
			m.holds = a.On
		case core.Note:
			w.log = append(w.log, fmt.Sprintf("%d at %d: %s", w.ms, m.port, a.Text))
		}
	}
}

func (m *machine) dial(d core.Dial) {
	e, target := &end{m: m, id: d.Link}, m.w.machines[d.Port-1]
	m.ends[e.id] = e
	m.later(m.w.ms+1, func() {
		switch {
		case !e.open():
		case !m.reaches(target):
			delete(m.ends, e.id)
			m.step(core.Closed{Link: e.id, Refused: !m.cut && !target.cut})
		default:
			target.in--
			e.other = &end{m: target, id: target.in, other: e}
			target.ends[target.in] = e.other
			target.step(core.Accepted{Link: target.in, LocalIP: "127.0.0.1", RemoteIP: "127.0.0.1"})
			for _, packet := range e.early {
				e.send(packet)
			}
			m.step(core.Connected{Link: e.id, RemoteIP: "127.0.0.1"})
		}
	})
}

// transmit has something arrive at the other end, behind all that was sent before, once the network lets it through.
func (e *end) transmit(arrive func()) {
	w := e.m.w
	e.latestMs = max(e.latestMs, w.ms+1+w.rand.Int64N(10))
	w.at(e.latestMs, func() {
		switch {
		case !e.other.open():
		case e.m.cut || e.other.m.cut: // the rest is lost, and nobody is told
			e.latestMs = 1 << 60
		default:
			arrive()
		}
	})
}

func (e *end) send(packet []byte) {
	switch w := e.m.w; {
	case e.other == nil:
		e.early = append(e.early, packet)
	case w.rand.Float64() < w.loss:
		e.close()
		e.m.later(w.ms+1, func() { e.m.step(core.Closed{Link: e.id}) })
	default:
		e.transmit(func() {
			m, _ := wire.Decode(packet)
			e.other.m.step(core.Received{Link: e.other.id, Message: m, Bytes: len(packet)})
		})
	}
}

func (e *end) close() {
	delete(e.m.ends, e.id)
	if o := e.other; o != nil {
		e.transmit(func() {
			delete(o.m.ends, o.id)
			o.m.step(core.Closed{Link: o.id})
		})
	}
}

// check holds a packet to the rules of safety.
func (w *world) check(from *machine, packet []byte) {
	m, err := wire.Decode(packet)
	if err != nil {
		w.fail("%d sends an unreadable packet: %v", from.port, err)
	}
	switch {
	case m.Type == wire.AuthAck:
		vote := fmt.Sprint(m.Sender, m.CurrentEpoch)
		if w.votes[vote] || from.stored().LastVoteEpoch < m.CurrentEpoch {
			w.fail("%d votes in epoch %d a second time, or before that is durable", from.port, m.CurrentEpoch)
		}
		w.votes[vote] = true
	case m.Type == wire.AuthRequest && from.stored().CurrentEpoch < m.CurrentEpoch:
		w.fail("%d asks for votes in epoch %d before that is durable", from.port, m.CurrentEpoch)
	case m.Primary == "":
		for first := range m.Slots.All() {
			claim := fmt.Sprint(first, m.ConfigEpoch)
			if other := w.claims[claim]; other != "" && other != m.Sender {
				w.fail("%s and %s both claim slot and epoch %s", other, m.Sender, claim)
			}
			w.claims[claim] = m.Sender
			break
		}
	}
}

func (m *machine) id() string { return m.view.Myself.ID }

// newWorld forms a cluster. Its first machines are the primaries; machine i replicates i modulo their number.
func newWorld(t *testing.T, seed uint64, replicas int) *world {
	t.Helper()
	w := &world{
		t: t, rand: rand.New(rand.NewPCG(seed, 0)), ms: 1e12, votes: map[string]bool{}, claims: map[string]string{},
	}
	for i := range primaries + replicas {
		m := &machine{w: w, port: i + 1}
		w.machines = append(w.machines, m)
		m.start()
		if i < primaries {
			var slots topology.Slots
			for s := i * slot.Count / primaries; s < (i+1)*slot.Count/primaries; s++ {
				slots.Add(s)
			}
			m.order(topology.Order{Verb: topology.AddSlots, Slots: &slots})
		}
		m.order(topology.Order{Verb: topology.Meet, IP: "127.0.0.1", Port: 1, BusPort: 1})
	}
	w.await("all know each other", 10*timeoutMs, func() bool {
		return w.all(func(m *machine) bool { return len(m.view.Nodes) == len(w.machines) })
	})
	for i, m := range w.machines[primaries:] {
		m.order(topology.Order{Verb: topology.Replicate, ID: w.machines[i%primaries].id()})
	}
	w.await("the cluster forms", 10*timeoutMs, w.settled)
	w.run(2 * timeoutMs)
	return w
}

// all reports whether something holds for every machine that is up and on the network.
func (w *world) all(holds func(*machine) bool) bool {
	return !slices.ContainsFunc(w.machines, func(m *machine) bool { return m.node != nil && !m.cut && !holds(m) })
}

// settled reports whether all machines serve, see each one in the role that it has, and replicate an owner of slots.
func (w *world) settled() bool {
	return w.all(func(m *machine) bool {
		inChain := m.primary != nil && m.primary.primary != nil
		return m.view.OK && !inChain && w.all(func(o *machine) bool {
			seen, own := m.view.Node(o.id()), o.view.Myself
			return seen != nil && !seen.Failed && seen.Slots == own.Slots && seen.Replica == (o.primary != nil) &&
				seen.Shard().ID == own.Shard().ID && !own.Shard().Slots.Empty() && !own.Shard().Failed
		})
	})
}
