package core

import (
	"fmt"
	"slices"

	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/store/envelope"
)

// Follower is a client that copies the server.
type Follower struct {
	*session.Replica
	Name  string         // in the log
	Codec envelope.Codec // of its link

	// The shell sets these before a Second.
	CopyAt     int64  // how far it is in its copy
	CopyWaits  bool   // there is more of the copy for it
	CopyBeside bool   // its copy is still being sent over another connection
	Received   uint64 // bytes that came from it; a replica that loads sends empty lines instead of acknowledgements

	copy    *Copy // that it waits for, or is sent; nil before and after
	askedMs clock.Instant
	refused bool
	onAck   bool          // the stream begins with its next acknowledgement
	movedMs clock.Instant // when it last took something of its copy, as far as anybody has seen
	movedAt int64         // and where it was then
	heardMs clock.Instant // when Received last grew, or its copy was last being sent beside
	heard   uint64        // Received then
}

// Refused reports whether it has been told that there is no copy: it goes when it has heard that.
func (f *Follower) Refused() bool { return f.refused }

// Copy is the copy that it waits for, or is sent.
func (f *Follower) Copy() *Copy { return f.copy }

// Primary decides for all who copy the server.
type Primary struct {
	followers []*Follower
	seconds   int64
	aloneMs   clock.Instant // since when nobody follows
	fileOurs  bool          // the data file was made for replicas only

	w   World // of the present step
	now clock.Instant
	out []Action
}

// Step takes in what happened at time nowMs, and says what is to be done.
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

// sent: a replica has its copy. One that was sent bytes without a length finds their end by comparing the last ones it
// has got with a mark, so nothing may follow before it has said that it did.
func (p *Primary) sent(f *Follower) {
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

// putOnline ends a full copy. It returns false for a replica that wanted no more than that.
func (p *Primary) putOnline(f *Follower) bool {
	f.copy = nil
	if f.RDBOnly {
		f.State = session.ReplicaTransmitted
		f.AckMs = p.now
		p.note("%s has the snapshot and asked for nothing more, so its connection ends", f.Name)
		p.do(Dismiss{F: f})
		return false
	}
	f.State, f.AckMs = session.ReplicaOnline, p.now
	p.note("Replica %s has completed its full sync", f.Name)
	return true
}

// gone takes a replica out, and ends its copy if nobody else wants that.
func (p *Primary) gone(f *Follower) {
	p.followers = slices.DeleteFunc(p.followers, func(o *Follower) bool { return o == f })
	if f.onAck && f.Version == 0 { // which servers tell since Valkey 8.0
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
		return // it is a save as good as any
	default:
		p.note("Stopping the save: no replica waits for it, and persistence is off")
	}
	p.do(Abort{Copy: c})
}

// second looks after everybody once a second.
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

// lookAfter tells a replica that waits for its copy that it is not forgotten, and drops one that says nothing, or takes
// nothing of its copy and so keeps others waiting.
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
	case f.State == session.ReplicaSendBulk && p.secondsSince(f.heardMs) <= p.w.Timeout: // slow, and in no one's way
	case p.secondsSince(f.movedMs) > p.w.Timeout:
		// Matched by Valkey's tests: the whole text.
		p.warn("Disconnecting timedout replica (full sync): %s", f.Name)
		p.do(Drop{F: f})
	}
}

// removeFile removes the data file of a server that keeps none for itself, when it has served the replicas.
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
