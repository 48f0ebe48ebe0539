package barrier

import (
	"math"
	"slices"

	"valkey/frontend/session"
	"valkey/server/engine/observe"
	"valkey/server/engine/state"
)

// Marks that are not offsets.
const (
	markClean   = 1                 // the command is on data, but has read nothing uncommitted
	markPending = math.MaxInt64 - 1 // the effects are not in the stream yet; Release finds the offset
	markLost    = math.MaxInt64     // the server was demoted in the middle of the command
)

// holdsKept is the longest list of holds whose memory a client keeps.
const holdsKept = 256

// runningCommand is a client's command whose reply may have to be held.
type runningCommand struct {
	client *session.Client
	mark   int64 // at least markClean
	pushed bool  // the client is sent an event after the reply
}

// commandOf returns the running command of a client, and adds it if necessary. The list is short: beside the current
// command there is at most a suspended script, or the command under which the current one was resumed.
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

// takeCommand removes the running command of a client, if it has one.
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

// AwaitCommit holds the reply to a client's running command, which changes no data, until its effects are committed.
// The command has been neither delayed nor refused, as it may be the one that brings the members back.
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

// holdReply holds the reply to a command on data.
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
	if cl.Block != nil && !running.pushed { // the reply is yet to come: see holdLate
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

// holdLate holds the reply that ends a wait, by what the command had read when it blocked. An error shows no data,
// except that of a MIGRATE which has deleted some of its keys.
func (b *Barrier) holdLate(done *observe.Completion) {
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

// holdPush holds an event or a line of MONITOR until all changes up to the end of the batch are committed.
func (b *Barrier) holdPush(cl *session.Client) {
	if cl.Executing {
		b.commandOf(cl).pushed = true
		return
	}
	b.releaseDue = true
	b.hold(cl, session.Hold{From: len(cl.W.Buf), To: session.OpenEnded, Mark: markPending})
}

// hold adds a hold. An open-ended hold covers what follows it, so only a client's last hold can be markPending.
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

// Commit says up to which offset every member has the stream. Release then sends the replies.
func (b *Barrier) Commit(offset int64) {
	if offset > b.committed {
		b.committed, b.releaseDue = offset, true
	}
}

// Committed is that offset. It is 0 on a server that is no primary in strict mode.
func (b *Barrier) Committed() int64 { return b.committed }

// Release ends a batch: it releases the replies that are committed.
func (b *Barrier) Release() {
	if b.releaseDue {
		b.releaseCommitted()
		b.dirty.forget(b.committed)
	}
}

func (b *Barrier) releaseCommitted() {
	midway := b.server.States.Any(state.Busy) || b.server.Effects.Held() // a command has effects to come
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

// GiveUp turns every uncommitted reply into an error, but for those of sessions with receipts.
func (b *Barrier) GiveUp() {
	b.releaseCommitted()
	b.holding = slices.DeleteFunc(b.holding, func(cl *session.Client) bool {
		if cl.Covered() {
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

// fail turns a held reply into an error. The client is sent away, as the server may no longer be the primary.
func (b *Barrier) fail(cl *session.Client, h session.Hold) {
	failed := cl.Held.Failed
	if n := len(failed); n > 0 && failed[n-1].To == session.OpenEnded {
		return // the output ends there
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
