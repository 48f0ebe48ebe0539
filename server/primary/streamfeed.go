package primary

import (
	"sync/atomic"

	"valkey/server/repl"
	"valkey/store/envelope"
)

// Users is the source of the ACL users that a primary sends to its replicas under replicate-acl.
type Users interface {
	// Offer returns the secret key for the digest of the ACL users, and whether the server shares its users with replicas.
	Offer() (key string, shares bool)
	// Message returns the encoded command that carries the users to a replica.
	Message(knowsRoles bool) []byte
}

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

// streamFeed is the repl.Feed of the replication stream. It inserts two kinds of messages between the stream's
// commands, for a replica that takes them. Neither advances the offset.
//
//   - The ACL users are sent at a [usersStop]. At most one is pending, and a later message replaces its own, since the
//     users may reach the replica early but never late.
//   - Out-of-band messages must all arrive, each ahead of its writes. So the feed alternates: first the messages up to
//     a seal (a stream offset up to which all messages exist), then the stream up to that offset.
type streamFeed struct {
	reader *repl.Reader
	// These are the replica's capabilities when its stream began.
	takesUsers, knowsRoles, takesReceipts bool

	// stop is the pending message with the ACL users, or nil. It is set under the engine lock. The goroutine that sends
	// the feed removes it once its content is filled in and the stream has reached its offset.
	stop atomic.Pointer[usersStop]
	// start is nil until the replica begins to get out-of-band messages. It is set once, under the engine lock.
	start atomic.Pointer[outOfBandStart]

	// The remaining fields belong to the goroutine that sends to the replica.

	// joined is start, once the stream has been sent up to there.
	joined *outOfBandStart
	// until and logUntil are the current seal: the out-of-band messages must be sent up to logUntil in their log before
	// the stream is sent up to until.
	until, logUntil int64
	// gathered combines out-of-band messages with the stream bytes that follow them, to save a write and a wake-up.
	gathered []byte
	// sending is the unsent part of gathered, or of a message with the ACL users.
	sending []byte
}

// usersStop is an offset in the replication stream at which the ACL users must be sent, and the message that carries
// them. It is immutable.
type usersStop struct {
	offset int64
	// message is nil until the batch of commands that changed the ACL users ends.
	message []byte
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

// stopAt stops sending the stream at offset until fill has supplied the ACL users to insert there. If an earlier stop
// is still pending, its offset is kept instead.
func (f *streamFeed) stopAt(offset int64) {
	if old := f.stop.Load(); old == nil || !f.stop.CompareAndSwap(old, &usersStop{offset: old.offset}) {
		f.stop.Store(&usersStop{offset: offset})
	}
}

// fill supplies the current ACL users as the message of a pending [usersStop] that has none yet, and reports whether it
// did.
func (f *streamFeed) fill(users Users) bool {
	stop := f.stop.Load()
	if stop == nil || stop.message != nil {
		return false
	}
	f.stop.Store(&usersStop{stop.offset, users.Message(f.knowsRoles)})
	return true
}

// Next returns up to limit bytes to send: the out-of-band messages that are due, or else the stream, or else the
// ACL users at which it has stopped.
func (f *streamFeed) Next(limit int) []byte {
	for len(f.sending) == 0 {
		if len(f.nextMessages(1)) > 0 {
			f.sending = f.gather()
			break
		}
		if b := f.nextStream(limit); len(b) > 0 {
			return b
		}
		if !f.takeUsers() && !f.advance() {
			return nil
		}
	}
	return f.sending[:min(len(f.sending), limit)]
}

// Sent consumes n of the bytes that Next returned.
func (f *streamFeed) Sent(n int) {
	if len(f.sending) == 0 {
		f.reader.Sent(n)
	} else if f.sending = f.sending[n:]; len(f.sending) == 0 {
		f.sending = nil
	}
}

// nextStream returns up to limit bytes of the stream, but none that a message of either kind must precede.
func (f *streamFeed) nextStream(limit int) []byte {
	b := f.reader.Next(limit)
	at := f.reader.Offset()
	end := at + int64(len(b))
	// Load stop and start only after reading the stream: each is set before the bytes that must wait for it are appended.
	if stop := f.stop.Load(); stop != nil {
		end = min(end, stop.offset)
	}
	if start := f.start.Load(); start != nil {
		end = min(end, max(start.offset, f.until))
	}
	return b[:max(end-at, 0)]
}

// takeUsers begins to send the ACL users if they are due, and reports whether it has.
func (f *streamFeed) takeUsers() bool {
	stop := f.stop.Load()
	if stop == nil || stop.message == nil || f.reader.Offset() < stop.offset || !f.stop.CompareAndSwap(stop, nil) {
		return false
	}
	f.sending = stop.message
	return true
}

// advance moves on to the latest seal, once the stream has been sent up to the previous one. It reports whether there
// may be more to send.
func (f *streamFeed) advance() bool {
	start := f.start.Load()
	if start == nil || f.reader.Offset() < max(start.offset, f.until) {
		return false
	}
	until, logUntil := start.log.Sealed()
	isNew := f.joined == nil || until > f.until || logUntil > f.logUntil
	f.joined = start
	f.until, f.logUntil = max(f.until, until), logUntil
	return isNew
}

// nextMessages returns up to limit bytes of the out-of-band messages that must be sent before more of the replication
// stream.
func (f *streamFeed) nextMessages(limit int) []byte {
	start := f.joined
	switch {
	case start == nil:
		return nil
	case len(start.opening) > 0:
		return start.opening[0][:min(len(start.opening[0]), limit)]
	}
	return start.reader.Next(int(min(f.logUntil-start.reader.Offset(), int64(limit))))
}

// gather consumes the out-of-band messages that are due and some of the stream after them, and returns a copy.
func (f *streamFeed) gather() []byte {
	start := f.joined
	f.gathered = f.gathered[:0]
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
		return f.gathered
	}
	for room := gatherStreamMax; room > 0; {
		b := f.nextStream(room)
		if len(b) == 0 {
			break
		}
		f.gathered, room = append(f.gathered, b...), room-len(b)
		f.reader.Sent(len(b))
	}
	return f.gathered
}

