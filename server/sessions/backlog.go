package sessions

import (
	"cmp"
	"slices"

	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/server/engine"
	"valkey/server/engine/change"
)

// backlog keeps the recent Pub/Sub messages of the replication stream, to redeliver them to the subscribers of a lost
// primary. It has two generations, and drops the older when the younger is full or old enough.
type backlog struct {
	engine     *engine.Engine
	young, old generation
	// beganMs is when the young generation got its first message.
	beganMs clock.Instant
}

// generation holds all messages from replication offset start up to the next generation's start.
type generation struct {
	start    int64
	messages []recorded
	text     []byte
}

// recorded locates one message in generation.text, where its channel starts at index at, followed by its payload.
type recorded struct {
	// offset is the replication offset just before the command that published the message.
	offset int64
	at     int
	// channel and end are the indexes in generation.text at which the channel and the payload end.
	channel, end int
	kind         session.Kind
}

const (
	generationBytes = 16 << 20
	generationMs    = 15_000
	recordedBytes   = 40
)

func newBacklog(e *engine.Engine) backlog {
	start := generation{start: e.History.Offset()}
	return backlog{engine: e, young: start, old: start}
}

// Record implements session.Recorder. It skips messages that are not replicated, and the sentinels' hello messages.
func (b *backlog) Record(kind session.Kind, channel, message []byte) {
	e := b.engine
	offset, isInStream := e.History.Offset(), e.Changes.Allows(change.Message)
	if call := e.Front.Current(); call != nil && call.Client.Replays {
		offset, isInStream = e.History.Replaying(), true
	}
	if !isInStream || string(channel) == session.HelloChannel {
		return
	}
	if g := &b.young; len(g.text)+len(g.messages)*recordedBytes+len(channel)+len(message) > generationBytes {
		b.turn()
	}
	g := &b.young
	if len(channel)+len(message) > generationBytes {
		g.start = offset + 1
		b.old = generation{start: g.start}
		return
	}
	if len(g.messages) == 0 {
		b.beganMs = e.Now()
	}
	m := recorded{offset: offset, at: len(g.text), channel: len(g.text) + len(channel), kind: kind}
	g.text = append(append(g.text, channel...), message...)
	m.end = len(g.text)
	g.messages = append(g.messages, m)
}

// turn rotates the backlog's two generations of messages: the young one becomes the old one, and the old one is dropped
// and its memory reused for new messages.
func (b *backlog) turn() {
	last := len(b.young.messages) - 1
	if last < 0 {
		return
	}
	next := generation{start: b.young.messages[last].offset + 1, messages: b.old.messages[:0], text: b.old.text[:0]}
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

// redeliver sends cl the messages from offset onward that match its subscriptions.
func (b *backlog) redeliver(cl *session.Client, offset int64) {
	byOffset := func(m recorded, offset int64) int { return cmp.Compare(m.offset, offset) }
	for _, g := range [...]*generation{&b.old, &b.young} {
		first, _ := slices.BinarySearchFunc(g.messages, offset, byOffset)
		for _, m := range g.messages[first:] {
			b.engine.Front.Redeliver(cl, m.kind, g.text[m.at:m.channel], g.text[m.channel:m.end])
		}
	}
}
