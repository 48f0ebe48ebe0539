// Package slotmove moves slots between the nodes of a cluster. It is the shell around the rules in package slotjob: the
// connections, the snapshot and the clock. See DESIGN.md.
//
// Start reading at mover.go.
package slotmove

import (
	"context"
	"crypto/tls"
	"sync"

	"valkey/configs"
	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/frontend/shell"
	"valkey/internal/clock"
	"valkey/internal/slot"
	"valkey/server/cluster/routing"
	"valkey/server/cluster/slotjob"
	"valkey/server/cluster/slotmap"
	"valkey/server/cluster/topology"
	"valkey/server/engine"
	"valkey/server/engine/state"
	"valkey/server/engine/waiting"
	"valkey/server/persist"
)

// Node is the cluster node whose slots move.
type Node interface {
	// Order changes the topology.
	Order(o topology.Order) error
	// Yielding reports whether a replica may be about to replace this primary.
	Yielding() bool
}

// Shard is the shard of a strict cluster whose slots move.
type Shard interface {
	// Terms is how the shard stands.
	Terms() *slotjob.Shard
	// Write adds a record to its map.
	Write(record slotmap.Record)
}

// Options are what a Mover needs.
type Options struct {
	Context      context.Context // until the server stops
	Config       *configs.Config
	Engine       *engine.Engine
	Router       *routing.Router
	Node         Node
	Shard        Shard // It is nil outside a strict cluster.
	Storage      *persist.Storage
	Log          *shell.Log
	Certificates func() *tls.Config // for connections to targets; nil is without TLS
	Seed         uint64             // unpredictable
}

// Mover moves slots between this node and others. The engine lock guards it.
type Mover struct {
	Options
	exporting state.Set // is set while exports is not empty
	rules     *slotjob.Jobs
	faults    slotjob.Faults
	exports   []*export
	imports   []*imported
	orders    []primaryOrder
	announced []*slotjob.Job // that run, as far as the observers know
	tickMs    clock.Instant  // when the rules are ticked next
	running   sync.WaitGroup

	withheld slot.Set // See Withhold.

	reviewDue bool // the topology has changed during a script or a load
}

// imported is the source's end of an import, which is a client like any other.
type imported struct {
	job    *slotjob.Job
	client *session.Client
	bytes  uint64 // that had come from it at the last tick

	sizeBytes   uint64 // of the slots, as the source has announced it
	neededBytes uint64 // the least maxmemory under which the import fits; 0 without an announcement
	hasEvicted  bool
}

// New returns a Mover without jobs, attached to the engine.
func New(o Options) *Mover {
	m := &Mover{Options: o, rules: slotjob.New(o.Seed)}
	m.attach()
	return m
}

// Wait waits for the goroutines of the exports, once the server's context has ended. It takes no lock.
func (m *Mover) Wait() { m.running.Wait() }

// pauseTimeouts is for how many times cluster-manual-failover-timeout writers are held at most.
const pauseTimeouts = 2

// strictPauseParts shortens that in a strict cluster, where giving up is always safe. The default of 2 s lies below the
// read timeouts after which clients repeat a write.
const strictPauseParts = 5

func (m *Mover) now() slotjob.Now {
	c := m.Config
	now := slotjob.Now{
		Ms: m.Engine.Now(), Wall: m.Engine.Wall(), View: m.Router.View(), Faults: m.faults,
		Offset: m.Engine.History.Offset(), Acks: routing.AppendAcks(nil, &m.Engine.Parts),
		Yielding:  m.Node.Yielding() || m.Engine.Pauses.Has(waiting.ForShutdown),
		TimeoutMs: c.ReplTimeout * 1000, PauseMs: c.ClusterManualFailoverTimeout * pauseTimeouts,
		BacklogBytesMax: c.SlotMigrationMaxFailoverReplBytes, LogMax: int(c.ClusterSlotMigrationLogMaxLen),
	}
	if m.Shard != nil {
		now.Shard = m.Shard.Terms()
		now.Yielding = !now.Shard.MayRecord
		now.PauseMs /= strictPauseParts
	}
	return now
}

