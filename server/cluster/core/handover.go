package core

import (
	"valkey/internal/clock"
	"valkey/server/cluster/wire"
)

// handover is a manual failover, on either side. The primary holds its writers back and tells its final offset; the
// replica reaches that, and then holds an election without delay.
type handover struct {
	n     *Node
	endMs clock.Instant // The hand-over times out then. It is 0 unless one is running.

	heir    *member // on the primary: the replica that asked
	holding bool    // as the shell was last told

	hasTarget bool // on the replica: the primary has told its offset
	target    int64
	ready     bool // the election may begin
	automatic bool // its kind is afterRestart
}

type failoverKind int

const (
	coordinated  failoverKind = iota // CLUSTER FAILOVER
	forced                           // with FORCE: the primary is not asked
	afterRestart                     // see restart
)

func (h *handover) reset() { *h = handover{n: h.n, holding: h.holding} }

func (h *handover) begin() {
	h.reset()
	h.endMs = h.n.now.inMs(h.n.settings.ManualTimeoutMs)
}

// start begins a manual failover on a replica.
func (h *handover) start(kind failoverKind) {
	n := h.n
	if n.election.epoch != 0 {
		// Matched by Valkey's test suite: "Failover election in progress for epoch", "Resetting the election".
		n.note(Warning, "Failover election in progress for epoch %d gives way to a manual failover. Resetting the election.",
			n.election.epoch)
	}
	n.election.reset()
	h.begin()
	h.ready, h.automatic = kind == forced, kind == afterRestart
	if kind != forced {
		m := n.bus.message(wire.ManualStart)
		m.Marks.Set(wire.Unwritten, h.automatic)
		n.bus.send(n.myself.primary.out, m)
	}
}

// requested is a replica's request to its primary. With the mark Unwritten, it holds only for a primary without writes.
func (h *handover) requested(l *link, replica *member, marks wire.Marks) {
	wouldDiscardWrites := marks.Has(wire.Unwritten) && !h.n.restart.unwritten()
	if replica.primary != h.n.myself || wouldDiscardWrites {
		return
	}
	h.begin()
	h.heir = replica
	// Matched by Valkey's test suite: "Manual failover requested by replica".
	h.n.note(Notice, "Manual failover requested by replica %s.", replica)
	h.n.bus.greet(l, wire.Ping)
}

// paused takes the offset of a member that holds its writers back.
func (h *handover) paused(sender *member) {
	if h.endMs != 0 && sender == h.n.myself.primary && !h.hasTarget {
		h.hasTarget, h.target = true, sender.offset
		h.n.note(Notice, "The primary holds its writers back at offset %d", h.target)
	}
}

func (h *handover) lost(m *member) {
	if m == h.heir {
		h.reset()
	}
}

func (h *handover) catchingUp() bool { return h.hasTarget && !h.ready }

func (h *handover) tick() {
	if h.heir != nil && h.heir.out != nil {
		h.n.bus.greet(h.heir.out, wire.Ping)
	}
}

func (h *handover) step() {
	switch n := h.n; {
	case h.endMs != 0 && n.now.Ms > h.endMs:
		// Matched by Valkey's test suite: "Manual failover timed out".
		n.note(Warning, "Manual failover timed out.")
		h.reset()
	case h.catchingUp() && n.myself.offset == h.target:
		n.note(Notice, "This replica has reached its primary's offset, so the election begins")
		h.ready = true
	case h.catchingUp() && n.role.refusesCopy():
		n.note(Notice, "The primary has lost data that this replica has, so the failover does not wait for its stream.")
		h.ready = true
	}
}

func (h *handover) enact() {
	if hold := h.heir != nil || !h.n.Durable(h.n.claims.taken); hold != h.holding {
		h.holding = hold
		h.n.act(HoldWrites{hold})
	}
}
