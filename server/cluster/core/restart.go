package core

import (
	"slices"

	"valkey/internal/clock"
	"valkey/server/cluster/wire"
)

// restart handles a primary that has come back with less data than its replica has. The primary does not serve until
// its replicas have compared their data with its own. A replica that refuses the primary's full sync begins a manual
// failover by itself, to which the primary agrees only if it has taken no write since it started.
type restart struct {
	n *Node

	// served is set once this node has seen the cluster state ok since it started.
	served bool
	// unsynced is set while this replica has data, but has neither a link to its primary nor an accepted full sync. When
	// the flag changes, the shard's other nodes are told at once, and get the final offset by which the replicas rank
	// themselves.
	unsynced bool
	// written is set once this primary has taken a write since it started. When the flag changes, the shard's other nodes
	// are told at once.
	written bool
	// refusedMs is when mayTakeOver became true, or 0 while it is false.
	refusedMs clock.Instant
}

const (
	// compareMostMs is the longest that a primary waits after its startup load for its replicas to compare their data.
	compareMostMs = 5000
	// siblingTurnMs is how long a replica waits for each sibling that ranks higher. It exceeds the pause between two sync
	// attempts.
	siblingTurnMs = 1500
)

// waiting reports whether this restarted primary must not serve yet, because a replica with a higher offset may still
// refuse its full sync and take over.
func (r *restart) waiting() bool {
	n := r.n
	if r.served || n.now.Ms-n.detector.startedMs > compareMostMs {
		return false
	}
	return slices.ContainsFunc(n.myself.replicas, func(m *member) bool {
		return m.marks.Has(wire.Unsynced) && m.offset > n.myself.offset && m.in != nil
	})
}

// unwritten reports whether this node is a primary that has taken no write since its start, and is not about to.
func (r *restart) unwritten() bool {
	return r.n.myself.is(wire.Primary) && !r.n.now.Written && !r.n.now.Busy
}

func (r *restart) step() {
	n, me := r.n, r.n.myself
	r.served = r.served || n.detector.ok
	unsynced := me.primary != nil && me.couldTakeOver() && !n.now.Following && !n.now.CopyAccepted
	written := me.is(wire.Primary) && n.now.Written
	if unsynced != r.unsynced || written != r.written {
		r.unsynced, r.written = unsynced, written
		n.bus.inform(func(m *member) bool { return m.head() == me.head() })
	}
	if !r.mayTakeOver() {
		r.refusedMs = 0
		if n.handover.automatic {
			n.handover.reset()
		}
		return
	}
	if r.refusedMs == 0 {
		r.refusedMs = n.now.Ms
	}
	switch h := &n.handover; {
	case h.endMs == 0 && n.now.msSince(r.refusedMs) >= r.rank()*siblingTurnMs:
		n.note(Warning, "Primary %s has restarted without data that this replica has. Taking over from it.", me.primary)
		h.start(afterRestart)
	case h.automatic && h.endMs.MsSince(n.now.Ms) < n.settings.ManualTimeoutMs/2:
		h.start(afterRestart) // Renew the request before the primary's write pause times out.
	}
}

// mayTakeOver reports whether this replica has refused a full sync from its restarted primary, and could become the
// primary without discarding any write.
func (r *restart) mayTakeOver() bool {
	n, primary := r.n, r.n.myself.primary
	if !r.unsynced || !n.role.refusesCopy() || !primary.votes() || primary.is(wire.Failed) {
		return false
	}
	// After a stall, newer packets may still be unread.
	return primary.marks.Has(wire.Unwritten) && n.now.Ms-n.stalledMs > stallMs
}

// rank counts the other replicas of the same primary that rank ahead of this one, are connected on the bus, and have
// not synced with the primary either.
func (r *restart) rank() (rank int64) {
	me := r.n.myself
	for _, m := range me.primary.replicas {
		if m.marks.Has(wire.Unsynced) && m.in != nil && m.precedes(me) {
			rank++
		}
	}
	return rank
}
