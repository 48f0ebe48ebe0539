// Package slotmove moves slots between the nodes of a cluster. Package slotjob makes the decisions, and this package
// supplies the I/O: the connections, the snapshot and the clock. See DESIGN.md.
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

// Shard is this node's shard in a strict cluster, as a slot move needs it.
type Shard interface {
	// Terms returns the state of the shard that the migration rules need.
	Terms() *slotjob.Shard
	// Write applies record to the shard's slot map, and replicates it.
	Write(record slotmap.Record)
}

// Options are what a Mover needs.
type Options struct {
	// Context ends when the server stops.
	Context context.Context
	Config  *configs.Config
	Engine  *engine.Engine
	Router  *routing.Router
	Node    Node
	// Shard is nil outside a strict cluster.
	Shard   Shard
	Storage *persist.Storage
	Log     *shell.Log
	// Certificates returns the TLS configuration for connections to targets, or nil for no TLS.
	Certificates func() *tls.Config
	// Seed must be unpredictable, because job names are drawn from it.
	Seed uint64
}

// Mover moves slots between this node and others. The engine lock guards it.
type Mover struct {
	Options
	// exporting is an engine state that is set while exports is not empty.
	exporting state.Set
	rules     *slotjob.Jobs
	faults    slotjob.Faults
	exports   []*export
	imports   []*imported
	orders    []primaryOrder
	// announced holds the jobs whose start the observers have been told of, but not yet their end.
	announced []*slotjob.Job
	// tickMs is when the next Tick is due.
	tickMs  clock.Instant
	running sync.WaitGroup

	// withheld holds the slots whose keys are hidden from clients, in addition to the slots being imported; see Withhold.
	withheld slot.Set

	// reviewDue is set if the topology has changed during a script or a load; see Review.
	reviewDue bool
}

// imported is a running import on the target, with the source's connection, which is an ordinary client.
type imported struct {
	job    *slotjob.Job
	client *session.Client
	// bytes is how much had arrived from the source at the last tick.
	bytes uint64

	// sizeBytes is the size of the slots, as the source has announced it.
	sizeBytes uint64
	// neededBytes is the lowest maxmemory under which the import fits. It is 0 if the source has announced no size.
	neededBytes uint64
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

// pauseTimeouts is the longest write pause of a migration, in multiples of cluster-manual-failover-timeout.
const pauseTimeouts = 2

// strictPauseParts is the factor by which a migration's longest write pause is shorter in a strict cluster, where
// giving up is always safe. The resulting default of 2 s is below the read timeouts after which clients repeat a write.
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

// Step does the work that is due at the end of a batch. It returns when it must run next, or 0 for no deadline.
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

// Tick does the periodic work of all jobs now. On a primary, the first Tick after a load fails the imports that the
// loaded data lists as running.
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

// perform carries out actions, and updates the engine's hidden and paused slots from the jobs. Either step may call
// back into m.rules.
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

// Withhold hides the keys of slots from clients, in addition to those being imported. It replaces the slots of the
// previous call.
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
		_ = m.Node.Order(topology.Order{Verb: topology.TakeSlots, Slots: a.Job.Slots}) // TakeSlots is never refused.
	case slotjob.Write:
		m.Shard.Write(a.Record)
	case slotjob.Note:
		m.Log.Line(session.LogNotice, a.Text)
	case slotjob.Warn:
		m.Log.Line(session.LogWarning, a.Text)
	}
}

// hangUp closes a job's connection; x and i may be nil. It replaces the slices rather than editing them, since a caller
// may be ranging over them.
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

// jobOf returns the job whose connection is cl, or nil once the job has closed it.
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
