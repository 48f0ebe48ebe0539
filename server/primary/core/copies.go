package core

import (
	"slices"

	"valkey/frontend/session"
	"valkey/store/envelope"
	"valkey/store/rdb"
)

// Copy is the snapshot of a full sync. Several replicas may share it, and all of them then get the stream from its
// Offset on.
type Copy struct {
	Wants
	// ByFile is set if the snapshot goes through the RDB file on disk. Otherwise it goes straight to the replicas'
	// sockets.
	ByFile bool
	// Offset is the replication offset at which the snapshot is taken. The shell sets it.
	Offset int64
	// over is set once the snapshot has been written completely, or has failed.
	over bool
	// delivered counts the replicas that have been sent all of it. A quick one can be done before the end is reported.
	delivered int
}

// Wants holds the properties of a snapshot on which replicas must agree in order to share it.
type Wants struct {
	Version             rdb.Version
	Codec               envelope.Codec
	NoData, NoFunctions bool
	// Channel is set for a dual-channel sync, in which the stream uses another connection.
	Channel bool
}

// wantsOf returns the kind of snapshot that r needs. A replica without the EOF capability must know the length in
// advance, and so gets the RDB file. Others may share that file, so it is always of this server's version, and not
// compressed as a whole.
func wantsOf(r *Follower) Wants {
	w := Wants{Version: VersionFor(r.EOF, r.Version), NoData: r.NoData, NoFunctions: r.NoFunctions, Channel: r.RDBChannel}
	if r.EOF {
		w.Codec = r.Codec
	}
	return w
}

// VersionFor returns the RDB version for a replica that has announced the given version of Valkey.
func VersionFor(hasEOF bool, announced int) rdb.Version {
	if hasEOF && announced < firstV80 {
		return rdb.V11
	}
	return rdb.V80
}

// firstV80 is the first version of Valkey that reads rdb.V80.
const firstV80 = 0x090000

const (
	// quickBytesMax is the data size up to which a second snapshot costs next to nothing.
	quickBytesMax = 256 << 10
	// usualDelay is the default of repl-diskless-sync-delay. An operator who sets a longer delay wants replicas to wait.
	usualDelay = 5
)

// waitForOthers reports whether a diskless full sync should wait for more replicas to share its snapshot. With little
// data it should not: a replica cannot take over while it waits, and that risk outweighs the cost of a second snapshot.
// With no data at all it does wait, as the primary may have lost data that the replicas still have.
func (p *Primary) waitForOthers() bool {
	w := &p.w
	if p.isUrgent() && w.DelaySeconds == usualDelay {
		return false
	}
	return w.Keys == 0 || w.Bytes > quickBytesMax || w.SlowSave || w.DelaySeconds > usualDelay
}

// isUrgent reports whether a fleet without a spare waits for a snapshot to begin. A backup makes no spare.
func (p *Primary) isUrgent() bool {
	return p.w.LacksSpare && slices.ContainsFunc(p.followers, func(f *Follower) bool {
		return f.waits() && (!f.RDBOnly || f.RDBChannel)
	})
}

// overlaps reports whether the next snapshot runs beside a save or a rewrite, instead of after it. Cancelling those
// would let a replica that keeps failing starve them.
func (p *Primary) overlaps() bool {
	w := &p.w
	needsFile := !w.Diskless || slices.ContainsFunc(p.followers, func(f *Follower) bool { return f.waits() && !f.EOF })
	return p.isUrgent() && w.MayOverlap && !w.Copying && !(w.Saving && needsFile)
}

// asked handles a replica's request for a full sync. The snapshot starts at once, or later, when other replicas may
// share it or the running snapshot has ended.
func (p *Primary) asked(f *Follower) {
	w := &p.w
	f.askedMs = p.now
	p.followers = append(p.followers, f)
	switch {
	case w.Saving && !p.overlaps():
		p.joinSave(f)
	case w.Copying:
		// Matched by Valkey's tests: the whole text.
		p.note("Current BGSAVE has socket target. Waiting for next BGSAVE for SYNC")
	case w.Diskless && f.EOF && w.DelaySeconds > 0 && p.waitForOthers():
		p.note("The full sync waits repl-diskless-sync-delay for more replicas")
	case w.Busy && !p.overlaps():
		p.note("The full sync waits for another snapshot to end")
	default:
		p.start(wantsOf(f))
	}
}

