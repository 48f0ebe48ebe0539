package sessions

import (
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/server/engine"
	"valkey/server/engine/change"
)

// backlog keeps recent Pub/Sub messages, to redeliver them to the subscribers of a lost primary. It has two
// generations, and drops the older when the younger is full or old enough.
type backlog struct {
	engine     *engine.Engine
	young, old generation
	// beganMs is when the young generation got its first message.
	beganMs clock.Instant
}

const generationMs = 15_000

func newBacklog(e *engine.Engine) backlog {
	start := generation{start: e.History.Offset()}
	return backlog{engine: e, young: start, old: start}
}

// record adds a published message, at the offset just before its command. It skips messages that are not replicated,
// and the sentinels' hello messages.
func (b *backlog) record(kind session.Kind, channel, payload []byte) (isAdded bool) {
	e := b.engine
	offset, isInStream := e.History.Offset(), e.Changes.Allows(change.Message)
	if call := e.Front.Current(); call != nil && call.Client.Replays {
		offset, isInStream = e.History.Replaying(), true
	}
	if !isInStream || string(channel) == session.HelloChannel {
		return false
	}
	b.add(message{offset: offset, kind: kind, channel: channel, payload: payload})
	return true
}

func (b *backlog) add(m message) {
	g := &b.young
	if !g.fits(m) {
		b.turn()
	}
	if !g.fits(m) {
		g.start = m.offset + 1
		b.old = generation{start: g.start}
		return
	}
	if len(g.messages) == 0 {
		b.beganMs = b.engine.Now()
	}
	g.add(m)
}

// turn rotates the backlog's two generations of messages: the young one becomes the old one, and the old one is dropped
// and its memory reused for new messages.
func (b *backlog) turn() {
	last := len(b.young.messages) - 1
	if last < 0 {
		return
	}
	next := b.old.emptied(b.young.messages[last].offset + 1)
	b.old, b.young = b.young, next
	b.beganMs = b.engine.Now()
}

// age rotates the backlog's two generations of messages once the young one is generationMs old. If no new message has
// come by then, it frees both.
func (b *backlog) age(nowMs clock.Instant) {
	switch {
	case nowMs.MsSince(b.beganMs) < generationMs:
	case len(b.young.messages) > 0:
		b.turn()
	case len(b.old.messages) > 0:
		b.young = generation{start: b.young.start}
		b.old = b.young
	}
}

// recent returns the offset from which messages will survive the next time that the backlog drops its older generation.
func (b *backlog) recent() int64 { return b.young.start }

// has reports whether the backlog has all messages from offset onward.
func (b *backlog) has(offset int64) bool { return b.engine != nil && offset >= b.old.start }

func (b *backlog) generations() [2]*generation { return [...]*generation{&b.old, &b.young} }

// search returns the number of messages before offset.
func (b *backlog) search(offset int64) int { return b.old.search(offset) + b.young.search(offset) }

func (b *backlog) at(i int) message {
	if i < len(b.old.messages) {
		return b.old.at(i)
	}
	return b.young.at(i - len(b.old.messages))
}
