package core

import "time"

// lossGuard keeps a replica from losing its data to a primary that has lost its own. It refuses a full sync from a
// primary that has come back at the same address in one of two states:
//
//   - Its history is unrelated to the replica's and shorter, and it started empty or from a file saved before it had
//     replicas.
//   - Its history branches off the replica's before the replica's offset, as after a restart from an older RDB file.
//
// The guard is part of a Replica, so a new REPLICAOF starts without it and accepts any full sync.
type lossGuard struct {
	// followed is set once this primary's stream has been executed, by this process or before its restart.
	followed bool
	// refused is set once a full sync has been refused.
	refused bool
	// since is when the first full sync was refused.
	since time.Duration
	// lost is the replication id that was refused. Later writes under that id do not make up for the lost data.
	lost string
	// older is set if the refused history branches off this replica's.
	older bool
}

const reborn = "the primary lost data that this replica has"

// doubts reports whether the primary's snapshot, taken at replication position p, must have its header checked before
// it may replace this replica's data.
func (r *Replica) doubts(p Position) bool {
	own := &r.own
	return r.guard.followed && p.Offset >= 0 && p.ID != own.ID && p.ID != own.Second && !own.Empty &&
		r.KeepsFor(*own, r.now) > 0
}

// KeepsFor returns how much longer the replica would refuse a full sync from a primary that has lost data.
func (r *Replica) KeepsFor(own Own, now time.Duration) time.Duration {
	if own.Promised {
		return 0
	}
	if !r.guard.refused {
		return own.Keep
	}
	return max(own.Keep-(now-r.guard.since), 0)
}

// Refuses reports whether a full sync has been refused since this replica last followed the primary's stream.
func (r *Replica) Refuses() bool { return r.guard.refused }

// refusedBefore reports whether the snapshot at p can be refused unread, because its replication id was refused before.
// In strict mode it cannot: the primary may have got an in-sync set since, which only the snapshot's header shows.
func (r *Replica) refusedBefore(p Position) bool {
	g := &r.guard
	if r.own.Strict {
		return false
	}
	return g.refused && p.ID == g.lost && r.doubts(p) && (g.older || p.Offset < r.own.Offset || r.own.unwritten())
}

// unwritten reports whether this server's replication history contains no write. All its data then predates that
// history, and no other history can be shorter.
func (o *Own) unwritten() bool { return o.Offset == o.Idle }

// opened decides from the snapshot's header whether it may replace the data. This is the last chance to refuse.
func (r *Replica) opened(ev Opened) {
	beyond := int64(0) // beyond is how many bytes of our history the primary's history lacks.
	if ev.SecondID == r.own.ID && ev.SecondOffset > 0 {
		beyond = r.own.Offset - (ev.SecondOffset - 1)
	}
	// Losing only Idle bytes, which change no data, is harmless: a stopping primary may send a GETACK that its RDB file
	// does not include.
	if beyond <= r.own.Idle {
		beyond = 0
	}
	// A strict replica need not doubt a primary that has an in-sync set: the sentinels have compared the servers' data,
	// and writes are waiting for this replica.
	chosen := r.own.Strict && ev.HasSet
	if r.doubts(r.copy) && !chosen {
		if ev.Broken {
			r.do(Leave{Why: "the copy ends within its header"})
			return
		}
		// seeded says that the primary started from a file without a replication id that is no newer than our data. The times
		// matter: a primary also forgets its id after a long time without replicas, but a file that it saves then is newer
		// than our data.
		seeded := ev.Unplaced > 0 && ev.Unplaced <= r.own.Heard
		shorter := r.copy.Offset < r.own.Offset-r.own.Idle
		if (ev.Lost || seeded) && shorter || ev.Empty && r.own.unwritten() || beyond > 0 {
			r.refuse(ev, beyond > 0 && !ev.Lost)
			return
		}
	}
	if r.guard.refused {
		r.warn("The data that was kept is given up for the primary's copy")
	}
	r.do(Take{Discards: beyond}) // If the snapshot is malformed, the load will report that.
}

// refuse rejects the full sync and keeps the data. older says that the snapshot's history branches off ours.
func (r *Replica) refuse(ev Opened, older bool) {
	g := &r.guard
	r.state = Handshake // Count this as a failed handshake, so that the next attempt is delayed.
	g.lost, g.older = r.copy.ID, older
	if !g.refused {
		g.refused, g.since = true, r.now
		ends, how := r.copy.Offset, "without its data, with an unrelated history that ends"
		switch {
		case older:
			ends, how = ev.SecondOffset-1, "with older data, whose history leaves ours"
		case !ev.Lost:
			how = "with a data file from before it had replicas, and an unrelated history that ends"
		}
		r.warn("The primary %s came back %s at offset %d, before ours at %d. Ours is kept for %d seconds "+
			"(replica-keep-data-seconds): promote a replica, or set that to 0 to take the primary's. To restore a backup "+
			"on purpose, also have sentinels REMOVE the primary first", r.primary, how, ends, r.own.Offset,
			int64(r.own.Keep/time.Second))
	}
	r.do(Leave{Why: reborn})
}