// joinSave lets f share the running save if another replica already waits for it. Only in that case has the stream been
// retained since the save began.
func (p *Primary) joinSave(f *Follower) {
	for _, o := range p.followers {
		if o == f || o.State != session.ReplicaWaitEnd || !o.copy.ByFile {
			continue
		}
		if o.copy.Wants == wantsOf(f) && (!o.EOF || f.EOF) && (!o.PSync2 || f.PSync2) &&
			(!o.RDBOnly || f.RDBOnly) {
			p.await(f, o.copy)
			p.note("The full sync uses the snapshot that is being saved")
			return
		}
	}
	p.note("The running snapshot does not suit this replica, which waits for the next")
}

func (p *Primary) await(f *Follower, c *Copy) {
	f.State, f.copy = session.ReplicaWaitEnd, c
	f.movedMs, f.movedAt = 0, 0
	p.do(Await{F: f, Copy: c})
}

// waits reports whether the replica is waiting for its snapshot to start.
func (f *Follower) waits() bool { return f.State == session.ReplicaWaitStart && !f.refused }

// startPending starts the snapshot that replicas are waiting for, once the first of them has waited long enough, or
// enough replicas have gathered.
func (p *Primary) startPending() {
	w := &p.w
	if w.Busy && !p.overlaps() {
		return
	}
	var want Wants
	waiting, longest := int64(0), int64(0)
	for _, f := range p.followers {
		if !f.waits() {
			continue
		}
		if waiting == 0 {
			want = wantsOf(f)
		} else if wantsOf(f) != want {
			continue
		}
		waiting++
		longest = max(longest, p.secondsSince(f.askedMs))
	}
	enough := w.Enough > 0 && waiting >= w.Enough
	if waiting > 0 && (!w.Diskless || enough || longest >= w.DelaySeconds || !p.waitForOthers()) {
		p.start(want)
	}
}

// start begins one snapshot for all waiting replicas whose Wants equal want.
func (p *Primary) start(want Wants) {
	var group []*Follower
	eof := true
	for _, f := range p.followers {
		if f.waits() && wantsOf(f) == want {
			group = append(group, f)
			eof = eof && f.EOF
		}
	}
	c := &Copy{Wants: want, ByFile: true}
	target, how := "disk", "normal sync"
	filtered := want.NoData || want.NoFunctions || want.Channel
	if eof && (p.w.Diskless || filtered || want.Version != rdb.V80 || want.Codec != p.w.FileCodec) {
		c.ByFile, target = false, "replicas sockets"
	}
	if want.Channel {
		how = "dual-channel"
	}
	p.note("Starting a snapshot for a full sync (to %s, %s)", target, how)
	p.do(Start{Copy: c, Group: group})
}

func (p *Primary) begun(c *Copy, group []*Follower) {
	if c.ByFile {
		p.fileOurs = p.w.RemoveFiles
	} else {
		p.note("Background RDB transfer started")
	}
	for _, f := range group {
		p.await(f, c)
	}
}

// waitFor counts the replicas that wait for the snapshot c to be finished, or are being sent it while it is written.
func (p *Primary) waitFor(c *Copy) (n int) {
	for _, f := range p.followers {
		if f.copy == c && f.State == session.ReplicaWaitEnd {
			n++
		}
	}
	return n
}

// made handles the end of the snapshot c. If it has failed, its replicas are disconnected, and will retry.
func (p *Primary) made(c *Copy, failed bool) {
	c.over = true
	if !c.ByFile && !failed {
		p.note("The snapshot for a diskless sync is complete")
		// Matched by Valkey's tests: the whole text.
		p.note("Diskless rdb transfer, done reading from pipe, %d replicas still up.", p.waitFor(c)+c.delivered)
		return // The replicas may not have been sent the whole snapshot yet; a Sent event follows for each.
	}
	for _, f := range p.followers {
		switch {
		case f.copy != c || f.State != session.ReplicaWaitEnd:
		case failed:
			p.warn("Full sync failed: the snapshot could not be made")
			p.do(Drop{F: f})
		default:
			f.State = session.ReplicaSendBulk
			p.do(SendFile{F: f})
		}
	}
}
