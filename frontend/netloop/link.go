package netloop

import (
	"net/netip"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"valkey/frontend/mux"
	"valkey/internal/sockets"
)

// link is a connection that carries others as streams (package mux). Its own Conn reads and writes the socket as any
// other does, with the outbox as its source, and the handler does not know it.
type link struct {
	conn    *Conn
	frames  mux.Decoder
	outbox  mux.Outbox
	streams map[uint32]*stream
	lastID  uint32 // The last stream was opened with this number.
	window  int    // A stream whose client has logged in has this window.

	peer       netip.Addr
	validUntil time.Time     // The peer's certificate expires then. It is zero without one.
	emptySince time.Duration // The link has had no stream since this time of its loop.
	isDue      bool          // It is in Loop.dueLinks.
}

// link returns nil unless the connection carries others.
func (c *Conn) link() *link {
	k, _ := c.State.(*link)
	return k
}

// MayShare reports whether Share may be called: the connection has a TCP socket of its own.
func (c *Conn) MayShare() bool { return c.stream == nil && !c.unix }

// Share makes a link of the connection once its replies are written. The handler is told that the connection is closed,
// and is given each stream of the link as a new one. Links with consecutive numbers go to different loops. Share
// belongs to the handler's Run.
func (c *Conn) Share(number uint32) {
	c.bequeath(func() { c.loop.convert(c, number) })
}

// convert gives the socket of a connection that the loop has forgotten to a new link.
func (l *Loop) convert(old *Conn, number uint32) {
	peer, err := netip.ParseAddrPort(old.remote)
	if err != nil || !old.sentAll() || old.queued() > 0 {
		_ = unix.Close(int(old.fd))
		return
	}
	_ = unix.EpollCtl(l.epfd, unix.EPOLL_CTL_DEL, int(old.fd), nil) // It is watched, so this cannot fail.
	s := l.server
	c := &Conn{
		fd: old.fd, tls: old.tls, remote: old.remote, local: old.local, bufferPos: -1,
		loop: s.Loops()[int64(number)%s.active.Load()],
	}
	k := &link{conn: c, streams: map[uint32]*stream{}, peer: peer.Addr(), window: mux.WindowFor(sockets.RoundTrip(c.fd))}
	if cert := old.PeerCertificate(); cert != nil {
		k.validUntil = cert.NotAfter
	}
	c.State = k
	c.source.Store(&sourceBox{&k.outbox})
	sockets.LimitUnsent(c.fd, mux.UnsentMax)
	s.emptyLinks.Add(1)
	l.done = append(l.done, func() { c.loop.inbox.adopt(c) }) // By then this loop no longer uses the TLS layer.
}

// EmptyLinks is the number of links that carry no stream. Each holds a descriptor that no client accounts for. Any
// goroutine may call it.
func (l *Loop) EmptyLinks() int {
	if l.server == nil { // The loop is Offline.
		return 0
	}
	return int(l.server.emptyLinks.Load())
}

// ActiveLoops is the number of loops that new connections and links are dealt out to. Any goroutine may call it.
func (l *Loop) ActiveLoops() int { return int(l.server.active.Load()) }

// readLink reads a link once, and gives each stream its part.
func (l *Loop) readLink(k *link) {
	if l.linkInput == nil {
		l.linkInput = make([]byte, linkReadMax)
	}
	piece := l.linkInput[:l.read(k.conn, l.linkInput)]
	for len(piece) > 0 && !k.conn.flow.Closed() { // A full round is executed on the way, which may close anything.
		frame, rest, err := k.frames.Next(piece)
		if frame != nil {
			err = l.takeFrame(k, frame)
		}
		if err != nil {
			l.dropBrokenLink(k, err)
		}
		piece = rest
	}
}

// dropBrokenLink closes a link whose peer has broken the protocol. Any client can do that, so it is logged rarely.
func (l *Loop) dropBrokenLink(k *link, why error) {
	if l.now >= l.nextLinkWarning {
		l.nextLinkWarning = l.now + linkWarningEvery
		l.server.warn("a link from "+k.conn.remote+" is closed; further ones may not be logged", why)
	}
	l.drop(k.conn)
}

func (l *Loop) takeFrame(k *link, f *mux.Frame) error {
	if f.Kind == mux.KindOpen {
		return l.openStream(k, f)
	}
	s := k.streams[f.Stream]
	switch {
	case f.Stream > k.lastID, f.Kind == mux.KindRefuse, f.Kind == mux.KindAbort:
		return mux.ErrFrame
	case f.Kind == mux.KindNote:
		if h, ok := l.server.handler.(NoteHandler); ok {
			h.Note([mux.NoteBytes]byte(f.Bytes))
		}
	case s == nil:
	case f.Kind == mux.KindData:
		return l.receive(s, f.Bytes)
	case f.Kind == mux.KindConfirm:
		s.confirmed.Store(f.Value)
	case f.Kind == mux.KindCredit:
		l.queueLink(k)
		return k.outbox.Credit(&s.account, f.Value)
	case f.Kind == mux.KindEnd:
		l.endStream(s, mux.Ending(f.Value))
	case f.Kind == mux.KindClose:
		l.loseStream(s)
	}
	return nil
}

// queueLink has a link written to at the end of the round, once all of its streams have their replies.
func (l *Loop) queueLink(k *link) {
	if !k.isDue {
		k.isDue = true
		l.dueLinks = append(l.dueLinks, k)
	}
}

// flushLinks writes to the links that have something new.
func (l *Loop) flushLinks() {
	for i := 0; i < len(l.dueLinks); i++ {
		k := l.dueLinks[i]
		l.dueLinks[i], k.isDue = nil, false
		l.flushNow(k.conn)
		l.follow(k.conn)
	}
	l.dueLinks = l.dueLinks[:0]
}

// noteFullSocket fits the batches of a link to the network that has held it up.
func (c *Conn) noteFullSocket() {
	if k := c.link(); k != nil {
		sockets.LimitUnsent(c.fd, k.outbox.Congested(sockets.SendRate(c.fd)))
	}
}

// isBlocked reports whether the link waits for room in its socket.
func (k *link) isBlocked() bool { return k.conn.events&unix.EPOLLOUT != 0 }

// isBehind reports whether the peer sends frames that need an answer, and does not read the answers.
func (k *link) isBehind() bool { return k.outbox.Len() > linkBacklogMax && k.conn.flow.Writes() }

// endLink follows the closing of a link's socket. What its streams have received is still executed.
func (l *Loop) endLink(k *link) {
	if len(k.streams) == 0 {
		l.server.emptyLinks.Add(-1)
	}
	for _, s := range k.streams {
		l.loseStream(s)
	}
}

// sweepLinks closes the links that have had no stream for long, and frees the buffers of idle ones.
func (l *Loop) sweepLinks() {
	l.links = slices.DeleteFunc(l.links, func(k *link) bool { return k.conn.flow.Closed() && len(k.streams) == 0 })
	for _, k := range l.links {
		if len(k.streams) == 0 && l.now-k.emptySince > mux.EmptyMax {
			k.conn.CloseNow()
		}
		if l.sweeps-k.conn.activeAt > idleSweeps {
			k.outbox.Trim()
		}
	}
}

// admits reports whether the peer could make the link's connection again now, as far as this server decides that.
func (k *link) admits() bool {
	c, s := k.conn, k.conn.loop.server
	if c.tls != nil && c.tls.config != s.tls.Load() || !k.validUntil.IsZero() && time.Now().After(k.validUntil) {
		return false
	}
	return s.listensOn(c.local, c.tls != nil)
}