// Step does what is due at the end of a batch, and returns when it has to run next; 0 for no such time.
func (m *Mover) Step(nowMs clock.Instant) (nextMs clock.Instant) {
	if m.reviewDue {
		m.Review()
	}
	if len(m.orders) == 0 && m.rules.Idle(int(m.Config.ClusterSlotMigrationLogMaxLen)) {
		return 0
	}
	idle := !m.Engine.Busy() && !m.Engine.States.Any(state.Loading)
	if idle && m.rules.Withholds() {
		m.perform(m.rules.Release(m.now()))
	}
	if nowMs < m.tickMs {
		return m.tickMs
	}
	m.tickMs = nowMs + slotjob.TickMs
	if idle {
		m.Tick()
	}
	return m.tickMs
}

// Tick looks after all jobs now. The first one after a load fails the imports that a primary had been running.
func (m *Mover) Tick() {
	m.applyOrders()
	for _, i := range m.imports {
		unread, _ := i.client.Link.QueryBuffer()
		if bytes := i.client.BytesIn + uint64(unread); bytes != i.bytes || i.client.Block != nil {
			i.bytes = bytes
			m.step(i.job, slotjob.Received{})
		}
	}
	for _, x := range m.exports {
		x.reportLag()
	}
	m.perform(m.rules.Tick(m.now()))
}

func (m *Mover) step(j *slotjob.Job, e slotjob.Event) { m.perform(m.rules.Step(m.now(), j, e)) }

// perform carries actions out, and brings the engine in line with the jobs. Either may step the rules again.
func (m *Mover) perform(actions []slotjob.Action) {
	defer m.announce()
	if len(actions) == 0 {
		return
	}
	for _, a := range actions {
		m.act(a)
	}
	m.hide()
	m.Engine.Pauses.PauseSlots(m.rules.Held())
	m.Engine.States.Set(m.exporting, len(m.exports) > 0)
}

// Withhold hides the keys of some slots beside those of the imports, in place of the slots of its last call.
func (m *Mover) Withhold(slots slot.Set) {
	m.withheld = slots
	m.hide()
}

func (m *Mover) hide() {
	hidden := m.withheld
	for _, j := range m.rules.Imports() {
		hidden.Join(j.Slots)
	}
	m.Engine.Store.HideSlots(hidden)
}

func (m *Mover) act(a slotjob.Action) {
	x, i := m.exportOf(a.Job), m.importOf(a.Job)
	switch a.Verb {
	case slotjob.Dial:
		m.dial(a.Job)
	case slotjob.Send:
		wire := resp.AppendCommand(nil, a.Word.Command()...)
		if x != nil {
			x.send(wire)
		} else if i != nil {
			i.client.Push(wire)
		}
	case slotjob.Snapshot:
		if x != nil {
			x.beginSnapshot()
		}
	case slotjob.HangUp:
		m.hangUp(x, i)
	case slotjob.DropKeys:
		m.Router.DropSlots(a.Job.Unclaimed(m.now()))
	case slotjob.Announce:
		m.Engine.Effects.RecordWords(a.Job.Announcement()...)
	case slotjob.AskReplicas:
		m.Engine.Repl.RequestAcks()
	case slotjob.TakeOver:
		_ = m.Node.Order(topology.Order{Verb: topology.TakeSlots, Slots: a.Job.Slots}) // which is never refused
	case slotjob.Write:
		m.Shard.Write(a.Record)
	case slotjob.Note:
		m.Log.Line(session.LogNotice, a.Text)
	case slotjob.Warn:
		m.Log.Line(session.LogWarning, a.Text)
	}
}

// hangUp closes the connection of a job, if it has one. The lists are replaced, since a loop may be reading them.
func (m *Mover) hangUp(x *export, i *imported) {
	if x != nil {
		m.exports = without(m.exports, x)
		x.close()
	}
	if i != nil {
		m.imports = without(m.imports, i)
		m.Engine.Front.Kill(i.client)
	}
}

func without[T comparable](list []T, gone T) (rest []T) {
	for _, element := range list {
		if element != gone {
			rest = append(rest, element)
		}
	}
	return rest
}

func (m *Mover) exportOf(j *slotjob.Job) *export {
	for _, x := range m.exports {
		if x.job == j {
			return x
		}
	}
	return nil
}

func (m *Mover) importOf(j *slotjob.Job) *imported {
	for _, i := range m.imports {
		if i.job == j {
			return i
		}
	}
	return nil
}

// jobOf returns the job that a client belongs to; nil once that has hung up.
func (m *Mover) jobOf(cl *session.Client) *slotjob.Job {
	for _, i := range m.imports {
		if i.client == cl {
			return i.job
		}
	}
	for _, x := range m.exports {
		if x.client == cl {
			return x.job
		}
	}
	return nil
}
