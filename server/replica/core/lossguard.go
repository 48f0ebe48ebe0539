package core

import "time"

// lossGuard keeps a replica from losing its data to a primary that lost its own: one that came back at its address,
// with a history that has nothing to do with the replica's, is shorter, and began with nothing or with a file from
// before it had replicas; or with one that continues the replica's from a place before its end, as an older data file
// does. It belongs to a Replica, so that whoever says REPLICAOF takes whatever comes.
type lossGuard struct {
	followed bool          // the stream of this primary has been executed, by this process or the one before
	refused  bool          // a copy was
	since    time.Duration // that
	lost     string        // the history that was refused: what comes into it later does not make up for what is lost
	older    bool          // it is one that continues ours
}

const reborn = "the primary lost data that this replica has"

// doubts says whether a copy must be looked at before it may replace the data.
func (r *Replica) doubts(p Position) bool {
	own := &r.own
	return r.guard.followed && p.Offset >= 0 && p.ID != own.ID && p.ID != own.Second && !own.Empty &&
		r.KeepsFor(*own, r.now) > 0
}

// KeepsFor is how long the data is still kept from the primary's copies.
func (r *Replica) KeepsFor(own Own, now time.Duration) time.Duration {
	if own.Promised {
		return 0
	}
	if !r.guard.refused {
		return own.Keep
	}
	return max(own.Keep-(now-r.guard.since), 0)
}

// Refuses reports whether a copy was refused.
func (r *Replica) Refuses() bool { return r.guard.refused }

// refusedBefore refuses a copy before it comes, if it is of a history that was refused already. In strict mode
// the primary may have got a set since, which only the copy's head tells.
func (r *Replica) refusedBefore(p Position) bool {
	g := &r.guard
	if r.own.Strict {
		return false
	}
	return g.refused && p.ID == g.lost && r.doubts(p) && (g.older || p.Offset < r.own.Offset || r.own.unwritten())
}

// unwritten reports whether the history has no write. All data is from before it then, and no other one is shorter.
func (o *Own) unwritten() bool { return o.Offset == o.Idle }

// opened is the last moment before data is given up for a copy.
func (r *Replica) opened(ev Opened) {
	beyond := int64(0) // bytes of our history that are not part of the one that the copy is of
	if ev.SecondID == r.own.ID && ev.SecondOffset > 0 {
		beyond = r.own.Offset - (ev.SecondOffset - 1)
	}
	if beyond <= r.own.Idle { // a primary that ends asks its replicas how far they are, and its data file lacks that
		beyond = 0
	}
	chosen := r.own.Strict && ev.HasSet // the sentinels have compared the data, and writes wait for this replica
	if r.doubts(r.copy) && !chosen {
		if ev.Broken {
			r.do(Leave{Why: "the copy ends within its header"})
			return
		}
		// A primary also forgets its history when it has had no replica for long: what it saves then is newer than ours.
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
	r.do(Take{Discards: beyond}) // a copy that makes no sense is for the load to tell
}

// refuse keeps the data. older says that the copy's history continues ours.
func (r *Replica) refuse(ev Opened, older bool) {
	g := &r.guard
	r.state = Handshake // it got no further, and the next try takes its time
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
