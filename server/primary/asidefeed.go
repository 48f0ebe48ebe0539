package primary

import (
	"sync/atomic"

	"valkey/server/repl"
)

// Sessions is the source of the receipts of kept sessions, which a primary sends to replicas as aside messages: between
// two commands of the stream, without advancing the offset.
type Sessions interface {
	// Flush passes to SendAside all pending messages that belong to the stream so far.
	Flush()
	// Opening returns the encoded messages that a newly connected replica gets first. It returns nil if there are no
	// receipts.
	Opening() []byte
}

const (
	// gatherMax is the most bytes of aside messages in one write, and gatherStreamMax the most stream bytes that are added
	// to that write.
	gatherMax       = 64 << 10
	gatherStreamMax = 16 << 10
)

// streamReader is a replica's cursor in the replication stream.
type streamReader interface {
	repl.Feed
	Offset() int64
}

// sealedReader is a stream reader that, once the server sends aside messages, reads only up to the last seal: the
// offset up to which all such messages exist. See [repl.Aside].
type sealedReader struct {
	*repl.Reader
	// start is nil until the server sends aside messages. It is set once, under the engine lock.
	start atomic.Pointer[asideStart]

	// joined and until belong to the goroutine that pulls. joined is its copy of start, and is nil before Next has seen
	// start set. until is the offset at which Next stops.
	joined *asideStart
	until  int64
}

// asideStart is the point at which a replica begins to get aside messages.
type asideStart struct {
	log    *repl.Aside
	reader *repl.Reader
	// offset is the stream offset before which the first message is sent.
	offset int64
	// opening holds the messages that are sent before those from reader. The goroutine that pulls consumes it.
	opening []byte
}

// Next returns up to limit bytes of the stream, but none beyond r.until.
func (r *sealedReader) Next(limit int) []byte {
	b := r.Reader.Next(limit)
	if r.joined == nil {
		// Load start after reading the stream: it is set before the bytes that it holds back are appended.
		if r.joined = r.start.Load(); r.joined == nil {
			return b
		}
		r.until = r.joined.offset
	}
	return b[:min(int64(len(b)), max(r.until-r.Offset(), 0))]
}

// asideFeed is the feed for a replica that takes receipts. It alternates: first the aside messages up to a seal, then
// the stream up to the same seal, and so on. All fields belong to the goroutine that pulls.
type asideFeed struct {
	reader *sealedReader
	// stream is reader, or the usersFeed that wraps it.
	stream repl.Feed

	// logUntil is the offset in the aside log up to which messages must be sent before the stream up to reader.until. It
	// is -1 at first.
	logUntil int64
	// gathered combines messages with the stream bytes that follow them, to save a write and a wake-up.
	gathered []byte
	// sent is how many bytes of gathered have been sent.
	sent int
}

// Next returns up to limit bytes to send: the messages that are due, or else the stream.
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

// Sent consumes n of the bytes that Next returned.
func (f *asideFeed) Sent(n int) {
	if f.sent < len(f.gathered) {
		f.sent += n
	} else {
		f.stream.Sent(n)
	}
}

// advance moves on to the latest seal. It does nothing, and returns false, until the stream has been sent up to the
// previous seal.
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

// SendAside sends one message, the concatenation of parts, to the replicas that take receipts. The server's first
// message precedes everything that is appended to the stream from now on. Each later message precedes everything
// appended since the end of the last batch.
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

// seal lets replicas that take receipts read the stream up to its current end, and reports whether there are new
// messages.
func (p *Primary) seal() (hasGrown bool) {
	p.Sessions.Flush()
	return p.aside != nil && p.aside.Seal(p.history.Offset())
}

// sealReader wraps the stream reader of f, a replica that takes receipts, just before its stream begins.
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

// asideReader returns the follower's reader of the aside messages, or nil if it has none.
func (f *follower) asideReader() *repl.Reader {
	if f.sealed == nil {
		return nil
	}
	if start := f.sealed.start.Load(); start != nil {
		return start.reader
	}
	return nil
}
