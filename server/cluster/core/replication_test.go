package core_test

import (
	"slices"

	"valkey/internal/clock"
	"valkey/server/cluster/core"
	"valkey/server/cluster/topology"
)

const (
	retryMs    = 1000    // the pause between a replica's attempts to sync
	keepMs     = 8000    // replica-keep-data-seconds
	burstBytes = 1 << 20 // more than the sockets between a primary and its replica hold
)

// write is an acknowledged write. It links to its predecessor, so it also stands for the whole history up to it.
type write struct {
	before *write
	// count is the number of writes up to and including this one.
	count int
}

// data is what a server holds. It is on the disk before it is acknowledged, as with appendfsync always.
type data struct {
	offset int64
	// last is the latest write, or nil.
	last *write
	// keys is the number of keys in watchedSlot.
	keys int64
}

// has reports whether the data contains a write and all before it.
func (d data) has(w *write) bool {
	own := d.last
	for w != nil && own != nil && own.count > w.count {
		own = own.before
	}
	return w == nil || own == w
}

// replication is a machine's data, and the model of its link with its primary. A primary that serves takes one write at
// every tick, and gives it to the replicas' sockets before it replies.
type replication struct {
	data
	// loaded is the data that the process started with.
	loaded data
	// written is set once the process has taken a write.
	written bool

	primary *machine
	// dialsIP and dialsPort are the primary's address, as the last Follow action gave it.
	dialsIP   string
	dialsPort int
	// stream is nil while the replication link is down.
	stream *stream
	// heardMs is when the link last carried anything, by the machine's clock.
	heardMs clock.Instant
	retryMs int64

	// guarded is set if the data came from the current primary, so that a full sync that would lose it is refused.
	guarded bool
	// refusedMs is when the replica began to refuse the primary's full syncs, or 0.
	refusedMs int64
	// againMs is the time of the latest refusal, by the machine's clock.
	againMs clock.Instant

	// syncless makes the primary close the link and refuse a new one, as after a password change.
	syncless bool
	// lagging stops data on the link, but the replica still notices when the link closes.
	lagging bool
	// hung stops everything on the link, even the news that it has closed.
	hung bool
}

// stream is a replication link.
type stream struct {
	// life identifies the run of the primary's process that the link belongs to.
	life int
	// arrived is the data that has reached the replica's socket.
	arrived data
	// acked is the replica's offset in the last acknowledgement that reached the primary.
	acked int64
}

func (m *machine) following() bool { return m.stream != nil }

// reaches reports whether packets of the replication link get through.
func (m *machine) reaches() bool { return m.cut == m.primary.cut && !m.hung }

// followers are the replicas that this machine's process streams to.
func (m *machine) followers() []*machine {
	return slices.DeleteFunc(slices.Clone(m.w.machines), func(r *machine) bool {
		return r.primary != m || r.stream == nil || r.stream.life != m.life
	})
}

func (m *machine) acks() (acks []topology.Ack) {
	for _, r := range m.w.machines {
		if r.primary == m && r.stream != nil && r.stream.life == m.life {
			acks = append(acks, topology.Ack{ID: r.id(), Offset: r.stream.acked})
		}
	}
	return acks
}

// take makes the primary execute and acknowledge a write of the given size.
func (m *machine) take(bytes int64) {
	next := &write{before: m.last, count: 1}
	if m.last != nil {
		next.count += m.last.count
	}
	m.data, m.written = data{m.offset + bytes, next, m.keys}, true
	if bytes >= core.AckBytes {
		m.step(core.Poll{})
	}
	for _, r := range m.followers() {
		r.receive()
	}
}

func (m *machine) serves() bool {
	return m.runs() && m.primary == nil && !m.view.Myself.Replica && m.view.OK && !m.holds && !m.busy &&
		!m.exiting
}

// releaseWriters runs a write that was held back, as soon as the pause has ended.
func (m *machine) releaseWriters() {
	if m.serves() {
		m.take(1)
	}
}

// receive moves the primary's stream to the replica, as far as the link and the replica's process allow.
func (m *machine) receive() {
	if m.reaches() && !m.lagging && m.stream.life == m.primary.life {
		m.stream.arrived, m.heardMs = m.primary.data, m.instant()
	}
	if m.runs() && !m.busy {
		m.data = m.stream.arrived
	}
}

