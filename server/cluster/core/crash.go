package core

import (
	"slices"

	"valkey/internal/clock"
	"valkey/server/cluster/topology"
	"valkey/server/cluster/wire"
)

// crashWatch decides when a replica may hold an early election: one that replaces a crashed primary before the node
// timeout. Waiting would let the primary restart with all its writes, so the replica must have them all. An early
// election flags no node as failed, so losing it leaves the cluster unchanged.
//
// The primary tells each replica whether it is in sync, and withdraws that mark as soon as the replica lags.
type crashWatch struct {
	n *Node

	// offsets holds this node's replication offset at each of the last ticks, oldest first.
	offsets [lagTicks]int64
	// toldMs is when this primary last sent its offset to the voters because a replica lagged.
	toldMs clock.Instant

	// acknowledged is the offset that this replica last reported to its primary through the acknowledge method.
	acknowledged int64
	// explainedMs is when the link from the primary was lost (inboundLostMs) in the last crash that explain has logged, so
	// that each crash is logged once.
	explainedMs clock.Instant
}

const (
	// lagTicks is how many ticks a replica may take to acknowledge a write and still count as in sync.
	lagTicks = 4
	// lagBytesMax is how far an in-sync replica may trail a primary that has an AOF: about what the replica's socket can
	// buffer.
	lagBytesMax = 256 << 10
	// AckBytes is how far the replication offset may advance before the Node must be given a Poll event, and before a
	// replica acknowledges the offset without waiting for a tick.
	AckBytes = lagBytesMax / 4

	refusalsEnough = 3 // refusalsEnough is the number of consecutive refused dials that count as a crash.
	// togetherMs is how close in time the replication link and the bus link must end, for a crash to be the cause.
	togetherMs = 250
	// blindMs is how long the primary may go unchecked between two refused dials. In a longer gap it could have restarted
	// and served clients unseen.
	blindMs = startDelayMs / 2
	// tellsPerTimeout limits how often per node timeout a primary sends a pong to every voter because a replica lags.
	tellsPerTimeout = 4
)

func (w *crashWatch) tick() {
	w.review(true)
	w.acknowledge(1)
	w.explain()
	copy(w.offsets[:], w.offsets[1:])
	w.offsets[lagTicks-1] = w.n.myself.offset
}

func (w *crashWatch) step() {
	w.review(false)
	w.acknowledge(AckBytes)
}

// acknowledge makes a replica report its offset to its primary once the offset has advanced by at least bytes.
// Otherwise a replica reports only once a second.
func (w *crashWatch) acknowledge(bytes int64) {
	n, primary := w.n, w.n.myself.primary
	wanted := primary != nil && w.electsEarly(primary) && n.now.Following
	if moved := n.myself.offset - w.acknowledged; wanted && (moved >= bytes || moved < 0) {
		w.acknowledged = n.myself.offset
		n.act(Acknowledge{})
	}
}

// electsEarly reports whether this node and m both take part in early elections, which replace a crashed primary before
// the node timeout.
func (w *crashWatch) electsEarly(m *member) bool {
	return w.n.settings.DetectCrashes && m.marks.Has(wire.ElectsEarly)
}

// review tells this primary's replicas when they fall out of sync. If mayRise is set, it also tells them when they are
// back in sync.
func (w *crashWatch) review(mayRise bool) {
	n := w.n
	for _, r := range n.myself.replicas {
		inSync := w.keepsUp(r)
		if inSync == r.toldInSync || inSync && !mayRise {
			continue
		}
		r.toldInSync = inSync
		for _, l := range r.openLinks() { // Tell both links, so that a stale InSync flag cannot arrive last.
			if !inSync {
				n.bus.overtake(l) // Don't wait for a nodes file save: clients are served meanwhile.
			}
			n.bus.greet(l, wire.Pong)
		}
		// The lagging replica may be unreachable, so also send this primary's offset to the voters. They refuse a candidate
		// that is behind that offset.
		if !inSync && n.now.msSince(w.toldMs) > n.settings.NodeTimeoutMs/tellsPerTimeout {
			w.toldMs = n.now.Ms
			n.bus.inform((*member).votes)
		}
	}
}

func (w *crashWatch) keepsUp(replica *member) bool {
	n := w.n
	i := slices.IndexFunc(n.now.Acks, func(a topology.Ack) bool { return a.ID == replica.id })
	if i < 0 || !w.electsEarly(replica) {
		return false
	}
	acked := n.now.Acks[i].Offset
	tooFar := n.settings.AppendOnly && n.myself.offset-acked > lagBytesMax
	return acked >= w.offsets[0] && !tooFar
}

