package barrier

import (
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/server/engine"
	"valkey/server/engine/state"
	"valkey/server/engine/waiting"
)

// throttle slows the writers of a primary in strict mode to the pace of its members, so that the stream never queues
// for long enough to cost the lease. While the window is full, writers wait in line and take turns.
type throttle struct {
	window window
	line   *waiting.Line
	turn   *session.Client // whose command is being resumed
	// Small writes may pass the line until the stream ends at spareEnd, so that they do not wait for many large ones. It
	// moves only when the window has had room, so they cannot starve the line either.
	spareEnd int64
}

const (
	// smallWriteBytes is the largest request that may pass the line.
	smallWriteBytes = 4 << 10
	// spareShare is the part of the window that such requests may add to it.
	spareShare = 4
)

// Throttled is how many clients wait for room in the stream.
func (b *Barrier) Throttled() int { return b.throttle.line.Len() }

// full reports whether writes have to wait for the members. Once the server refuses commands, nothing waits.
func (b *Barrier) full() bool {
	waits := b.on() && b.access.HasSet && b.access.Refusal == nil
	return waits && b.server.History.Offset() > b.throttle.window.limit
}

// propagated runs when effects have entered the stream.
func (b *Barrier) propagated(offset int64) {
	b.dirty.streamed(offset)
	if b.full() || b.server.States.Any(b.throttled) {
		b.setThrottled(true)
	}
}

// setThrottled sets or clears the barrier's state, and state.Congested while even small writes have to wait.
func (b *Barrier) setThrottled(on bool) {
	states := &b.server.States
	if on && !states.Any(b.throttled) {
		b.renewSpare()
	}
	states.Set(b.throttled, on)
	states.Set(state.Congested, on && b.spareUsed())
}

func (b *Barrier) spareUsed() bool { return b.server.History.Offset() >= b.throttle.spareEnd }

func (b *Barrier) renewSpare() {
	b.throttle.spareEnd = b.server.History.Offset() + b.throttle.window.bytes/spareShare
}

// awaitWindow puts a client in line if its command may add to the stream. A sentinel's announcement never waits,
// because the order that replaces a stalled member comes after it.
func (b *Barrier) awaitWindow(c *engine.Call) engine.Verdict {
	t, cl := &b.throttle, c.Client
	feedsStream := !c.Queueing() && c.Flags()&(command.Write|command.MayReplicate) != 0 && !engine.IsSentinelHello(c)
	if cl == t.turn || !feedsStream {
		return engine.Proceed()
	}
	if small := !cl.Holding() && requestBytes(c) <= smallWriteBytes; small && !b.spareUsed() {
		return engine.Proceed()
	}
	return engine.WaitOwed(t.line)
}

func requestBytes(c *engine.Call) int {
	n := c.Client.QueuedBytes
	for _, arg := range c.Argv {
		n += len(arg)
	}
	return n
}

// pace ends a batch: it moves the window, and resumes as many writers as have room in it.
func (b *Barrier) pace(run waiting.Run) (nextMs clock.Instant, more bool) {
	t := &b.throttle
	t.window.update(b.server.Front.Monotonic(), b.dirty.end, b.committed)
	for t.line.Len() > 0 && !b.full() && !b.server.States.Any(state.Busy) {
		t.turn = t.line.First()
		if t.line.ResumeFirst(run) {
			b.renewSpare()
		}
		t.turn = nil
	}
	b.setThrottled(t.line.Len() > 0 || b.full())
	return 0, false
}
