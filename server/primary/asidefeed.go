package primary

import (
	"sync/atomic"

	"valkey/server/repl"
)

// Sessions is what a primary asks of the kept sessions.
type Sessions interface {
	// Flush has SendAside called with all that belongs to the stream so far.
	Flush()
	// Opening returns the messages, in wire form, with which a new link begins. It is nil if there are no receipts.
	Opening() []byte
}

const (
	// gatherMax is how many bytes of messages go into one write, and gatherStreamMax how many of the stream join them.
	gatherMax       = 64 << 10
	gatherStreamMax = 16 << 10
)

// streamReader is a replica's place in the stream.
type streamReader interface {
	repl.Feed
	Offset() int64
}

// sealedReader is a reader that stops where the stream is sealed, once the server sends messages aside.
type sealedReader struct {
	*repl.Reader
	start atomic.Pointer[asideStart] // It is set once, under the engine lock.

	// These belong to the goroutine that pulls.
	joined *asideStart // It is nil until that has seen start.
	until  int64
}

// asideStart is where a replica's messages begin.
type asideStart struct {
	log     *repl.Aside
	reader  *repl.Reader
	offset  int64  // The first message precedes the stream from this offset on.
	opening []byte // These messages come before those of the reader. The goroutine that pulls consumes them.
}

// Next gives what is to be sent next.
func (r *sealedReader) Next(limit int) []byte {
	b := r.Reader.Next(limit)
	if r.joined == nil {
		// This follows the reader's answer, as start is set before the bytes behind it are added.
		if r.joined = r.start.Load(); r.joined == nil {
			return b
		}
		r.until = r.joined.offset
	}
	return b[:min(int64(len(b)), max(r.until-r.Offset(), 0))]
}

// asideFeed is the stream for a replica that takes receipts. It sends the messages of a seal, then the stream up to
// that seal, and so on. All fields belong to the goroutine that pulls.
type asideFeed struct {
	reader *sealedReader
	stream repl.Feed // This is the reader, or the users around it.

	logUntil int64  // The messages up to here precede the stream up to reader.until. It is -1 at first.
	gathered []byte // It joins messages and the stream behind them, to save a write and a wake-up.
	sent     int    // So many bytes of gathered are sent.
}

// Next gives what is to be sent next.
func (f *asideFeed) Next(limit int) []byte {
	if f.sent == len(f.gathered) {
		if len(f.nextMessages(1)) == 0 {
			if b := f.stream.Next(limit); len(b) > 0 || !f.advance() {
				return b
			}
		}
		if len(f.nextMessages(1)) == 0 {
			return f.stream.Next(limit)
		}
		f.gather()
	}
	return f.gathered[f.sent:min(len(f.gathered), f.sent+limit)]
}

// Sent takes n bytes off it.
func (f *asideFeed) Sent(n int) {
	if f.sent < len(f.gathered) {
		f.sent += n
	} else {
		f.stream.Sent(n)
	}
}

// advance turns to the latest seal, and reports false if the stream is not at the last one.
func (f *asideFeed) advance() bool {
	r := f.reader
	if r.joined == nil || r.Offset() < r.until {
		return false
	}
	stream, log := r.joined.log.Sealed()
	r.until, f.logUntil = max(r.until, stream), log
	return true
}

// nextMessages returns the next bytes of the messages that are due.
func (f *asideFeed) nextMessages(limit int) []byte {
	start := f.reader.joined
	switch {
	case start == nil || f.logUntil < 0:
		return nil
	case len(start.opening) > 0:
		return start.opening[:min(len(start.opening), limit)]
	}
	return start.reader.Next(int(min(f.logUntil-start.reader.Offset(), int64(limit))))
}

func (f *asideFeed) gather() {
	start := f.reader.joined
	f.gathered, f.sent = f.gathered[:0], 0
	for b := f.nextMessages(gatherMax); len(b) > 0; b = f.nextMessages(gatherMax - len(f.gathered)) {
		f.gathered = append(f.gathered, b...)
		switch {
		case len(start.opening) == 0:
			start.reader.Sent(len(b))
		case len(start.opening) == len(b):
			start.opening = nil
		default:
			start.opening = start.opening[len(b):]
		}
	}
	if len(f.gathered) == gatherMax { // More messages may be due.
		return
	}
	for room := gatherStreamMax; room > 0; {
		b := f.stream.Next(room)
		if len(b) == 0 {
			return
		}
		f.gathered, room = append(f.gathered, b...), room-len(b)
		f.stream.Sent(len(b))
	}
}

// SendAside sends a message, which is made of parts, to the replicas that take receipts. The first one precedes all
// that the stream gets from now on, and each later one all that it has got since the last batch.
func (p *Primary) SendAside(parts ...[]byte) {
	p.openAside()
	p.aside.Add(parts...)
}

func (p *Primary) openAside() {
	if p.aside != nil {
		return
	}
	p.aside = repl.NewAside()
	for _, cl := range p.Engine.Repl.Replicas() {
		if f := followerOf(cl); f.sealed != nil {
			f.sealed.start.Store(&asideStart{log: p.aside, reader: p.aside.Read(), offset: p.history.Offset()})
		}
	}
}

// seal releases the stream up to its end, and reports whether there are new messages.
func (p *Primary) seal() (hasGrown bool) {
	p.Sessions.Flush()
	return p.aside != nil && p.aside.Seal(p.history.Offset())
}

// sealReader returns the reader of a replica that takes receipts, whose stream is about to begin.
func (p *Primary) sealReader(f *follower) *sealedReader {
	p.Sessions.Flush()
	opening := p.Sessions.Opening()
	if opening != nil {
		p.openAside()
	}
	if p.seal() {
		p.asideDue = true
	}
	r := &sealedReader{Reader: f.reader}
	if p.aside != nil {
		r.start.Store(&asideStart{log: p.aside, reader: p.aside.Read(), offset: f.reader.Offset(), opening: opening})
	}
	return r
}

// asideReader returns the follower's place among the messages, or nil.
func (f *follower) asideReader() *repl.Reader {
	if f.sealed == nil {
		return nil
	}
	if start := f.sealed.start.Load(); start != nil {
		return start.reader
	}
	return nil
}
