package core

import (
	"errors"
	"maps"
	"math"
	"slices"

	"valkey/frontend/mux"
)

// Link is a connection to a server that carries many sessions, each as a stream (package mux). Streams may be
// opened while it is still being dialed: their frames wait in the outbox.
type Link struct {
	pool *Pool
	key  linkKey
	// socket is nil until the server has accepted the link.
	socket     LinkSocket
	frames     mux.Decoder
	outbox     mux.Outbox
	streams    map[uint32]*stream
	lastID     uint32
	window     int
	meter      progressMeter
	watch      watch
	cancelDial func()

	// isDue is set while the link is in links.due.
	isDue bool
	// isRetired means that the link takes no new sessions, and closes when its last stream ends.
	isRetired bool
	isClosed  bool
	// isRefused means that the server has answered the greeting with an error.
	isRefused bool
}

// Connected gives the link its socket, once the server has accepted it. name is a new mux.Ping.Name, or 0 if the
// server knows no pings.
func (k *Link) Connected(socket LinkSocket, name uint64) {
	if k.isClosed {
		socket.Close()
		return
	}
	k.socket, k.window = socket, mux.WindowFor(socket.RoundTrip())
	socket.LimitUnsent(mux.UnsentMax)
	k.pool.shell.Count(Links, 1)
	k.watch.name, k.watch.heardAt = name, k.pool.Now
	k.dropPredecessor()
	k.watch.ping()
	k.pool.links.queue(k)
}

// dropPredecessor tells the server to end the failed link whose place k takes. The frame goes ahead of the outbox, so
// that the server is rid of that link's sessions before they arrive again.
func (k *Link) dropPredecessor() {
	failed := k.pool.links.failed
	if name := failed[k.key]; name != 0 && k.watch.name != 0 {
		k.socket.Write(mux.AppendDrop(nil, name))
		k.pool.links.queue(k)
		delete(failed, k.key)
	}
}

// hasUnrecoverable reports whether the link carries a session that would end with it.
func (k *Link) hasUnrecoverable() bool {
	for _, t := range k.streams {
		if t.session.phase == live && !t.session.isRecoverable() {
			return true
		}
	}
	return false
}

func (k *Link) openStream(s *Session) *stream {
	k.lastID++
	t := &stream{link: k, session: s}
	t.account = mux.NewStream(k.lastID, t)
	k.streams[k.lastID] = t
	k.outbox.Open(&t.account, s.address)
	k.pool.links.queue(k)
	return t
}

// Serve implements Owner. The link is always read, because each stream's window bounds what the server can send.
func (k *Link) Serve(readable bool) {
	k.pool.links.queue(k)
	if !readable {
		return
	}
	piece, err := k.socket.Read(ReadMax)
	if err == nil {
		k.watch.heardAt = k.pool.Now // Part of a TLS record counts too, though it yields no bytes yet.
	}
	k.meter.count(len(piece), k.pool.Now)
	for len(piece) > 0 && err == nil {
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
	t := k.streams[f.Stream]
	switch {
	case f.Stream > k.lastID, f.Kind == mux.KindOpen, f.Kind == mux.KindEnd, f.Kind == mux.KindConfirm,
		f.Kind == mux.KindNote, f.Kind == mux.KindPing, f.Kind == mux.KindDrop:
		return mux.ErrFrame
	case f.Kind == mux.KindPong:
		k.watch.takePong(f)
	case t == nil:
	case f.Kind == mux.KindData:
		if err := t.account.Receive(len(f.Bytes)); err != nil {
			return err
		}
		t.session.receive(f.Bytes)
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
		k.retire()
		t.session.serverLost(errRetired)
	}
	return nil
}

// flush writes batches for as long as the socket takes them.
func (k *Link) flush() {
	w := k.socket
	for w != nil && w.Unsent() == 0 && !k.isClosed {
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
	case k.isRetired && len(k.streams) == 0:
		k.close()
	case w != nil && !k.isClosed:
		w.Watch(true)
	}
}

// retire stops assigning new sessions to the link. It closes once its last stream has ended.
func (k *Link) retire() {
	k.isRetired = true
	if k.pool.links.open[k.key] == k {
		delete(k.pool.links.open, k.key)
	}
	k.pool.links.queue(k)
}

// Fail closes the link, and tells each of its sessions that the server is lost.
func (k *Link) Fail(why error) {
	if k.isClosed {
		return
	}
	k.isRefused = IsFinal(why) || errors.Is(why, ErrNoLinks)
	if k.socket != nil {
		k.socket.DiscardOnClose()
	}
	if k.watch.name != 0 && !k.watch.isSpare && !k.watch.isFormer {
		k.pool.links.failed[k.key] = k.watch.name
	}
	k.retire()
	k.close()
	for _, id := range slices.Sorted(maps.Keys(k.streams)) { // The order is fixed, so that a simulation repeats.
		t := k.streams[id]
		t.forget()
		t.session.serverLost(why)
	}
}

func (k *Link) close() {
	if k.isClosed {
		return
	}
	k.isClosed = true
	k.cancelDial()
	k.watch.linkHasEnded()
	if k.socket != nil {
		k.socket.Close()
		k.pool.shell.Count(Links, -1)
	}
}
