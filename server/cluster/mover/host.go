package mover

import (
	"valkey/frontend/session"
	"valkey/server/cluster/migration"
	"valkey/server/engine"
)

// Jobs are the atomic migrations, to be read.
func (m *Mover) Jobs() *migration.Jobs { return m.rules }

// Export is CLUSTER MIGRATESLOTS.
func (m *Mover) Export(args [][]byte) error { return m.obey(m.rules.Export(m.now(), args)) }

// Cancel is CLUSTER CANCELSLOTMIGRATIONS.
func (m *Mover) Cancel() error { return m.obey(m.rules.Cancel(m.now())) }

// Import is CLUSTER SYNCSLOTS ESTABLISH of a source.
func (m *Mover) Import(cl *session.Client, args [][]byte) error {
	j, actions, err := m.rules.Import(m.now(), args)
	if err == nil {
		m.imports = append(m.imports, &imported{job: j, client: cl})
	}
	return m.obey(actions, err)
}

// Track is the same of the primary or the append-only file.
func (m *Mover) Track(args [][]byte) error { return m.obey(m.rules.Track(m.now(), args)) }

// Finish is CLUSTER SYNCSLOTS FINISH.
func (m *Mover) Finish(args [][]byte, obeyed bool) error {
	return m.obey(m.rules.Finish(m.now(), args, obeyed))
}

func (m *Mover) obey(actions []migration.Action, err error) error {
	m.perform(actions)
	return err
}

// Post tells a job what has happened to its client.
func (m *Mover) Post(cl *session.Client, e migration.Event) {
	if j := m.jobOf(cl); j != nil {
		m.step(j, e)
	}
}

// Accepts reports whether the job of a client imports a slot.
func (m *Mover) Accepts(cl *session.Client, slot int) bool {
	j := m.jobOf(cl)
	return j != nil && j.Slots.Has(slot)
}

// Wrote passes an effect on to the target of its slot, if there is one.
func (m *Mover) Wrote(slot, db int, argv [][]byte) {
	for _, x := range m.exports {
		if x.job.Slots.Has(slot) && x.job.Streams() {
			x.stream(db, argv)
		}
	}
}

// Flushing fails the jobs whose keys are about to be deleted.
func (m *Mover) Flushing(slot int) { m.perform(m.rules.Flushed(m.now(), slot)) }

// Review ends the jobs that a new topology has completed or made impossible.
func (m *Mover) Review() { m.perform(m.rules.Review(m.now())) }

// Loaded takes over what a snapshot says of slots.
func (m *Mover) Loaded(imports []migration.Stored, openSlots string, fromPrimary bool) {
	m.perform(m.rules.Loaded(m.now(), imports))
	if fromPrimary {
		m.adoptOpenSlots(openSlots)
	}
}

// Usage is what the jobs take now.
func (m *Mover) Usage() (u engine.SlotMoveUsage) {
	for _, i := range m.imports {
		u.ImportBytes += i.client.Memory
	}
	for _, x := range m.exports {
		u.ExportBytes += x.queue.bytes
		u.Snapshotting = u.Snapshotting || x.job.State == migration.Snapshotting
	}
	return u
}

// Impair changes DEBUG's switches.
func (m *Mover) Impair(change func(*migration.Faults)) {
	change(&m.faults)
	m.tickMs = 0
}
