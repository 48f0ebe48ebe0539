package core

import (
	"valkey/internal/clock"
	"valkey/server/cluster/wire"
)

// handover is a manual failover (CLUSTER FAILOVER), on either side. The primary pauses writes and announces its final
// offset; the replica reaches that offset, and then holds an election without delay.
//
// A hand-over and the last phase of an atomic slot move exclude each other, and whichever begins first goes ahead: the
// primary agrees only while no move is being decided (Now.Deciding), and decides none while it is yielding.
type handover struct {
	n *Node
	// endMs is when the hand-over times out. It is 0 unless one is running.
	endMs clock.Instant

	// heir is, on the primary, the replica that requested the hand-over.
	heir *member
	// askedAt is the primary's offset when the hand-over was requested. The requesting replica should reach it before
	// writes pause.
	askedAt int64
	// heirAt is the replication offset that the replica requesting the hand-over had reached when it asked.
	heirAt int64
	// agreed is set once the primary pauses writes for the replica that is to take over.
	agreed bool
	// unwritten is set if the request for a hand-over is valid only if the primary has accepted no write since its process
	// started.
	unwritten bool
	// holding is true if the last HoldWrites action paused clients' writes, and false if it resumed them.
	holding bool
	// bidMs is when a replica of this primary last requested votes.
	bidMs clock.Instant

	// unasked is set on the replica while it delays its request, until couldCatchUp is true.
	unasked bool
	// hasTarget is set once the primary has announced its final offset, which is in target.
	hasTarget bool
	target    int64
	// ready is set once the election may begin.
	ready bool
	// automatic is set if no operator asked for the failover: the primary has restarted with less data (afterRestart).
	automatic bool
}

type failoverKind int

const (
	coordinated  failoverKind = iota // CLUSTER FAILOVER
	forced                           // CLUSTER FAILOVER FORCE, which does not ask the primary
	afterRestart                     // a takeover from a primary that restarted with less data; see restart
)

func (h *handover) reset() { *h = handover{n: h.n, holding: h.holding, bidMs: h.bidMs} }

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
	h.unasked = kind != forced
	if h.unasked && !h.couldCatchUp() {
		n.note(Notice, "The manual failover waits for this replica's link to its primary")
	}
}

// couldCatchUp reports whether this replica could take over soon if its primary paused writes.
func (h *handover) couldCatchUp() bool {
	n, primary := h.n, h.n.myself.primary
	return primary != nil && (n.now.Following || n.role.refusesCopy() || n.myself.offset == primary.offset)
}

func (h *handover) ask() {
	n := h.n
	h.unasked, h.endMs = false, n.now.inMs(n.settings.ManualTimeoutMs)
	m := n.bus.message(wire.ManualStart)
	m.Marks.Set(wire.Unwritten, h.automatic)
	n.bus.send(n.myself.primary.out, m)
}

// requested handles, on a primary, a replica's request for a manual failover. A request with the Unwritten mark is
// valid only while the primary has taken no write since it started.
func (h *handover) requested(l *link, replica *member, marks wire.Marks) {
	outranked := marks.Has(wire.Unwritten) && h.heir != nil && h.heir.offset > replica.offset
	if replica.primary != h.n.myself || outranked {
		return
	}
	renewed := h.agreed && h.heir == replica
	h.begin()
	h.heir, h.heirAt = replica, replica.offset
	h.agreed = renewed
	h.unwritten = marks.Has(wire.Unwritten)
	if !marks.Has(wire.Unsynced) { // A replica that refuses this primary's full sync would never reach the offset.
		h.askedAt = h.n.myself.offset
	}
	// Matched by Valkey's test suite: "Manual failover requested by replica".
	h.n.note(Notice, "Manual failover requested by replica %s.", replica)
	h.agree()
	h.n.bus.greet(l, wire.Ping)
}

// objection returns why this primary does not yet pause writes for the replica that asked to take over, or "".
func (h *handover) objection() string {
	switch {
	case h.n.now.Deciding:
		return "a slot move is being completed"
	case h.n.claims.misinformed(h.heir):
		return "the replica has not heard of a slot move"
	case h.unwritten && !h.n.restart.unwritten():
		return "this primary has taken writes that the replica lacks"
	case h.heir.offset < h.askedAt && !h.wouldCatchUp():
		return "the replica has not caught up"
	}
	return ""
}

// wouldCatchUp reports whether the heir, at its pace since the request, would reach this primary's current offset
// before the timeout. If so, delaying the pause only wastes that time, because new writes keep the heir behind.
func (h *handover) wouldCatchUp() bool {
	const sampleMs = 3 * TickMs // A shorter sample could mistake a single burst for the pace.
	leftMs := h.endMs.MsSince(h.n.now.Ms)
	spentMs := h.n.settings.ManualTimeoutMs - leftMs
	gained, behind := h.heir.offset-h.heirAt, h.n.myself.offset-h.heir.offset
	return spentMs >= sampleMs && gained > 0 && float64(gained)*float64(leftMs) >= float64(behind)*float64(spentMs)
}

// agree starts pausing writes so that the replica that requested the hand-over can catch up, unless h.objection gives a
// reason not to. It reports whether this call started the pause.
func (h *handover) agree() bool {
	if h.heir == nil || h.agreed || h.objection() != "" {
		return false
	}
	h.agreed, h.endMs = true, h.n.now.inMs(h.n.settings.ManualTimeoutMs)
	return true
}

// yielding reports whether a replica may be about to replace this primary.
func (h *handover) yielding() bool {
	return h.agreed || h.bidMs != 0 && h.n.now.msSince(h.bidMs) <= h.n.settings.ManualTimeoutMs
}

// paused records the final offset of sender, which has paused writes, if this replica asked it for a hand-over.
func (h *handover) paused(sender *member) {
	if h.endMs != 0 && !h.unasked && sender == h.n.myself.primary && !h.hasTarget {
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

// hasReached reports whether this replica has all writes of its primary's clients. The offset may exceed target,
// because a slot import is not paused and keeps extending the replication stream.
func (h *handover) hasReached() bool {
	offset := h.n.myself.offset
	return offset == h.target || offset > h.target && h.n.now.Following
}

func (h *handover) tick() {
	if h.heir != nil && h.heir.out != nil {
		h.n.bus.greet(h.heir.out, wire.Ping)
	}
}

func (h *handover) step() {
	switch n := h.n; {
	case h.endMs != 0 && n.now.Ms > h.endMs:
		// Matched by Valkey's test suite: "Manual failover timed out".
		n.note(Warning, "Manual failover timed out.%s", h.cause())
		h.reset()
	case h.unasked && h.couldCatchUp():
		h.ask()
	case h.agree():
		for _, l := range h.heir.openLinks() {
			n.bus.greet(l, wire.Ping)
		}
	case h.catchingUp() && h.hasReached():
		n.note(Notice, "This replica has reached its primary's offset, so the election begins")
		h.ready = true
	case h.catchingUp() && n.role.refusesCopy():
		n.note(Notice, "The primary has lost data that this replica has, so the failover does not wait for its stream.")
		h.ready = true
	}
}

// cause returns, for the log, why a manual failover timed out before writes were paused, or "".
func (h *handover) cause() string {
	switch {
	case h.unasked:
		return " This replica has no link to its primary, or is still copying its data."
	case h.heir != nil && !h.agreed && h.objection() != "":
		return " No writer was held back, because " + h.objection() + "."
	}
	return ""
}

func (h *handover) enact() {
	if hold := h.agreed || !h.n.Durable(h.n.claims.taken); hold != h.holding {
		h.holding = hold
		h.n.act(HoldWrites{hold})
	}
}
