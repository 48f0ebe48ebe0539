package core

import (
	"fmt"
	"slices"

	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/store/envelope"
)

// Follower is the core's state for one connected replica.
type Follower struct {
	*session.Replica
	// Name identifies the replica in the log.
	Name string
	// Codec is the compression that is used on the replica's link.
	Codec envelope.Codec

	// CopyAt is how many bytes of its snapshot the replica has been sent. The caller of Step updates it and the next three
	// fields before each Second event.
	CopyAt int64
	// CopyWaits is set if more of the snapshot is ready to be sent to the replica.
	CopyWaits bool
	// CopyBeside is set while the replica's snapshot is still being sent over a second connection.
	CopyBeside bool
	// Received is the total bytes read from the replica. While it loads, it sends empty lines instead of acknowledgements.
	Received uint64

	// copy is the snapshot that the replica waits for or is being sent; nil before and after.
	copy    *Copy
	askedMs clock.Instant
	refused bool
	// onAck is set if the stream starts at the replica's next acknowledgement.
	onAck bool
	// movedMs is when the replica was last seen to make progress with its snapshot.
	movedMs clock.Instant
	// movedAt is how many bytes of its snapshot the replica had been sent (CopyAt) at movedMs.
	movedAt int64
	// heardMs is when the replica last showed a sign of life: Received grew, or CopyBeside was set.
	heardMs clock.Instant
	// heard is the value that the byte counter Received had at heardMs.
	heard uint64
}

// Refused reports whether the replica's snapshot could not be started. It is disconnected once the error has been sent.
func (f *Follower) Refused() bool { return f.refused }

// Streams reports whether the replica is online, and its stream has begun.
func (f *Follower) Streams() bool { return f.State == session.ReplicaOnline && !f.onAck }

// Copy returns the snapshot that the replica waits for or is being sent, or nil.
func (f *Follower) Copy() *Copy { return f.copy }

// Primary is the state machine that decides about all replicas of the server.
type Primary struct {
	followers []*Follower
	seconds   int64
	// aloneMs is since when there has been no replica, for repl-backlog-ttl.
	aloneMs clock.Instant
	// fileOurs is set if the RDB file was written only for replicas, and rdb-del-sync-files may delete it.
	fileOurs bool

	// w, now and out are the inputs and the output of the current Step.
	w   World
	now clock.Instant
	out []Action
}

// Step handles ev, which happened at nowMs, and returns the actions to carry out.
func (p *Primary) Step(ev Event, w World, nowMs clock.Instant) []Action {
	p.w = w
	p.now = nowMs
	p.out = nil
	switch ev := ev.(type) {
	case Asked:
		p.asked(ev.F)
	case Resumed:
		p.followers = append(p.followers, ev.F)
		ev.F.AckMs = nowMs
	case Begun:
		p.begun(ev.Copy, ev.Group)
	case Refused:
		p.warn("Cannot start the snapshot for a full sync")
		for _, f := range ev.Group {
			f.refused = true
			p.do(Refuse{F: f})
		}
	case Made:
		p.made(ev.Copy, ev.Failed)
	case Sent:
		p.sent(ev.F)
	case Acked:
		p.acked(ev.F)
	case Gone:
		p.gone(ev.F)
	case Idle:
		p.startPending()
	case Second:
		p.second()
	}
	return p.out
}

func (p *Primary) do(a Action) { p.out = append(p.out, a) }

func (p *Primary) note(format string, args ...any) { p.do(Note{Text: fmt.Sprintf(format, args...)}) }

func (p *Primary) warn(format string, args ...any) {
	p.do(Note{Warning: true, Text: fmt.Sprintf(format, args...)})
}

func (p *Primary) secondsSince(ms clock.Instant) int64 { return p.now.SecondsSince(ms) }

// sent handles a replica that has been sent its whole snapshot. After a diskless snapshot, the replica finds the end by
// comparing the last bytes received with the EOF mark, so the stream must wait until it acknowledges.
func (p *Primary) sent(f *Follower) {
	f.copy.delivered++
	byFile := f.copy.ByFile
	switch {
	case !p.putOnline(f):
	case byFile:
		p.do(Stream{F: f})
	default:
		f.onAck = true
	}
}

func (p *Primary) acked(f *Follower) {
	if f.State == session.ReplicaLoads {
		p.putOnline(f)
	}
	if f.onAck && f.State == session.ReplicaOnline {
		f.onAck = false
		p.do(Stream{F: f})
	}
}

