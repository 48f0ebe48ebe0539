package barrier

import (
	"math"
	"slices"

	"valkey/frontend/session"
	"valkey/server/engine/observe"
	"valkey/server/engine/state"
)

// Special values of a mark, which is otherwise the offset that must be committed before a reply is sent.
const (
	markClean   = 1                 // The command accesses data, but has read nothing uncommitted.
	markPending = math.MaxInt64 - 1 // The effects are not in the stream yet, so Release fills in the offset.
	markLost    = math.MaxInt64     // The reply can never be committed, as when the server was demoted during the command.
)

// holdsKept is the largest capacity at which a client's slice of withheld replies is kept for reuse.
const holdsKept = 256

// runningCommand is a client's command whose reply may have to be held.
type runningCommand struct {
	client *session.Client
	// mark is the replication offset that must be committed before the reply is sent. It is at least markClean, the
	// special value that requires no wait.
	mark int64
	// pushed is true if the command has caused a keyspace event or MONITOR line for its own client. That output follows
	// the reply, and must be withheld too.
	pushed bool
}

// commandOf returns a client's entry in b.running, and adds it if necessary. That list is short: besides the current
// command it has at most a suspended script, or the command under which the current one was resumed.
func (b *Barrier) commandOf(cl *session.Client) *runningCommand {
	for i := range b.running {
		if b.running[i].client == cl {
			return &b.running[i]
		}
	}
	b.running = append(b.running, runningCommand{client: cl, mark: markClean})
	b.server.States.Set(b.marking, true)
	return &b.running[len(b.running)-1]
}

// takeCommand removes and returns the client's entry in b.running, if it has one.
func (b *Barrier) takeCommand(cl *session.Client) (running runningCommand, ok bool) {
	last := len(b.running) - 1
	for i, each := range b.running {
		if each.client == cl {
			b.running[i] = b.running[last]
			b.running = b.running[:last]
			b.server.States.Set(b.marking, last > 0)
			return each, true
		}
	}
	return runningCommand{}, false
}

// AwaitCommit holds the reply to cl's running command until its effects are committed. It is for a command that changes
// no data, such as an ACL change. The barrier neither delays nor refuses such a command, since it may be the one that
// lets the replicas reconnect.
func (b *Barrier) AwaitCommit(cl *session.Client) {
	if !b.on() {
		return
	}
	running := b.commandOf(cl)
	if b.access.HasSet {
		b.dirty.changedAll = true
	} else {
		running.mark = markLost
	}
}

// holdReply runs when a command on data has finished, and holds its reply if it depends on uncommitted writes.
func (b *Barrier) holdReply(done *observe.Completion) {
	cl := done.Client
	running, ok := b.takeCommand(cl)
	if !ok {
		return
	}
	h := session.Hold{From: done.ReplyAt, To: done.ReplyEnd, Mark: running.mark}
	if done.Streamed {
		h.Mark = max(h.Mark, b.dirty.end)
	}
	if cl.Block != nil && !running.pushed { // The client has blocked, so holdLate handles its eventual reply.
		cl.Block.Mark = max(cl.Block.Mark, h.Mark)
		return
	}
	if running.pushed || cl.Silenced() || h.To <= h.From {
		h.To = session.OpenEnded
	}
	switch {
	case h.Mark == markLost:
		b.fail(cl, h)
	case b.on() && h.Mark > max(b.committed, markClean):
		b.hold(cl, h)
	}
}

// holdLate withholds the reply to a blocked command until the data that the command had read when it blocked is
// committed. An error reveals no data and is sent at once, except that of a MIGRATE, which may have deleted some of its
// keys.
func (b *Barrier) holdLate(done *observe.Completion) {
	// A C module may have written anything while its client was blocked.
	b.hasUntracked = b.hasUntracked || done.Wait.Kind == session.BlockLibrary
	if done.Err != nil && done.Wait.Kind != session.BlockMigrate {
		return
	}
	h := session.Hold{From: done.ReplyAt, To: done.ReplyEnd, Mark: min(done.Wait.Mark, b.dirty.end)}
	if done.Client.Silenced() {
		h.To = session.OpenEnded
	}
	if h.Mark > max(b.committed, markClean) {
		b.hold(done.Client, h)
	}
}

