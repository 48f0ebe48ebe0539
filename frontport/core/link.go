package core

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"valkey/protocol/keep"
	"valkey/protocol/mux"
)

// Link is a connection to a server that carries many sessions, each as a stream (package mux). Streams may be
// opened while it is still being dialed: their frames wait in the outbox.
type Link struct {
	pool *Pool
	key  linkKey
	// socket is nil until the server has accepted the link.
	socket     LinkSocket
	level      keep.LinkLevel
	frames     mux.Decoder
	outbox     mux.Outbox
	streams    map[uint32]*stream
	lastID     uint32
	window     int
	meter      progressMeter
	watch      watch
	cancelDial func()
	// usedAt is when data has last arrived.
	usedAt time.Duration
	// migrating counts the streams that are migrating away. While there are any, the link carries nothing, but its end
	// would end them at the server.
	migrating int
	// candidate is the link with full-sized packets that is being tried as this one's successor, or nil.
	candidate *Link

	hasSmallPackets bool
	// wasCandidate is set if the link got its sessions because it has passed the padding.
	wasCandidate bool
	// isDue is set while the link is in links.due.
	isDue bool
	// isRetired means that the link never takes new sessions again.
	isRetired bool
	isClosed  bool
}

// Connected gives the link its socket, once the server has accepted it. name is a new mux.Ping.Name.
func (k *Link) Connected(socket LinkSocket, level keep.LinkLevel, name uint64) {
	if k.isClosed {
		socket.Close()
		return
	}
	k.socket, k.window = socket, mux.WindowFor(socket.RoundTrip())
	socket.LimitUnsent(mux.UnsentMax)
	k.pool.shell.Count(Links, 1)
	k.level = level
	if level >= keep.Migration {
		k.outbox.AllowMigration()
	}
	if level >= keep.Challenges {
		k.outbox.AllowChallenges()
	}
	// A busy or distant server makes a dial slow too, but that is no outage.
	wasDelayed := k.pool.Now-k.watch.heardAt >= giveUpMin && socket.HasRepeated()
	for _, t := range k.streams {
		if q := t.session.search; q != nil && wasDelayed {
			q.wasDelayed = true
		}
	}
	k.watch.connected(name)
	k.dropPredecessor()
	k.openWithShardPorts()
	k.watch.ping()
	k.pool.links.queue(k)
}

// dropPredecessor tells the server to end the failed link whose place k takes. The frame goes ahead of the outbox, so
// that the server is rid of that link's sessions before they arrive again.
func (k *Link) dropPredecessor() {
	failed := k.pool.links.failed
	if name := failed[k.key]; name != 0 && k.watch.name != 0 && !k.isClosed {
		k.socket.Write(mux.AppendDrop(nil, name))
		k.pool.links.queue(k)
		delete(failed, k.key)
	}
}

func (k *Link) openStream(s *Session) *stream {
	t := &stream{session: s}
	t.account = mux.NewStream(k.attach(t), t)
	k.outbox.Open(&t.account, s.address)
	return t
}

func (k *Link) attach(t *stream) (id uint32) {
	k.lastID++
	k.streams[k.lastID], t.link = t, k
	k.pool.links.queue(k)
	return k.lastID
}

// isOutOfIDs leaves room for the streams of another link.
func (k *Link) isOutOfIDs() bool { return k.lastID >= math.MaxInt32 }

// isApart reports whether the link exists only for the sessions that it has.
func (k *Link) isApart() bool {
	return k.isRetired || !k.watch.isSpare && k.pool.links.open[k.key] != k
}

// orderedStreams has a fixed order, so that a simulation repeats.
func (k *Link) orderedStreams() []*stream {
	byID := func(a, b *stream) int { return cmp.Compare(a.account.ID(), b.account.ID()) }
	return slices.SortedFunc(maps.Values(k.streams), byID)
}

// loseStreams tells the sessions of some streams that the server is lost.
func (k *Link) loseStreams(why error, isLost func(*stream) bool) {
	for _, t := range k.orderedStreams() {
		if isLost(t) {
			t.leave()
			t.session.serverLost(why)
		}
	}
}

// Serve implements Owner. The link is always read, because each stream's window bounds what the server can send.
func (k *Link) Serve(readable bool) {
	k.pool.links.queue(k)
	if !readable {
		return
	}
	piece, err := k.socket.Read(LinkReadMax)
	if err == nil {
		k.watch.hear() // Part of a TLS record counts too, though it yields no bytes yet.
	}
	k.meter.count(len(piece), k.pool.Now)
	for len(piece) > 0 && err == nil && k.migrating == 0 {
		var frame *mux.Frame
		if frame, piece, err = k.frames.Next(piece); frame != nil {
			err = k.take(frame)
		}
	}
	if err != nil {
		k.Fail(err)
	}
}

