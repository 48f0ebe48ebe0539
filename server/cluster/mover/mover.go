// Package mover moves slots between the nodes of a cluster. It is the shell around the rules in package migration: the
// connections, the snapshot and the clock. See DESIGN.md.
//
// Start reading at mover.go.
package mover

import (
	"context"
	"crypto/tls"
	"sync"

	"valkey/configs"
	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/frontend/shell"
	"valkey/internal/slot"
	"valkey/server/cluster/migration"
	"valkey/server/cluster/topology"
	"valkey/server/engine"
	"valkey/server/persist"
)

// Options are what a Mover needs.
type Options struct {
	Context      context.Context // until the server stops
	Config       *configs.Config
	Engine       *engine.Engine
	Storage      *persist.Storage
	Log          *shell.Log
	Certificates func() *tls.Config // for connections to targets; nil is without TLS
	Seed         uint64             // unpredictable
}

// Mover is all three parts of a node's engine.SlotMover. The engine lock guards it.
type Mover struct {
	Options
	rules   *migration.Jobs
	faults  migration.Faults
	exports []*export
	imports []*imported
	orders  []primaryOrder
	tickMs  int64 // when the rules are ticked next
	running sync.WaitGroup
}

// imported is the source's end of an import, which is a client like any other.
type imported struct {
	job    *migration.Job
	client *session.Client
	bytes  uint64 // that had come from it at the last tick
}

// New returns a Mover without jobs.
func New(o Options) *Mover { return &Mover{Options: o, rules: migration.New(o.Seed)} }

// Wait waits for the goroutines of the exports, once the server's context has ended. It takes no lock.
func (m *Mover) Wait() { m.running.Wait() }

// pauseTimeouts is for how many times cluster-manual-failover-timeout writers are held at most.
const pauseTimeouts = 2

func (m *Mover) now() migration.Now {
	c := m.Config
	return migration.Now{
		Ms: m.Engine.NowMs(), View: m.Engine.ClusterView(), Faults: m.faults,
		TimeoutMs: c.ReplTimeout * 1000, PauseMs: c.ClusterManualFailoverTimeout * pauseTimeouts,
		BacklogBytesMax: c.SlotMigrationMaxFailoverReplBytes, LogMax: int(c.ClusterSlotMigrationLogMaxLen),
	}
}

// Step does what is due at the end of a batch, and returns when it has to run next; 0 for no such time.
func (m *Mover) Step(nowMs int64) (nextMs int64) {
	if len(m.orders) == 0 && m.rules.Idle(int(m.Config.ClusterSlotMigrationLogMaxLen)) {
		return 0
	}
	if nowMs < m.tickMs && m.tickMs-nowMs <= migration.TickMs {
		return m.tickMs
	}
	m.tickMs = nowMs + migration.TickMs
	if !m.Engine.Busy() && !m.Engine.Gated(engine.GateLoading) {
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
			m.step(i.job, migration.Received{})
		}
	}
	for _, x := range m.exports {
		x.reportLag()
	}
	m.perform(m.rules.Tick(m.now()))
}

func (m *Mover) step(j *migration.Job, e migration.Event) { m.perform(m.rules.Step(m.now(), j, e)) }

// perform carries actions out, and brings the engine in line with the jobs. Either may step the rules again.
func (m *Mover) perform(actions []migration.Action) {
	if len(actions) == 0 {
		return
	}
	for _, a := range actions {
		m.act(a)
	}
	var hidden slot.Set
	for _, j := range m.rules.Imports() {
		hidden.Join(j.Slots)
	}
	m.Engine.Store.HideSlots(hidden)
	m.Engine.HoldSlots(m.rules.Held())
	m.Engine.SetExporting(len(m.exports) > 0)
}

func (m *Mover) act(a migration.Action) {
	x, i := m.exportOf(a.Job), m.importOf(a.Job)
	switch a.Verb {
	case migration.Dial:
		m.dial(a.Job)
	case migration.Send:
		if wire := resp.AppendCommand(nil, a.Word.Command()...); x != nil {
			x.send(wire)
		} else if i != nil {
			i.client.Push(wire)
		}
	case migration.Snapshot:
		if x != nil {
			x.beginSnapshot()
		}
	case migration.HangUp:
		m.hangUp(x, i)
	case migration.DropKeys:
		foreign, me := *a.Job.Slots, m.Engine.ClusterView().Myself
		for n := range me.Slots.All() {
			foreign.Remove(n)
		}
		m.Engine.DropSlots(&foreign)
	case migration.Announce:
		m.Engine.Record(a.Job.Announcement()...)
	case migration.TakeOver:
		_ = m.Engine.Cluster.Order(topology.Order{Verb: topology.TakeSlots, Slots: a.Job.Slots}) // which is never refused
	case migration.Note:
		m.Log.Line(session.LogNotice, a.Text)
	case migration.Warn:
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
		m.Engine.Kill(i.client)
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

func (m *Mover) exportOf(j *migration.Job) *export {
	for _, x := range m.exports {
		if x.job == j {
			return x
		}
	}
	return nil
}

func (m *Mover) importOf(j *migration.Job) *imported {
	for _, i := range m.imports {
		if i.job == j {
			return i
		}
	}
	return nil
}

// jobOf returns the job that a client belongs to; nil once that has hung up.
func (m *Mover) jobOf(cl *session.Client) *migration.Job {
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
