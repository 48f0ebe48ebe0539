package netloop

import (
	"maps"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"valkey/internal/sockets"
	"valkey/protocol/mux"
)

// link is a connection from a front port that carries other connections as streams (package mux). Its Conn reads and
// writes the socket like any other, with outbox as its Source, but the handler never sees it.
type link struct {
	conn      *Conn
	frames    mux.Decoder
	outbox    mux.Outbox
	responder mux.Responder
	streams   map[uint32]*stream
	// lastID is the ID of the most recently opened stream.
	lastID uint32
	// window is the flow-control window of a stream whose client has logged in.
	window int

	peer netip.Addr
	// validUntil is the expiry of the peer's certificate, or zero if it has none.
	validUntil time.Time
	// emptySince is the loop time since which the link has had no stream.
	emptySince time.Duration
	// usedAt is the value of Loop.sweeps at the last frame for a stream. Pings alone leave a link idle.
	usedAt uint32
	// isDue says that the link is in Loop.dueLinks.
	isDue bool
	// isReplaced is set once a stream has migrated away. The link then carries nothing, and only holds the other streams
	// until they follow or its socket closes.
	isReplaced bool
	replacedAt time.Duration
	// isCutOff and isSilent are the values of Conn.IsCutOff and Conn.IsSilent for the link's streams.
	isCutOff, isSilent atomic.Bool

	// shardPorts is the value of Conn.ShardPorts for the link's streams, or nil.
	shardPorts       atomic.Pointer[mux.ShardPorts]
	shardPortsReader mux.ShardPortsReader
}

// link returns the link that c implements, or nil for an ordinary connection.
func (c *Conn) link() *link {
	k, _ := c.State.(*link)
	return k
}

// MayShare reports whether Share may be called: the connection has a TCP socket of its own.
func (c *Conn) MayShare() bool { return c.stream == nil && !c.unix }

// Share turns the connection into a link, which carries many multiplexed connections (streams), once its replies are
// written. The handler is told that the connection is closed, and gets each stream as a new connection. number selects
// the link's event loop: consecutive numbers go to different loops. Call Share only from the handler's Run.
func (c *Conn) Share(number uint32) {
	c.bequeath(func() { c.loop.convert(c, number) })
}

// convert creates a link on the socket of old, a connection that the loop has dropped.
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
	// Pass c to its new event loop only at the end of this loop's iteration, when this loop no longer uses the TLS layer.
	l.done = append(l.done, func() { c.loop.inbox.adopt(c) })
}

// EmptyLinks is the number of links that carry no stream. Each holds a descriptor that no client accounts for. Any
// goroutine may call it.
func (l *Loop) EmptyLinks() int {
	if l.server == nil { // The loop is Offline.
		return 0
	}
	return int(l.server.emptyLinks.Load())
}

// ActiveLoops is the number of loops to which new connections and links are assigned. Any goroutine may call it.
func (l *Loop) ActiveLoops() int { return int(l.server.active.Load()) }

