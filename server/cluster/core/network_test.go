package core_test

import (
	"valkey/server/cluster/core"
	"valkey/server/cluster/wire"
)

// end is one side of a connection, which delivers in order or not at all.
type end struct {
	m     *machine
	id    core.LinkID
	other *end
	// early holds the packets that were sent while the connection was being dialed.
	early []core.Received
	// latestMs is when the last packet sent from this end arrives.
	latestMs int64
	// dead is set once a partition has lost a packet. Nothing more arrives, and neither end is told.
	dead bool
}

func (e *end) open() bool { return e.m.ends[e.id] == e }

func (m *machine) dial(d core.Dial) {
	w, e := m.w, &end{m: m, id: d.Link}
	m.ends[e.id] = e
	failed := func(refused bool) {
		if e.open() {
			delete(m.ends, e.id)
			m.step(core.Closed{Link: e.id, Refused: refused})
		}
	}
	m.later(w.ms+1, func() {
		switch target := w.hosts[d.Host]; {
		case !e.open():
		case target == nil || target.cut != m.cut:
			m.later(w.ms+w.timeoutMs, func() { failed(false) })
		case target.node == nil || m.rejectedBy == target || target.rejectedBy == m:
			failed(true)
		default:
			target.accept(e)
			m.step(core.Connected{Link: e.id, RemoteIP: target.ip})
		}
	})
}

// accept accepts a connection even while the process is stopped, as a kernel does.
func (m *machine) accept(from *end) {
	m.lastIn--
	e := &end{m: m, id: m.lastIn, other: from}
	m.ends[e.id], from.other = e, e
	accepted := core.Accepted{Link: e.id, LocalIP: m.ip, RemoteIP: from.m.ip}
	m.execute(func() { m.step(accepted) })
	for _, r := range from.early {
		from.send(r)
	}
}

func (m *machine) send(s core.Send) {
	message, err := wire.Decode(s.Packet)
	if err != nil {
		m.w.fail("%s sends an unreadable packet: %v", m.name, err)
	}
	m.sentPackets, m.sentBytes = m.sentPackets+1, m.sentBytes+int64(len(s.Packet))
	if !m.settings().Strict { // In a strict cluster, slot claims on the bus decide nothing, so they are not checked.
		m.w.referee.sent(m, message)
	}
	if e := m.ends[s.Link]; e != nil {
		e.send(core.Received{Message: message, Bytes: len(s.Packet)})
	}
}

// transmit schedules arrive to run at the other end, after everything sent before.
func (e *end) transmit(arrive func()) {
	w, o := e.m.w, e.other
	e.latestMs = max(e.latestMs, w.ms+1+w.rand.Int64N(10), e.m.lateUntilMs, o.m.lateUntilMs)
	w.at(e.latestMs, func() {
		if e.dead = e.dead || e.m.cut != o.m.cut; !e.dead && o.open() {
			o.m.execute(func() {
				if o.open() {
					arrive()
				}
			})
		}
	})
}

func (e *end) send(r core.Received) {
	switch w := e.m.w; {
	case e.other == nil:
		e.early = append(e.early, r)
	case w.rand.Float64() < w.loss:
		e.close()
		e.m.later(w.ms+1, func() { e.m.step(core.Closed{Link: e.id}) })
	default:
		e.transmit(func() {
			if e.other.m.deafTo == e.m {
				return
			}
			r.Link = e.other.id
			w.referee.delivered(e.other.m, r.Message)
			e.other.m.step(r)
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