func (m *machine) acknowledge() {
	if m.stream != nil && m.reaches() {
		m.stream.acked = m.offset
	}
}

// replicate does one tick of the server's work: a primary takes a write, and a replica syncs.
func (m *machine) replicate() {
	switch {
	case m.serves():
		m.take(1)
	case m.primary == nil || m.busy:
	case m.stream == nil:
		m.connect()
	case m.syncless || m.stream.life != m.primary.life && m.reaches():
		m.disconnect()
	default:
		m.receive()
	}
}

// connect models the replication handshake, and the replica's refusal of a primary that restarted with only part of the
// replica's history.
func (m *machine) connect() {
	w, p := m.w, m.primary
	if m.syncless || w.ms < m.retryMs {
		return
	}
	m.retryMs = w.ms + retryMs
	listens := p.runs() && p.ip == m.dialsIP && m.dialsPort == clientPort
	if !listens || !m.reaches() || p.busy {
		return
	}
	restartedBehind := m.has(p.loaded.last) && !p.has(m.last) && (p.loaded.last != nil || p.offset < m.offset)
	if m.guarded && restartedBehind && (m.refusedMs == 0 || m.refuses()) {
		if m.refusedMs == 0 {
			m.record("REFUSES THE COPY")
			m.refusedMs = w.ms
		}
		m.againMs = m.instant()
		return
	}
	m.stream = &stream{life: p.life, arrived: p.data, acked: p.offset}
	m.data = p.data
	m.heardMs = m.instant()
	m.guarded = true
	m.refusedMs = 0
	m.retryMs = 0
}

func (m *machine) refuses() bool { return m.refusedMs != 0 && m.w.ms-m.refusedMs < keepMs }

func (m *machine) lastRefusalMs() clock.Instant {
	if !m.refuses() {
		return 0
	}
	return m.againMs
}

// disconnect ends the link. The primary notices at once if it can be reached.
func (m *machine) disconnect() {
	if m.stream == nil {
		return
	}
	p, life := m.primary, m.stream.life
	m.stream, m.heardMs = nil, m.instant()
	if p.life == life && m.reaches() {
		p.later(m.w.ms, func() { p.step(core.Poll{}) })
	}
}

// endStreams closes the sockets of a process that ends.
func (m *machine) endStreams() {
	for _, r := range m.followers() {
		r.receive()
		ended := r.stream
		if r.reaches() {
			r.later(m.w.ms+1, func() {
				if r.stream == ended && !r.busy {
					r.receive()
					r.disconnect()
				}
			})
		}
	}
	m.disconnect()
}

// follow gives the server another primary, or none.
func (m *machine) follow(primary *machine, guarded bool) {
	m.disconnect()
	m.primary = primary
	m.guarded = guarded
	m.refusedMs = 0
	m.retryMs = 0
}

// empty makes a replica lose its data, and keeps it from syncing again.
func (m *machine) empty() {
	m.disconnect()
	m.data, m.syncless = data{}, true
}

// fallBehind makes a replica miss a burst of writes, and all later ones.
func (m *machine) fallBehind() {
	if m.stream != nil && m.primary.serves() {
		m.record("FALLS BEHIND")
		m.lagging = true
		m.primary.take(burstBytes)
	}
}

// hang stalls the replication link for forMs, without either end being told.
func (m *machine) hang(forMs int64) {
	if !m.hung {
		m.record("ITS STREAM HANGS")
		m.hung = true
		m.w.at(m.w.ms+forMs, func() { m.hung = false })
	}
}

// runScript keeps the server busy for a while. On a primary that still serves then, the script ends with a write.
func (m *machine) runScript(forMs int64) {
	if m.busy || m.holds {
		return
	}
	m.record("RUNS A SCRIPT")
	m.busy = true
	m.later(m.w.ms+forMs, func() {
		m.busy = false
		if m.primary == nil && !m.view.Myself.Replica && m.view.OK {
			m.take(1)
		}
		m.step(core.Poll{})
	})
}