// readLink reads a link once, and dispatches the frames to its streams.
func (l *Loop) readLink(k *link) {
	if l.linkInput == nil {
		l.linkInput = make([]byte, linkReadMax)
	}
	// Part of a TLS record counts too, though it yields no bytes yet.
	if k.responder.Hear(&k.outbox, time.Duration(l.turnBegan.Load())) {
		l.queueLink(k)
	}
	k.noteReturn()
	piece := l.linkInput[:l.read(k.conn, l.linkInput)]
	// A frame can fill the current batch of requests and so make it run. That may close any connection, including this
	// link.
	for len(piece) > 0 && !k.conn.flow.Closed() && !k.isReplaced {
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

// dropBrokenLink closes a link that is dead, or whose peer has violated the protocol. Any client can cause that, so the
// warning is rate-limited.
func (l *Loop) dropBrokenLink(k *link, why error) {
	if l.now >= l.nextLinkWarning {
		l.nextLinkWarning = l.now + linkWarningEvery
		l.server.warn("a link from "+k.conn.remote+" is closed; further ones may not be logged", why)
	}
	l.drop(k.conn)
}

func (l *Loop) takeFrame(k *link, f *mux.Frame) error {
	if k.outbox.Track(f) {
		l.queueLink(k)
	}
	if f.Kind == mux.KindOpen {
		return l.openStream(k, f)
	}
	if f.Kind == mux.KindMigrate {
		return l.migrateStream(k, f)
	}
	s := k.streams[f.Stream]
	if s != nil {
		k.usedAt = l.sweeps
	}
	switch {
	case f.Stream > k.lastID, f.Kind == mux.KindRefuse, f.Kind == mux.KindAbort, f.Kind == mux.KindPong:
		return mux.ErrFrame
	case f.Kind == mux.KindPing:
		k.responder.Answer(&k.outbox, f)
		l.queueLink(k)
	case f.Kind == mux.KindChallenge:
		l.takeAnswer(k, f)
	case f.Kind == mux.KindDrop:
		l.dropNamedLink(f.Name())
	case f.Kind == mux.KindNote:
		if h, ok := l.server.handler.(NoteHandler); ok {
			h.Note([mux.NoteBytes]byte(f.Bytes))
		}
	case f.Kind == mux.KindShardPort:
		return k.takeShardPort(f)
	case s == nil:
	case f.Kind == mux.KindData:
		return l.receive(s, f.Bytes)
	case f.Kind == mux.KindConfirm:
		s.confirmed.Store(f.Value)
	case f.Kind == mux.KindCredit:
		l.queueLink(k)
		return k.outbox.Credit(&s.account, f.Value)
	case f.Kind == mux.KindResume:
		l.resumeStream(s, f)
	case f.Kind == mux.KindEnd && !s.account.HoldEnd():
		l.endStream(s)
	case f.Kind == mux.KindClose:
		l.loseStream(s)
	}
	return nil
}

func (k *link) takeShardPort(f *mux.Frame) error {
	ports, err := k.shardPortsReader.Take(f)
	if ports != nil {
		k.shardPorts.Store(&ports)
	}
	return err
}

// takeAnswer runs the input that k has held, if f shows that its front port is back. The link counts as cut off until
// the next sweep, so no element goes to a blocked command whose end is among that input.
func (l *Loop) takeAnswer(k *link, f *mux.Frame) {
	if !k.responder.TakeAnswer(f) {
		return
	}
	k.noteReturn()
	for _, id := range slices.Sorted(maps.Keys(k.streams)) { // Clients that have connected earlier go first.
		if s := k.streams[id]; s != nil {
			l.releaseHeld(s)
		}
	}
}

// noteReturn is due before input runs, so that no session is closed as absent for the replies to it.
func (k *link) noteReturn() {
	if k.isSilent.Load() && !k.isReplaced && !k.responder.HoldsInput() {
		k.isSilent.Store(false)
	}
}

// dropNamedLink closes a link that its front port has given up, with the streams that have not migrated.
func (l *Loop) dropNamedLink(name uint64) {
	switch k := l.namedLink(name); {
	case k == nil:
	case k.isReplaced:
		l.drop(k.conn)
	default:
		l.dropBrokenLink(k, mux.ErrSilent)
	}
}

func (l *Loop) namedLink(name uint64) *link {
	for _, k := range l.links {
		if k.responder.HasName(name) && !k.conn.flow.Closed() {
			return k
		}
	}
	return nil
}

// watchLink sends the link a pong if one is due. Silence ends a link no sooner than it would an ordinary connection.
func (l *Loop) watchLink(k *link) {
	if k.conn.flow.Closed() {
		return
	}
	if k.isReplaced { // The front port has been heard on another link, and the remaining streams are about to follow.
		k.isSilent.Store(l.now-k.replacedAt >= k.responder.Unreachable())
		return
	}
	if k.responder.Sweep(&k.outbox, l.now) {
		l.queueLink(k)
	}
	unacknowledged, _ := sockets.Unacknowledged(k.conn.fd)
	k.responder.Delay = sockets.Delay(k.conn.fd)
	k.isCutOff.Store(k.responder.IsCutOff(unacknowledged))
	k.isSilent.Store(k.isCutOff.Load())
	if k.responder.IsDead(&k.outbox, unacknowledged, time.Duration(l.server.keepAlive.Load())) {
		l.dropBrokenLink(k, mux.ErrSilent)
	}
}

// queueLink schedules a write to the link for the end of the round, when all of its streams have their replies.
func (l *Loop) queueLink(k *link) {
	if !k.isDue {
		k.isDue = true
		l.dueLinks = append(l.dueLinks, k)
	}
}

// flushLinks writes to the links that queueLink has scheduled.
func (l *Loop) flushLinks() {
	for i := 0; i < len(l.dueLinks); i++ {
		k := l.dueLinks[i]
		l.dueLinks[i], k.isDue = nil, false
		l.flushNow(k.conn)
		l.follow(k.conn)
	}
	l.dueLinks = l.dueLinks[:0]
}

// noteFullSocket is called when c's socket is full. If c is a link, it adapts the batch size to the network's send
// rate.
func (c *Conn) noteFullSocket() {
	if k := c.link(); k != nil {
		sockets.LimitUnsent(c.fd, k.outbox.Congested(sockets.SendRate(c.fd)))
	}
}

// isBlocked reports whether the link waits for its socket to become writable.
func (k *link) isBlocked() bool { return k.conn.events&unix.EPOLLOUT != 0 }

// isBehind reports whether the link's output has piled up, because the peer sends frames that need an answer but does
// not read the answers.
func (k *link) isBehind() bool { return k.outbox.Len() > linkBacklogMax && k.conn.flow.Writes() }

// endLink fails the streams of a link whose socket has closed. The requests that they have received are still executed.
func (l *Loop) endLink(k *link) {
	if len(k.streams) == 0 {
		l.server.emptyLinks.Add(-1)
	}
	for _, s := range k.streams {
		l.loseStream(s)
	}
}

// sweepLinks closes the links that are dead or have had no stream for mux.EmptyMax, and frees idle buffers.
func (l *Loop) sweepLinks() {
	l.links = slices.DeleteFunc(l.links, func(k *link) bool { return k.conn.flow.Closed() && len(k.streams) == 0 })
	for _, k := range l.links {
		l.watchLink(k)
		if len(k.streams) == 0 && l.now-k.emptySince > mux.EmptyMax {
			k.conn.CloseNow()
		}
		if l.sweeps-k.usedAt > idleSweeps {
			k.outbox.Trim()
		}
	}
}

// admits reports whether the multiplexed link may open new streams. That is so if its connection would still be
// accepted now: the listener exists, the TLS configuration is unchanged, and the peer's certificate has not expired.
func (k *link) admits() bool {
	c, s := k.conn, k.conn.loop.server
	if c.tls != nil && c.tls.config != s.tls.Load() || !k.validUntil.IsZero() && time.Now().After(k.validUntil) {
		return false
	}
	return s.listensOn(c.local, c.tls != nil)
}