// refused records that a dial to m was refused. If m could have restarted and served clients since it was last checked,
// refused forgets m's statement that this replica is in sync.
func (w *crashWatch) refused(m *member) {
	now := w.n.now.Ms
	if m.in == nil && now-max(m.refusedMs, m.inboundLostMs) > blindMs {
		m.marks &^= wire.InSync
	}
	m.refusals++
	m.refusedMs = now
}

// gone reports whether nothing has listened at a member's address since its links ended.
func (m *member) gone() bool { return m.refusals > 0 && m.in == nil }

// watches reports whether m is this replica's primary and seems to have crashed: it has stopped listening, its last
// message marked this replica as in sync, and it is not flagged as failed yet.
func (w *crashWatch) watches(m *member) bool {
	return m == w.n.myself.primary && m.gone() && m.marks.Has(wire.InSync) && !m.is(wire.Failed)
}

// hasWholeStream reports whether this replica's primary has crashed, and the replica has executed all that it wrote.
func (w *crashWatch) hasWholeStream() bool {
	n, primary := w.n, w.n.myself.primary
	if primary == nil || !w.watches(primary) || !w.electsEarly(primary) {
		return false
	}
	crashed := primary.refusals >= refusalsEnough && n.now.Ms-primary.refusedMs <= blindMs
	apartMs := n.role.primaryHeardMs() - primary.inboundLostMs
	endedByCrash := !n.now.Following && max(apartMs, -apartMs) <= togetherMs
	// A stalled process notices closed links late, so the primary may have restarted and crashed again unseen.
	witnessed := primary.inboundLostMs-n.stalledMs > stallMs
	return crashed && endedByCrash && witnessed && n.myself.offset >= max(primary.offset, 1)
}

// mayStand reports whether this replica may hold an early election, and enough voters could take part.
func (w *crashWatch) mayStand() bool {
	if !w.hasWholeStream() || !w.n.myself.primary.votes() {
		return false
	}
	voters := 0
	for _, m := range w.n.members {
		if w.votesEarly(m) {
			voters++
		}
	}
	return voters >= w.n.quorum()
}

// explain logs, once for each crash of the primary, why this replica does not start an election before the node
// timeout.
func (w *crashWatch) explain() {
	n, primary := w.n, w.n.myself.primary
	if primary == nil || !primary.gone() || !w.electsEarly(primary) || primary.failing() {
		return
	}
	due := n.now.Ms-primary.inboundLostMs > blindMs && w.explainedMs != primary.inboundLostMs
	if !due || w.mayStand() {
		return
	}
	w.explainedMs = primary.inboundLostMs
	why := "it may lack some of the primary's writes"
	if w.hasWholeStream() {
		why = "too few primaries can vote before then"
	}
	n.note(Notice, "Primary %s has crashed. This replica waits for the node timeout, because %s.", primary, why)
}

func (w *crashWatch) votesEarly(m *member) bool {
	return m.votes() && w.electsEarly(m) && m.out != nil && m.out.up && !m.failing()
}

// objection returns why candidate gets no vote in an early election (one held before the node timeout), or "". A voter
// needs only one refused dial to the primary, so that it has its evidence by the time the candidate has counted
// refusalsEnough.
func (w *crashWatch) objection(candidate *member, m *wire.Message) string {
	switch primary := candidate.primary; {
	case !w.n.settings.DetectCrashes || !primary.gone():
		return "this node has not seen its primary crash"
	case candidate.offset < primary.offset:
		return "it lacks writes of its primary"
	case m.Slots != primary.slots:
		return "it asks for other slots than its primary owns"
	}
	return ""
}

// replaced reports whether m is a primary that has crashed or exited, and whose replica has taken over its slots. Until
// m is flagged as failed, clients see two primaries in its shard. Flagging it early is harmless, since a node without
// slots loses the flag with its first pong.
func (w *crashWatch) replaced(m *member) bool {
	left := m.heardMs != 0 && m.in == nil && (m.out == nil || !m.out.up)
	if !w.n.settings.DetectCrashes || !left || !m.is(wire.Primary) || m.votes() {
		return false
	}
	return slices.ContainsFunc(w.n.members, func(o *member) bool { return o.shard == m.shard && o.votes() })
}
