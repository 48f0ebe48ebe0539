package core_test

import (
	"bytes"
	"strings"

	"valkey/server/cluster/core"
	"valkey/server/cluster/slotjob"
	"valkey/server/cluster/topology"
)

// watchedSlot is the only slot whose keys the simulated servers keep count of; see data.keys.
const watchedSlot = 7

// mover runs a machine's atomic slot moves with the real slotjob rules, as package slotmove does.
type mover struct {
	jobs *slotjob.Jobs
	// job is the latest job.
	job *slotjob.Job
	// peer is the machine at the other end of job.
	peer *machine
	// peerMs is when the last message sent to peer arrives.
	peerMs int64
	// exiting is set while a shutdown is waiting, with writes paused.
	exiting bool
}

func (m *machine) jobsNow() slotjob.Now {
	return slotjob.Now{
		Ms: m.instant(), View: m.view, Offset: m.offset, Acks: m.acks(), Yielding: m.node.Yielding() || m.exiting,
		TimeoutMs: 2 * m.w.timeoutMs, PauseMs: 2 * m.settings().ManualTimeoutMs,
	}
}

func words(text ...string) [][]byte { return bytes.Fields([]byte(strings.Join(text, " "))) }

// export is CLUSTER MIGRATESLOTS for the watched slot.
func (m *machine) export(to *machine) {
	actions, err := m.jobs.Export(m.jobsNow(), words("SLOTSRANGE 7 7 NODE", to.id()))
	if err == nil {
		m.peer = to
		m.move(actions)
	}
}

// tell schedules arrive to run at the other end of the job's connection, after everything sent before.
func (m *machine) tell(arrive func(peer *machine)) {
	peer := m.peer
	m.peerMs = max(m.peerMs, m.w.ms+1+m.w.rand.Int64N(10))
	if peer.node != nil {
		peer.later(m.peerMs, func() { arrive(peer) })
	}
}

func (m *machine) post(e slotjob.Event) {
	if m.job != nil {
		m.move(m.jobs.Step(m.jobsNow(), m.job, e))
	}
}

func (m *machine) establish(source *machine, j *slotjob.Job) {
	m.peer = source
	job, actions, err := m.jobs.Import(m.jobsNow(), words(j.Announcement()[3:]...))
	if err != nil {
		m.hangUp()
		return
	}
	m.job = job
	m.move(actions)
	m.tell(func(source *machine) { source.post(slotjob.Advanced{To: slotjob.WaitingToSnapshot}) })
}

func (m *machine) hangUp() { m.tell(func(peer *machine) { peer.post(slotjob.Closed{}) }) }

// forward sends the current number of keys in watchedSlot to the target of the migration.
func (m *machine) forward() {
	keys := m.keys
	m.tell(func(target *machine) {
		if j := target.job; j != nil && !j.Ended() && !j.Tracked {
			target.setKeys(keys)
		}
	})
}

func (m *machine) move(actions []slotjob.Action) {
	for _, a := range actions {
		switch a.Verb {
		case slotjob.Dial:
			m.job = a.Job
			m.tell(func(target *machine) { target.establish(m, a.Job) })
		case slotjob.Send:
			m.tell(func(peer *machine) { peer.post(slotjob.Heard{Word: a.Word}) })
		case slotjob.Snapshot:
			m.forward()
			m.post(slotjob.SnapshotSent{})
			m.tell(func(target *machine) { target.post(slotjob.Heard{Word: slotjob.SnapshotEOF}) })
		case slotjob.HangUp:
			m.hangUp()
		case slotjob.DropKeys:
			if m.view.Owner(watchedSlot) != m.view.Myself {
				m.setKeys(0)
			}
		case slotjob.Announce:
			m.take(1)
		case slotjob.AskReplicas:
			each(m.followers(), (*machine).acknowledge)
			m.later(m.w.ms+2, func() { m.move(m.jobs.Release(m.jobsNow())) })
		case slotjob.TakeOver:
			m.order(topology.Order{Verb: topology.TakeSlots, Slots: a.Job.Slots})
		case slotjob.Note, slotjob.Warn:
			m.record(a.Text)
		}
	}
}

func (m *machine) setKeys(keys int64) {
	if keys != m.keys {
		m.keys = keys
		m.take(1)
	}
}

// tendMove does one tick of the mover's work, and makes a client write to the watched slot.
func (m *machine) tendMove() {
	if m.job != nil {
		m.move(m.jobs.Release(m.jobsNow()))
		m.move(m.jobs.Tick(m.jobsNow()))
	}
	if m.w.keys == 0 || !m.serves() || m.view.Owner(watchedSlot) != m.view.Myself || m.view.Migrating[watchedSlot] != nil {
		return
	}
	if held, _ := m.jobs.Held(); held.Empty() {
		m.w.keys++
		m.setKeys(m.keys + 1)
		if m.job != nil && m.job.Export && m.job.Streams() {
			m.forward()
		}
	}
}

// reconcile compares the machine's keys with the slots that it owns, as a real server does after a load and after a
// promotion.
func (m *machine) reconcile() {
	if m.keys > 0 {
		var withKeys topology.Slots
		withKeys.Add(watchedSlot)
		m.step(core.Loaded{WithKeys: &withKeys})
	}
}

// shutDown is SHUTDOWN FAILOVER.
func (m *machine) shutDown() {
	const shutdownTimeoutMs = 10_000
	m.record("SHUTS DOWN")
	m.exiting = true
	untilMs := m.w.ms + shutdownTimeoutMs
	var wait func()
	wait = func() {
		var heir *machine
		lagging := m.node.DelaysExit(m.now())
		for _, r := range m.followers() {
			if r.offset < m.offset || !r.reaches() {
				lagging = true
			} else if m.node.MayName(m.now(), r.id()) {
				heir = r
			}
		}
		if lagging && m.w.ms < untilMs {
			m.later(m.w.ms+5, wait)
			return
		}
		if heir != nil {
			heir.later(m.w.ms+1, func() { _ = heir.try(topology.Order{Verb: topology.ForceFailover, FromPrimary: true}) })
		}
		m.exit()
	}
	wait()
}