func (k *Link) take(f *mux.Frame) error {
	k.outbox.Track(f)
	t := k.streams[f.Stream]
	switch {
	case f.Stream > k.lastID, f.Kind == mux.KindOpen, f.Kind == mux.KindEnd, f.Kind == mux.KindConfirm,
		f.Kind == mux.KindNote, f.Kind == mux.KindPing, f.Kind == mux.KindDrop, f.Kind == mux.KindMigrate,
		f.Kind == mux.KindShardPort:
		return mux.ErrFrame
	case f.Kind == mux.KindPong:
		k.watch.takePong(f)
	case f.Kind == mux.KindChallenge:
		k.answerChallenge(f)
	case t == nil:
	case f.Kind == mux.KindData:
		if err := t.account.Receive(len(f.Bytes)); err != nil {
			return err
		}
		k.usedAt = k.pool.Now
		t.session.receive(f.Bytes)
	case f.Kind == mux.KindResume:
		t.resume(f)
	case f.Kind == mux.KindCredit:
		return k.outbox.Credit(&t.account, f.Value)
	case f.Kind == mux.KindClose, f.Kind == mux.KindAbort:
		t.forget()
		if f.Kind == mux.KindAbort && t.session.phase == live {
			t.session.exit.closeWithin(LingerMax) // A client that does not read would otherwise stay connected for ever.
		}
		t.session.serverClosed()
	case f.Kind == mux.KindRefuse:
		t.forget()
		if t.session.phase == greeting {
			k.retire()
			k.pool.links.pause()
		}
		t.session.serverLost(errRetired)
	}
	return nil
}

// answerChallenge lets the server run what has arrived after a silence, except for clients that have given up. If
// this front port has only stalled, the path was healthy, and it cannot tell how long a client has waited.
func (k *Link) answerChallenge(f *mux.Frame) {
	if k.pool.watcher.stall < outageMin/2 {
		for _, t := range k.orderedStreams() {
			t.session.dropIfAbandoned()
		}
	}
	k.outbox.Challenge(f.Value)
}

// flush writes batches for as long as the socket takes them.
func (k *Link) flush() {
	w := k.socket
	for w != nil && w.Unsent() == 0 && !k.isClosed && k.migrating == 0 {
		batch := k.outbox.Next(math.MaxInt32)
		if len(batch) == 0 {
			break
		}
		w.Write(batch)
		k.outbox.Sent(len(batch))
		if w.Unsent() > 0 {
			w.LimitUnsent(k.outbox.Congested(w.SendRate()))
		}
	}
	switch {
	case len(k.streams) == 0 && k.migrating == 0 && k.isApart():
		k.close()
	case w != nil && !k.isClosed:
		w.Watch(true)
	}
}

func (k *Link) retire() {
	k.isRetired = true
	k.pool.links.setApart(k)
}

// Fail closes the link, and tells each of its sessions that the server is lost. A failed dial costs no migrating
// stream, which waits for a spare instead.
func (k *Link) Fail(why error) {
	if k.isClosed {
		return
	}
	isMigrating := func(t *stream) bool { return t.account.IsRecalled() }
	if k.socket == nil && !k.isRetired && slices.ContainsFunc(k.orderedStreams(), isMigrating) {
		return
	}
	if k.socket == nil && !k.watch.isSpare && !k.watch.isFormer {
		k.pool.links.pause()
	}
	k.abort()
	k.retire()
	k.close()
	k.loseStreams(why, func(*stream) bool { return true })
}

// abort makes sure that the link's undelivered requests never arrive after it is closed, and that the server is told.
func (k *Link) abort() {
	if k.socket != nil {
		k.socket.DiscardOnClose()
	}
	if k.watch.name != 0 && !k.watch.isSpare && !k.watch.isFormer {
		k.pool.links.failed[k.key] = k.watch.name
	}
}

func (k *Link) close() {
	if k.isClosed {
		return
	}
	if k.watch.silence() >= k.pool.Timeouts.Link {
		k.abort()
	}
	k.isClosed = true
	k.cancelDial()
	if k.socket != nil {
		k.socket.Close()
		k.pool.shell.Count(Links, -1)
	}
}
