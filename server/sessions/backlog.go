package sessions

import (
	"cmp"
	"slices"

	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/server/engine"
	"valkey/server/engine/change"
)

// backlog has the recent messages of the stream, for the subscribers of a primary that is lost. It keeps them in two
// generations, and drops the older when the younger is full or old enough.
type backlog struct {
	engine     *engine.Engine
	young, old generation
	beganMs    clock.Instant // The young generation got its first message then.
}

// generation has all messages from an offset on, up to the next generation.
type generation struct {
	start    int64
	messages []recorded
	text     []byte
}

// recorded is one message. Its channel and its text follow those of the message before.
type recorded struct {
	offset       int64 // The stream before this offset lacks the message, and that up to the end of its command has it.
	at           int
	channel, end int // The channel ends at this byte of the generation's text, and the message at that.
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

// Record implements session.Recorder. It leaves out what is not in the stream, and the sentinels' hellos.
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

// turn begins a new generation in the memory of the oldest.
func (b *backlog) turn() {
	last := len(b.young.messages) - 1
	if last < 0 {
		return
	}
	next := generation{start: b.young.messages[last].offset + 1, messages: b.old.messages[:0], text: b.old.text[:0]}
	b.old, b.young = b.young, next
	b.beganMs = b.engine.Now()
}

// age drops the messages that are old enough.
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

// recent is an offset from which the messages stay for some more time.
func (b *backlog) recent() int64 { return b.young.start }

// has reports whether the backlog has all messages from an offset on.
func (b *backlog) has(offset int64) bool { return b.engine != nil && offset >= b.old.start }

// redeliver sends a subscriber its messages from an offset on.
func (b *backlog) redeliver(cl *session.Client, offset int64) {
	byOffset := func(m recorded, offset int64) int { return cmp.Compare(m.offset, offset) }
	for _, g := range [...]*generation{&b.old, &b.young} {
		first, _ := slices.BinarySearchFunc(g.messages, offset, byOffset)
		for _, m := range g.messages[first:] {
			b.engine.Front.Redeliver(cl, m.kind, g.text[m.at:m.channel], g.text[m.channel:m.end])
		}
	}
}
