package netloop

import (
	"net/netip"
	"sync/atomic"
	"time"

	"valkey/internal/bytequeue"
	"valkey/protocol/mux"
)

// stream stands in for the socket of a client connection that a front port (proxy) multiplexes with others over one
// link.
type stream struct {
	account mux.Stream
	conn    *Conn
	// link changes when the stream migrates.
	link atomic.Pointer[link]
	// home is the stream's key in Loop.migrated, or zero until it has migrated.
	home mux.Home

	// waiting holds the input that the connection has not read yet. arriving is the input that follows it, still in
	// Loop.linkInput. The flow-control window bounds both, as the kernel bounds a socket's buffer.
	waiting  bytequeue.Queue
	arriving []byte
	// ended says that the front port has ended or lost the stream, so no input follows the bytes in waiting and arriving.
	ended bool

	// mayPushBack lets the loop stop reading while the connection is on hold; see Conn.PushBack.
	mayPushBack bool
	// confirmed is the value that Conn.Confirmed returns.
	confirmed atomic.Uint32

	// port is the made-up port in the connection's remote address; see ports.go.
	port   uint16
	origin netip.AddrPort
}

// Origin returns the unverified client address that a front port (proxy) has reported. It is the zero value unless the
// connection is one of the streams multiplexed on a front port's socket. Any goroutine may call it.
func (c *Conn) Origin() netip.AddrPort {
	if c.stream == nil {
		return netip.AddrPort{}
	}
	return c.stream.origin
}

// IsStream reports whether the connection is multiplexed on a front port's socket, instead of having its own. Any
// goroutine may call it.
func (c *Conn) IsStream() bool { return c.stream != nil }

// IsCutOff reports whether the connection is a stream whose front port cannot be reached now, and may be gone. Any
// goroutine may call it.
func (c *Conn) IsCutOff() bool { return c.stream != nil && c.stream.link.Load().isCutOff.Load() }

// IsSilent is IsCutOff, but false from the moment that the front port is back, before any of its requests run.
func (c *Conn) IsSilent() bool { return c.stream != nil && c.stream.link.Load().isSilent.Load() }

// ShardPorts returns the ports that the front port of a stream has last told, or nil. Any goroutine may call it.
func (c *Conn) ShardPorts() mux.ShardPorts {
	if c.stream == nil {
		return nil
	}
	if ports := c.stream.link.Load().shardPorts.Load(); ports != nil {
		return *ports
	}
	return nil
}

// Confirmed returns, for a multiplexed connection, how many of its session's recovery points the front port has
// confirmed with mux.KindConfirm, or 0. Any goroutine may call it.
func (c *Conn) Confirmed() uint32 { return c.stream.confirmed.Load() }

// openStream offers the handler a client connection that a front port has just opened on the multiplexed link k.
func (l *Loop) openStream(k *link, f *mux.Frame) error {
	if f.Stream <= k.lastID {
		return mux.ErrFrame
	}
	k.lastID = f.Stream
	l.queueLink(k)
	if !k.admits() {
		k.outbox.Refuse(f.Stream)
		return nil
	}
	port, found := l.server.takePort(k.peer)
	if !found {
		k.outbox.Reject(f.Stream, []byte(noPortText))
		return nil
	}
	c := &Conn{
		loop: l, fd: k.conn.fd, bufferPos: -1, activeAt: l.sweeps,
		remote: netip.AddrPortFrom(k.peer, port).String(), local: k.conn.local,
	}
	c.limits.Store(l.server.limits)
	s := &stream{conn: c, port: port, origin: f.Origin()}
	c.stream, s.account = s, mux.NewStream(f.Stream, s)
	l.attach(s, k)
	l.server.accepted.Add(1)
	if reject := l.server.handler.Open(c); reject != nil {
		c.flow.Close()
		k.outbox.Reject(f.Stream, reject)
		l.removeStream(s)
	}
	return nil
}

// closeStream is the counterpart of closeSocket for a multiplexed connection. It tells the front port (the proxy), and
// frees the stream.
func (l *Loop) closeStream(s *stream, killed bool) {
	switch k := s.link.Load(); {
	case k.conn.flow.Closed():
	case killed:
		k.outbox.Abort(&s.account)
	default:
		k.outbox.Close(&s.account)
	}
	l.queueLink(s.link.Load())
	s.waiting.Clear(&l.blocks)
	l.removeStream(s)
}

func (l *Loop) removeStream(s *stream) {
	l.server.givePort(s.link.Load().peer, s.port)
	delete(l.migrated, s.home)
	l.detach(s)
}

func (l *Loop) attach(s *stream, k *link) {
	if len(k.streams) == 0 {
		l.server.emptyLinks.Add(-1)
	}
	k.streams[s.account.ID()] = s
	s.link.Store(k)
}

func (l *Loop) detach(s *stream) {
	k := s.link.Load()
	delete(k.streams, s.account.ID())
	if len(k.streams) == 0 && !k.conn.flow.Closed() {
		k.emptySince = time.Since(l.started)
		l.server.emptyLinks.Add(1)
	}
}