// putOnline completes a replica's full sync. It returns false if the replica wanted only the snapshot, and not the
// stream.
func (p *Primary) putOnline(f *Follower) bool {
	f.copy = nil
	if f.RDBOnly {
		f.State = session.ReplicaTransmitted
		f.AckMs = p.now
		p.note("%s has the snapshot and asked for nothing more, so its connection ends", f.Name)
		p.do(Dismiss{F: f})
		return false
	}
	what := "full sync"
	if f.State == session.ReplicaLoads && f.CatchesUp && f.RDBClient == 0 {
		what = "catch-up"
	}
	f.State, f.AckMs = session.ReplicaOnline, p.now
	p.note("Replica %s has completed its %s", f.Name, what)
	return true
}

// gone removes a disconnected replica, and cancels its snapshot if no other replica needs it.
func (p *Primary) gone(f *Follower) {
	p.followers = slices.DeleteFunc(p.followers, func(o *Follower) bool { return o == f })
	if f.onAck && f.Version == 0 { // Replicas report their version since Valkey 8.0.
		p.warn("Replica %s disconnected without loading its copy. Redis 7.0 and older cannot read it: upgrade such a "+
			"replica to Valkey 7.2 or Redis 7.2 at least", f.Name)
	}
	c := f.copy
	if c == nil || c.over || p.waitFor(c) > 0 {
		return
	}
	switch {
	case !c.ByFile:
		// Matched by Valkey's tests: the whole text.
		p.note("Diskless rdb transfer, last replica dropped, killing fork child.")
	case p.w.SavePoints:
		return // With save points configured, the save is useful anyway.
	default:
		p.note("Stopping the save: no replica waits for it, and persistence is off")
	}
	p.do(Abort{Copy: c})
}

// second does the once-a-second work: PINGs, timeouts, pending full syncs, and releasing the RDB file and the backlog.
func (p *Primary) second() {
	w := &p.w
	if p.seconds%w.PingPeriod == 0 && len(p.followers) > 0 && !w.Replica && !w.Quiet {
		p.do(Ping{})
	}
	p.seconds++
	for _, f := range p.followers {
		p.lookAfter(f)
	}
	p.startPending()
	p.removeFile()
	switch {
	case p.aloneMs == 0, len(p.followers) > 0, !w.Backlog, w.Replica, w.Loading:
		p.aloneMs = p.now
	case w.BacklogTTL > 0 && p.secondsSince(p.aloneMs) > w.BacklogTTL:
		p.do(FreeBacklog{})
		p.note("No replica has connected for %d s (repl-backlog-ttl): releasing the backlog", w.BacklogTTL)
	}
}

// lookAfter sends a keepalive to a replica that waits for its snapshot. It disconnects a replica that has been silent
// for repl-timeout, or has read none of its snapshot for that long and so keeps others waiting.
func (p *Primary) lookAfter(f *Follower) {
	if f.Received != f.heard || f.CopyBeside {
		f.heard, f.heardMs = f.Received, p.now
	}
	speaks := f.State == session.ReplicaOnline && !f.OldSync || f.State == session.ReplicaLoads
	dismissed := f.State == session.ReplicaTransmitted
	switch {
	case f.refused:
	case (speaks || dismissed) && p.secondsSince(max(f.AckMs, f.heardMs)) > p.w.Timeout:
		p.warn("Replica %s has been silent for repl-timeout and is disconnected", f.Name)
		p.do(Drop{F: f})
	case f.State == session.ReplicaWaitStart, f.State == session.ReplicaWaitEnd && f.copy.ByFile:
		p.do(SignOfLife{F: f})
	case f.State != session.ReplicaWaitEnd && f.State != session.ReplicaSendBulk:
	case f.CopyAt != f.movedAt || !f.CopyWaits || f.movedMs == 0:
		f.movedAt, f.movedMs = f.CopyAt, p.now
	case f.State == session.ReplicaSendBulk && p.secondsSince(f.heardMs) <= p.w.Timeout:
		// The replica is slow but alive, and its snapshot comes from a file, so it holds up no other replica.
	case p.secondsSince(f.movedMs) > p.w.Timeout:
		// Matched by Valkey's tests: the whole text.
		p.warn("Disconnecting timedout replica (full sync): %s", f.Name)
		p.do(Drop{F: f})
	}
}

// removeFile implements rdb-del-sync-files: on a server without persistence, it deletes the RDB file once no replica
// needs it.
func (p *Primary) removeFile() {
	switch {
	case !p.w.RemoveFiles:
		p.fileOurs = false
		return
	case !p.fileOurs, p.w.Persistent:
		return
	}
	for _, f := range p.followers {
		switch f.State {
		case session.ReplicaWaitStart, session.ReplicaWaitEnd, session.ReplicaSendBulk:
			return
		default:
		}
	}
	p.fileOurs = false
	p.note("Deleting the snapshot that was saved for replicas, as rdb-del-sync-files asks")
	p.do(RemoveFile{})
}
