package slotmove

import (
	"valkey/frontend/session"
	"valkey/internal/slot"
	"valkey/server/cluster/routing"
	"valkey/server/cluster/slotjob"
	"valkey/server/engine"
	"valkey/server/engine/state"
)

// Jobs returns the atomic migrations, for reading only.
func (m *Mover) Jobs() *slotjob.Jobs { return m.rules }

// Export is CLUSTER MIGRATESLOTS.
func (m *Mover) Export(args [][]byte) error {
	if err := m.askLibraries(); err != nil {
		return err
	}
	return m.obey(m.rules.Export(m.now(), args))
}

func (m *Mover) askLibraries() error {
	if libraries := engine.Feature[routing.Libraries](&m.Engine.Parts); libraries != nil {
		return libraries.MayMoveSlots()
	}
	return nil
}

// Cancel is CLUSTER CANCELSLOTMIGRATIONS.
func (m *Mover) Cancel() error { return m.obey(m.rules.Cancel(m.now())) }

// Withdraw fails the outgoing migrations to shard that include any of slots and whose outcome is still open. That shard
// is about to be told that it was not given the slots.
func (m *Mover) Withdraw(shard string, slots *slot.Set) {
	m.perform(m.rules.Withdraw(m.now(), shard, slots))
}

// Import handles CLUSTER SYNCSLOTS ESTABLISH from a source node, whose connection is cl.
func (m *Mover) Import(cl *session.Client, args [][]byte) error {
	if err := m.askLibraries(); err != nil {
		return err
	}
	j, actions, err := m.rules.Import(m.now(), args)
	if err == nil {
		m.imports = append(m.imports, &imported{job: j, client: cl})
	}
	return m.obey(actions, err)
}

// Track records a slot import announced by CLUSTER SYNCSLOTS ESTABLISH in the replication stream or the append-only
// file.
func (m *Mover) Track(args [][]byte) error { return m.obey(m.rules.Track(m.now(), args)) }

// Finish is CLUSTER SYNCSLOTS FINISH.
func (m *Mover) Finish(args [][]byte, replayed bool) error {
	return m.obey(m.rules.Finish(m.now(), args, replayed))
}

func (m *Mover) obey(actions []slotjob.Action, err error) error {
	m.perform(actions)
	return err
}

// Post delivers e to the job whose connection is cl, if there is one.
func (m *Mover) Post(cl *session.Client, e slotjob.Event) {
	if j := m.jobOf(cl); j != nil {
		m.step(j, e)
	}
}

// Review ends the jobs that a new topology has completed or made impossible. During a script or a load it is deferred
// to the next Step after that, since a job that fails deletes keys.
func (m *Mover) Review() {
	m.reviewDue = m.Engine.Busy() || m.Engine.States.Any(state.Loading)
	if !m.reviewDue {
		m.perform(m.rules.Review(m.now()))
	}
}

// Loaded adopts the slot imports that a loaded snapshot lists. If the snapshot came from the primary, it also adopts
// the slots that it marks as migrating or importing.
func (m *Mover) Loaded(imports []slotjob.Stored, openSlots string, fromPrimary bool) {
	m.perform(m.rules.Loaded(m.now(), imports))
	if fromPrimary {
		m.adoptOpenSlots(openSlots)
	}
}

// Usage returns the resources that the jobs currently use.
func (m *Mover) Usage() (u routing.MoveUsage) {
	for _, i := range m.imports {
		u.ImportBytes += i.client.Memory
	}
	for _, x := range m.exports {
		u.ExportBytes += x.queue.bytes
		u.Snapshotting = u.Snapshotting || x.job.State == slotjob.Snapshotting
	}
	return u
}

// Impair applies change to the faults that DEBUG injects into migrations.
func (m *Mover) Impair(change func(*slotjob.Faults)) {
	change(&m.faults)
	m.tickMs = 0
}