// receive handles the data of a frame for s.
func (l *Loop) receive(s *stream, b []byte) error {
	if s.ended && s.account.IsRecalled() { // The front port has yet to learn that the migration has failed.
		return nil
	}
	if s.ended {
		return mux.ErrFrame
	}
	if err := s.account.Receive(len(b)); err != nil {
		return err
	}
	if !s.account.Hold(&s.link.Load().responder, b) {
		l.deliver(s, b)
	}
	return nil
}

// releaseHeld delivers what has arrived for s while its link was cut off, unless that still lasts.
func (l *Loop) releaseHeld(s *stream) {
	b, hasEnded := s.account.Release(&s.link.Load().responder)
	if len(b) > 0 {
		l.deliver(s, b)
	}
	if hasEnded && !s.conn.flow.Closed() {
		l.endStream(s)
	}
}

// deliver gives input to the connection of s. Usually that reads it at once; any rest is copied to s.waiting.
func (l *Loop) deliver(s *stream, b []byte) {
	s.arriving = b
	l.readable(s.conn)
	if len(s.arriving) > 0 && !s.conn.flow.Closed() {
		s.waiting.Push(&l.blocks, s.arriving)
		l.publishQuery(s.conn)
		l.queueReread(s.conn)
	}
	s.arriving = nil
}

// endStream notes that nothing follows the input that a stream has received.
func (l *Loop) endStream(s *stream) {
	if s.ended {
		return
	}
	s.ended = true
	l.readable(s.conn) // A blocked client has to be closed before a command of this batch can serve it.
	l.queueReread(s.conn)
}

// loseStream treats s like a connection whose socket has failed.
func (l *Loop) loseStream(s *stream) {
	s.account.DropHeld()
	s.ended = true
	l.queueReread(s.conn)
	l.losePeer(s.conn)
}

// readStream is the counterpart of Loop.read for a multiplexed connection.
func (l *Loop) readStream(s *stream, room []byte) int {
	c := s.conn
	n := len(s.waiting.AppendNext(room[:0], len(room)))
	if n > 0 {
		s.waiting.Retain(&l.blocks, 0)
		l.publishQuery(c)
	}
	fresh := copy(room[n:], s.arriving)
	s.arriving, n = s.arriving[fresh:], n+fresh
	if n == 0 {
		if s.ended {
			l.endInput(c)
		}
		return 0
	}
	c.noteReceived(n)
	k := s.link.Load()
	window := k.window
	if c.limits.Load().Unauthenticated {
		window = mux.InitialWindow
	}
	if !s.ended && k.outbox.Replenish(&s.account, s.waiting.Unread()+len(s.arriving), window) {
		l.queueLink(k)
	}
	if s.hasInput() {
		l.queueReread(c)
	}
	return n
}

// hasInput reports whether a read would return buffered bytes or EOF.
func (s *stream) hasInput() bool { return s.waiting.Unread() > 0 || s.ended }

// PushBack sets whether the loop may stop reading a connection whose requests are on hold (see Conn.Hold), to slow its
// peer down. That must be off if the hold can last forever, since the peer's EOF would never be seen. It affects only
// connections multiplexed by a front port, whose sessions must stay small enough to move to another server.
func (c *Conn) PushBack(may bool) {
	if s := c.stream; s != nil && s.mayPushBack != may {
		s.mayPushBack = may
		c.loop.queueChanged(c)
	}
}

// isFull reports whether a multiplexed connection whose requests are on hold has buffered so much that the loop should
// stop reading it.
func (s *stream) isFull() bool {
	return s.mayPushBack && s.conn.queued() >= streamAheadMax && !s.ended
}

// flushStream schedules a multiplexed connection's output for the next write to the shared socket (its link).
func (l *Loop) flushStream(s *stream) {
	k := s.link.Load()
	k.outbox.Schedule(&s.account, s.conn.out.bytes)
	l.queueLink(k)
}

// mustWait reports whether the multiplexed connection's output cannot be sent in this batch, because flow control or
// the shared socket holds it up.
func (s *stream) mustWait() bool { return s.account.Stalled() || s.link.Load().isBlocked() }

// AppendNext implements mux.Source.
func (s *stream) AppendNext(b []byte, limit int) []byte {
	c, l := s.conn, s.conn.loop
	start, end := len(b), len(b)+limit
	for c.out.bytes > 0 && len(b) < end {
		next := c.out.first.bytes[c.out.sent:]
		n := min(len(next), end-len(b))
		b = append(b, next[:n]...)
		c.out.advance(n, l.recycle)
	}
	// For the output limits, count the chunks that one write to a socket would have offered.
	c.out.offer(min(max(c.out.chunks(), 1), chunksOffered))
	c.bytesOut.Add(uint64(len(b) - start))
	l.tally.written += uint64(len(b) - start)
	for box := c.source.Load(); box != nil && c.flow.Streams() && len(b) < end; {
		next := box.Next(end - len(b))
		if len(next) == 0 {
			break
		}
		b = append(b, next...)
		box.Sent(len(next))
	}
	return b
}

// Served implements mux.Source.
func (s *stream) Served() {
	s.vouch()
	s.conn.publishUnsent()
	s.conn.loop.queueChanged(s.conn)
}
