package core

import (
	"slices"

	"valkey/internal/clock"
	"valkey/server/cluster/wire"
)

// restart handles a primary that has come back with less data than its replica has. The primary does not serve until
// its replicas have compared their data with its own. A replica that refuses the primary's copy begins a manual
// failover by itself, to which the primary agrees only if it has taken no write since its start.
type restart struct {
	n *Node

	served    bool          // this node has served since its start
	unsynced  bool          // as this replica last told its shard, with its final offset for the siblings to rank by
	written   bool          // as this primary last told its shard
	refusedMs clock.Instant // since when this replica could take over; 0 while it cannot
}

const (
	compareMostMs = 5000 // after its load, for which a primary waits for its replicas' comparison
	siblingTurnMs = 1500 // for each sibling that ranks higher: more than the pause between two attempts to sync
)

// waiting reports whether this primary has yet to serve, and a replica that is ahead of it may still refuse its data.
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
		h.start(afterRestart) // before the primary lets its writers go on
	}
}

// mayTakeOver reports whether this replica has refused its primary's data, and would discard no write by replacing it.
func (r *restart) mayTakeOver() bool {
	n, primary := r.n, r.n.myself.primary
	if !r.unsynced || !n.role.refusesCopy() || !primary.votes() || primary.is(wire.Failed) {
		return false
	}
	return primary.marks.Has(wire.Unwritten) && n.now.Ms-n.stalledMs > stallMs // a stall leaves old packets to read
}

// rank counts the siblings that have the better right to take over.
func (r *restart) rank() (rank int64) {
	me := r.n.myself
	for _, m := range me.primary.replicas {
		if m.marks.Has(wire.Unsynced) && m.in != nil && m.precedes(me) {
			rank++
		}
	}
	return rank
}