// holdPush holds a keyspace event or a line of MONITOR until all changes up to the end of the batch are committed.
func (b *Barrier) holdPush(cl *session.Client) {
	if cl.Executing {
		b.commandOf(cl).pushed = true
		return
	}
	b.releaseDue = true
	b.hold(cl, session.Hold{From: len(cl.W.Buf), To: session.OpenEnded, Mark: markPending})
}

// hold adds h, a range of output to withhold until it is committed, to the client's list. An open-ended range includes
// all later output, so only the last in the list can have an offset that is still unknown (markPending).
func (b *Barrier) hold(cl *session.Client, h session.Hold) {
	holds := cl.Held.Holds
	if len(holds) == 0 {
		b.holding = append(b.holding, cl)
	} else if last := &holds[len(holds)-1]; last.To == session.OpenEnded && (last.Mark >= h.Mark || last.From >= h.From) {
		last.Mark = max(last.Mark, h.Mark)
		return
	}
	cl.Held.Holds = append(holds, h)
}

// Holding is how many clients have replies held.
func (b *Barrier) Holding() int { return len(b.holding) }

// Commit records the offset up to which every member of the in-sync set has the stream. Release then sends the replies.
func (b *Barrier) Commit(offset int64) {
	if offset > b.committed {
		b.committed, b.releaseDue = offset, true
	}
}

// Committed returns the offset up to which every member of the in-sync set has the stream. It is 0 unless the server is
// a primary in strict mode.
func (b *Barrier) Committed() int64 { return b.committed }

// Mark returns the offset that must be committed before anything that the data shows now may leave the server.
func (b *Barrier) Mark() int64 { return b.dirty.end }

// HasPassed reports whether a primary may reveal what depends on mark. Without strict mode it always may.
func (b *Barrier) HasPassed(mark int64) bool { return !b.on() || b.Serves() && b.committed >= mark }

// Release runs at the end of a batch, and releases each withheld reply once the offset that it waits for is committed.
func (b *Barrier) Release() {
	if b.releaseDue {
		b.releaseCommitted()
		b.dirty.forget(b.committed)
	}
}

func (b *Barrier) releaseCommitted() {
	midway := b.server.States.Any(state.Busy) || b.server.Effects.Held() // An unfinished command may still add effects.
	b.releaseDue = midway
	b.holding = slices.DeleteFunc(b.holding, func(cl *session.Client) bool {
		holds := cl.Held.Holds
		for i := len(holds) - 1; !midway && i >= 0 && holds[i].Mark == markPending; i-- {
			holds[i].Mark = b.dirty.end
		}
		n := 0
		for n < len(holds) && holds[n].Mark <= b.committed {
			n++
		}
		if n > 0 {
			cl.Held.Holds = slices.Delete(holds, 0, n)
			cl.Wake()
		}
		if !cl.Holding() && cap(holds) > holdsKept {
			cl.Held.Holds = nil
		}
		return !cl.Holding() || cl.CloseASAP
	})
}

// GiveUp turns every uncommitted reply into an UNCOMMITTED error. It spares sessions that survive a crash of the
// primary (session.Client.CrashProtected), since they can wait for the next primary.
func (b *Barrier) GiveUp() {
	b.releaseCommitted()
	b.holding = slices.DeleteFunc(b.holding, func(cl *session.Client) bool {
		if cl.CrashProtected() {
			return false
		}
		for _, h := range cl.Held.Holds {
			if h.Mark > b.committed {
				b.fail(cl, h)
			}
		}
		cl.Held.Holds = nil
		return true
	})
}

// fail turns a held reply into an UNCOMMITTED error. It also disconnects the client, as the server may no longer be the
// primary.
func (b *Barrier) fail(cl *session.Client, h session.Hold) {
	failed := cl.Held.Failed
	if n := len(failed); n > 0 && failed[n-1].To == session.OpenEnded {
		return // The connection is already due to close at an earlier reply that failed to commit.
	}
	cl.Held.Failed = append(failed, h)
	b.server.Stats.CountError(session.ErrUncommitted.Error())
	if h.To == session.OpenEnded {
		cl.CloseAfter = true
	} else {
		b.server.Front.Dismiss(cl)
	}
	cl.Wake()
}