// feedStream starts sending the replication stream to f from its reader's offset. As far as the replica supports them,
// it adds the ACL users, receipts (records of which session requests have run) and compression.
func (p *Primary) feedStream(f *follower) {
	stream := &streamFeed{
		reader: f.reader, takesUsers: f.TakesUsers, knowsRoles: f.KnowsRoles, takesReceipts: f.TakesReceipts,
	}
	if f.TakesReceipts {
		stream.start.Store(p.startOutOfBand(f.reader.Offset()))
	}
	if f.TakesUsers {
		if _, shares := p.Users.Offer(); shares || f.AwaitsUsers {
			stream.stopAt(f.reader.Offset())
			stream.fill(p.Users)
		}
	}
	f.feed = stream // Only now, or opening the log above would have given it a second reader.
	var feed repl.Feed = stream
	if f.Codec != envelope.None {
		p.Log.Info().Str("replica", f.Name).Stringer("codec", f.Codec).Msg("The stream to a replica is compressed")
		feed = newPackedFeed(feed, f.Codec, f.conn.Pull)
	}
	f.outlet.Switch(feed)
}

// AnnounceUsers schedules the ACL users to be sent to the replicas when the batch of commands ends, ahead of anything
// that is appended to the stream from now on.
func (p *Primary) AnnounceUsers() {
	for _, cl := range p.Engine.Repl.Replicas() {
		if f := followerOf(cl); f.feed != nil && f.feed.takesUsers {
			f.feed.stopAt(p.history.Offset())
			p.usersDue = true
		}
	}
}

// sendUsers sends the ACL users to the replicas, at the end of a batch in which AnnounceUsers was called.
func (p *Primary) sendUsers() {
	p.usersDue = false
	for _, cl := range p.Engine.Repl.Replicas() {
		if f := followerOf(cl); f.feed != nil && f.feed.fill(p.Users) {
			f.conn.Pull()
		}
	}
}

// SendOutOfBand sends one out-of-band message, kind followed by body, to the replicas that accept receipts
// (records of which session requests have run). The server's first message arrives before everything that is appended
// to the replication stream from now on. Each later message arrives before everything appended since the end of the
// last batch.
func (p *Primary) SendOutOfBand(kind, body []byte) {
	p.openOutOfBand()
	p.outOfBand.Add(kind, body)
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
		if f := followerOf(cl); f.feed != nil && f.feed.takesReceipts {
			f.feed.start.Store(&outOfBandStart{log: p.outOfBand, reader: p.outOfBand.Read(), offset: p.history.Offset()})
		}
	}
}

// seal flushes the pending receipts (records of which session requests have run), and so lets the replicas that accept
// them read the stream up to its current end. It reports whether there are new out-of-band messages.
func (p *Primary) seal() (hasGrown bool) {
	p.Sessions.Flush()
	return p.outOfBand != nil && p.outOfBand.Seal(p.history.Offset())
}

// startOutOfBand returns the start of the out-of-band messages for a replica whose stream is about to begin at offset,
// or nil if the server sends none yet.
func (p *Primary) startOutOfBand(offset int64) *outOfBandStart {
	p.Sessions.Flush()
	opening := p.Sessions.Opening(offset)
	if opening != nil {
		p.openOutOfBand()
	}
	if p.seal() {
		p.outOfBandDue = true
	}
	if p.outOfBand == nil {
		return nil
	}
	return &outOfBandStart{log: p.outOfBand, reader: p.outOfBand.Read(), offset: offset, opening: opening}
}

// outOfBandReader returns the replica's reader of the out-of-band messages, or nil if it has none.
func (f *follower) outOfBandReader() *repl.Reader {
	if f.feed == nil {
		return nil
	}
	if start := f.feed.start.Load(); start != nil {
		return start.reader
	}
	return nil
}
