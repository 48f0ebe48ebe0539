package primary

import (
	"sync/atomic"

	"valkey/server/repl"
)

// Sessions is the source of receipts: records of which requests of front port sessions have run. A primary sends them
// to replicas as out-of-band messages: between two commands of the stream, without advancing the offset.
type Sessions interface {
	// Flush passes to SendOutOfBand all pending messages that concern writes already in the replication stream.
	Flush()
	// Opening returns the encoded messages that a newly connected replica gets first. It returns nil if there are no
	// receipts (records of which session requests have run). The parts are not empty, and never change.
	// The replica's stream begins at offset.
	Opening(offset int64) [][]byte
}

const (
	// gatherMax is the most bytes of out-of-band messages in one write to a replica, and gatherStreamMax the most bytes of
	// the replication stream that are added to that write.
	gatherMax       = 64 << 10
	gatherStreamMax = 16 << 10
)

// streamReader is a replica's cursor in the replication stream.
type streamReader interface {
	repl.Feed
	Offset() int64
}

// sealedReader reads the replication stream. Once the server sends out-of-band messages, it reads only up to the last
// seal: the offset up to which all the messages that must precede the stream's bytes exist.
type sealedReader struct {
	*repl.Reader
	// start is nil until the server begins to send out-of-band messages. It is set once, under the engine lock.
	start atomic.Pointer[outOfBandStart]

	// joined and until belong to the goroutine that sends to the replica. joined is that goroutine's copy of start, and is
	// nil until Next has seen start set. until is the offset at which Next stops.
	joined *outOfBandStart
	until  int64
}

// outOfBandStart is the point at which a replica begins to get out-of-band messages.
type outOfBandStart struct {
	log    *repl.OutOfBandLog
	reader *repl.Reader
	// offset is the position in the replication stream at which the first out-of-band message is inserted.
	offset int64
	// opening holds the out-of-band messages that are sent before those from reader. The goroutine that sends to the
	// replica consumes it.
	opening [][]byte
}

// Next returns up to limit bytes of the stream, but none beyond r.until.
func (r *sealedReader) Next(limit int) []byte {
	b := r.Reader.Next(limit)
	if r.joined == nil {
		// Read r.start only after the stream. It is set before any stream bytes that must wait for out-of-band messages are
		// appended, so this order cannot miss it.
		if r.joined = r.start.Load(); r.joined == nil {
			return b
		}
		r.until = r.joined.offset
	}
	return b[:min(int64(len(b)), max(r.until-r.Offset(), 0))]
}

// outOfBandFeed supplies the bytes for a replica that accepts receipts (records of which session requests have run).
// Those travel as out-of-band messages, each ahead of its writes. So the feed alternates: first the messages up to a
// seal (a stream offset up to which all messages exist), then the stream up to that offset. All fields belong to the
// goroutine that sends to the replica.
type outOfBandFeed struct {
	reader *sealedReader
	// stream is reader, or the usersFeed that wraps it.
	stream repl.Feed

	// logUntil is the offset in the log of out-of-band messages up to which they must be sent before the stream is sent up
	// to reader.until. It is -1 at first.
	logUntil int64
	// gathered combines out-of-band messages with the stream bytes that follow them, to save a write and a wake-up.
	gathered []byte
	// sent is how many bytes of gathered have been sent.
	sent int
}

// Next returns up to limit bytes to send: the out-of-band messages that are due, or else the replication stream.
func (f *outOfBandFeed) Next(limit int) []byte {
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
func (f *outOfBandFeed) Sent(n int) {
	if f.sent < len(f.gathered) {
		f.sent += n
	} else {
		f.stream.Sent(n)
	}
}

// advance moves on to the latest seal, the stream offset up to which all out-of-band messages exist. It does nothing,
// and returns false, until the stream has been sent up to the previous seal.
func (f *outOfBandFeed) advance() bool {
	r := f.reader
	if r.joined == nil || r.Offset() < r.until {
		return false
	}
	stream, log := r.joined.log.Sealed()
	r.until, f.logUntil = max(r.until, stream), log
	return true
}

// nextMessages returns up to limit bytes of the out-of-band messages that must be sent before more of the replication
// stream.
func (f *outOfBandFeed) nextMessages(limit int) []byte {
	start := f.reader.joined
	switch {
	case start == nil || f.logUntil < 0:
		return nil
	case len(start.opening) > 0:
		return start.opening[0][:min(len(start.opening[0]), limit)]
	}
	return start.reader.Next(int(min(f.logUntil-start.reader.Offset(), int64(limit))))
}

func (f *outOfBandFeed) gather() {
	start := f.reader.joined
	f.gathered, f.sent = f.gathered[:0], 0
	for b := f.nextMessages(gatherMax); len(b) > 0; b = f.nextMessages(gatherMax - len(f.gathered)) {
		f.gathered = append(f.gathered, b...)
		switch {
		case len(start.opening) == 0:
			start.reader.Sent(len(b))
		case len(start.opening[0]) == len(b):
			start.opening[0], start.opening = nil, start.opening[1:]
		default:
			start.opening[0] = start.opening[0][len(b):]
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

// SendOutOfBand sends one out-of-band message, the concatenation of parts, to the replicas that accept receipts
// (records of which session requests have run). The server's first message arrives before everything that is appended
// to the replication stream from now on. Each later message arrives before everything appended since the end of the
// last batch.
func (p *Primary) SendOutOfBand(parts ...[]byte) {
	p.openOutOfBand()
	p.outOfBand.Add(parts...)
}

// LendOutOfBand is SendOutOfBand for parts that never change, and so need no copy.
func (p *Primary) LendOutOfBand(parts ...[]byte) {
	p.openOutOfBand()
	p.outOfBand.Lend(parts...)
}

func (p *Primary) openOutOfBand() {
	if p.outOfBand != nil {
		return
	}
	p.outOfBand = repl.NewOutOfBandLog()
	for _, cl := range p.Engine.Repl.Replicas() {
		if f := followerOf(cl); f.sealed != nil {
			f.sealed.start.Store(&outOfBandStart{log: p.outOfBand, reader: p.outOfBand.Read(), offset: p.history.Offset()})
		}
	}
}

// seal flushes the pending receipts (records of which session requests have run), and so lets the replicas that accept
// them read the stream up to its current end. It reports whether there are new out-of-band messages.
func (p *Primary) seal() (hasGrown bool) {
	p.Sessions.Flush()
	return p.outOfBand != nil && p.outOfBand.Seal(p.history.Offset())
}

// sealReader wraps the stream reader of the replica f in a [sealedReader], so that the stream never overtakes its
// out-of-band messages. It is called just before f's stream begins.
func (p *Primary) sealReader(f *follower) *sealedReader {
	p.Sessions.Flush()
	opening := p.Sessions.Opening(f.reader.Offset())
	if opening != nil {
		p.openOutOfBand()
	}
	if p.seal() {
		p.outOfBandDue = true
	}
	r := &sealedReader{Reader: f.reader}
	if p.outOfBand != nil {
		r.start.Store(&outOfBandStart{
			log: p.outOfBand, reader: p.outOfBand.Read(), offset: f.reader.Offset(), opening: opening,
		})
	}
	return r
}

// outOfBandReader returns the replica's reader of the out-of-band messages, or nil if it has none.
func (f *follower) outOfBandReader() *repl.Reader {
	if f.sealed == nil {
		return nil
	}
	if start := f.sealed.start.Load(); start != nil {
		return start.reader
	}
	return nil
}
