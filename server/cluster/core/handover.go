package core

import "valkey/server/cluster/wire"

// handover is a manual failover, on either side. The primary holds its writers back and tells its final offset; the
// replica reaches that, and then holds an election without delay.
type handover struct {
	n     *Node
	endMs int64 // 0 while there is none

	heir    *member // on the primary: the replica that asked
	holding bool    // as the shell was last told

	hasTarget bool // on the replica: the primary has told its offset
	target    int64
	ready     bool // the election may begin
}

func (h *handover) reset() { *h = handover{n: h.n, holding: h.holding} }

func (h *handover) begin() {
	h.reset()
	h.endMs = h.n.now.Ms + h.n.settings.ManualTimeoutMs
}

// start is the operator's order to a replica. With force the primary is not asked.
func (h *handover) start(force bool) {
	n := h.n
	if n.election.epoch != 0 {
		n.note(Warning, "Failover election in progress for epoch %d, but received a new manual failover. Resetting the "+
			"election.", n.election.epoch)
	}
	n.election.reset()
	h.begin()
	if h.ready = force; !force {
		n.bus.send(n.myself.primary.out, n.bus.message(wire.ManualStart))
	}
}

// requested is a replica's request to its primary.
func (h *handover) requested(l *link, replica *member) {
	if replica.primary != h.n.myself {
		return
	}
	h.begin()
	h.heir = replica
	h.n.note(Notice, "Manual failover requested by replica %s.", replica)
	h.n.bus.greet(l, wire.Ping)
}

// paused takes the offset of a member that holds its writers back.
func (h *handover) paused(sender *member) {
	if h.endMs != 0 && sender == h.n.myself.primary && !h.hasTarget {
		h.hasTarget, h.target = true, sender.offset
		h.n.note(Notice, "Received replication offset for paused primary manual failover: %d", h.target)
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
		n.note(Warning, "Manual failover timed out.")
		h.reset()
	case h.catchingUp() && n.myself.offset == h.target:
		n.note(Notice, "All primary replication stream processed, manual failover can start.")
		h.ready = true
	}
}

func (h *handover) enact() {
	if hold := h.heir != nil; hold != h.holding {
		h.holding = hold
		h.n.act(HoldWrites{hold})
	}
}
