package quorum

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"syscall"
	"time"

	"valkey/internal/wake"
	"valkey/quorum/core"
	"valkey/quorum/core/wire"
)

// incoming is a connection that a peer dialled.
type incoming struct{ conn net.Conn }

// accepted is an incoming connection that is being served.
type accepted struct {
	conn net.Conn
	// id is the peer's myid. It is empty until the peer has sent its greeting.
	id string
	// back queues messages for the peer on this connection. It is used while the peer cannot be dialled.
	back *outbox
	// ended is closed when reading has stopped.
	ended chan struct{}
	// hung is set if the peer hung up, by EOF or a reset.
	hung bool
}

// serve starts reading a connection.
func (l *loop) serve(in incoming) {
	if l.accepted >= linksMax {
		in.conn.Close()
		return
	}
	l.accepted++
	a := &accepted{conn: in.conn, back: newOutbox(), ended: make(chan struct{})}
	// The goroutine ends when its connection is closed: by the peer, a newer connection, a timeout or the end of Run.
	l.spawn(func() {
		stop := context.AfterFunc(l.ctx, func() { a.conn.Close() })
		err := l.read(a)
		stop()
		a.conn.Close()
		close(a.ended)
		a.hung = errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, syscall.ECONNRESET)
		if errors.Is(err, errFrame) {
			l.refused(a.id, err)
		}
		select {
		case l.gone <- a:
		case <-l.ctx.Done():
		}
	})
}

// greeted registers a as the incoming connection from its peer, and closes any older one.
func (l *loop) greeted(a *accepted) {
	if old := l.incoming[a.id]; old != nil {
		old.conn.Close()
	}
	l.incoming[a.id] = a
	if k := l.links[a.id]; k != nil && !k.up.Load() {
		wake.Up(k.wake)
	}
}

// ended unregisters a closed connection. If the peer hung up its current stream, the node is told, since the peer's
// process may have died.
func (l *loop) ended(a *accepted) {
	l.accepted--
	if l.incoming[a.id] != a {
		return
	}
	delete(l.incoming, a.id)
	if a.hung {
		l.take(core.LinkDown{ID: a.id})
	}
}

// read exchanges greetings on an incoming connection, and then passes the peer's messages to the loop. While the loop
// is busy the socket fills up, which makes the peer wait.
func (l *loop) read(a *accepted) error {
	_ = a.conn.SetDeadline(time.Now().Add(dialTimeout)) // If the connection is broken, the next call fails.
	g, err := readGreeting(a.conn)
	tooNew := errors.Is(err, errTooNew)
	if err != nil && !tooNew {
		return err
	}
	if tooNew {
		l.mismatch(g.from, errTooNew)
	}
	me := greeting{from: l.g.opts.ID, to: g.from, version: WireVersion}
	if _, err := a.conn.Write(appendFrame(nil, me.encode())); err != nil {
		return err
	}
	if tooNew || g.to != "" && g.to != l.g.opts.ID || g.from == l.g.opts.ID {
		// The peer wants another member or version, or has this member's myid. The greeting sent above tells it which.
		return nil
	}
	silence := idleTimeout
	if g.keepsAlive() {
		silence = SilenceMax
	}
	conn := guard(a.conn, silence)
	if g.snapshot {
		return l.readSnapshot(a, g.from, conn)
	}
	a.id = g.from
	if !l.call(func() { l.greeted(a) }) {
		return nil
	}
	l.spawn(func() { // The goroutine ends with the connection.
		a.back.pump(l.ctx, conn, a.ended, g.keepsAlive())
		conn.Close()
	})
	return l.receive(g, bufio.NewReaderSize(conn, 64<<10), func() bool { return true })
}

// receive hands a peer's messages to the node until its stream ends. It calls wanted for each, and drops the message
// if that returns false.
func (l *loop) receive(peer greeting, r io.Reader, wanted func() bool) (err error) {
	from, noted := peer.from, false
	var b []byte
	for {
		if b, err = readLinkFrame(r, b, wire.MessageMax); err != nil {
			return err
		}
		if len(b) == 0 && peer.keepsAlive() {
			continue
		}
		taken := wanted()
		m, err := wire.DecodeMessage(b)
		switch {
		case errors.Is(err, wire.ErrVersion1):
			l.mismatch(from, errTooOld)
			return err
		case errors.Is(err, wire.ErrUnknownKind):
			l.refused(from, err)
			continue
		case err != nil:
			l.refused(from, err)
			return err
		}
		// Only an announcement shows that the peer speaks protocol version 2 rather than 1.
		if taken && !noted && m.Announcement != nil {
			noted = true
			l.speaks(from, max(peer.version, WireLegacy))
		}
		if taken && !l.g.put(core.Received{From: from, Message: m}) {
			return nil
		}
		if cap(b) > 1<<20 {
			b = nil
		}
	}
}

// readSnapshot receives a snapshot. Only one is received at a time: a newer transfer aborts an older one, whose sender
// may have died.
func (l *loop) readSnapshot(a *accepted, from string, conn net.Conn) error {
	wanted := make(chan bool, 1)
	if !l.call(func() { wanted <- l.receives(a, from) }) || !<-wanted {
		return nil // Leave an unwanted snapshot unread: it is large, and could come from anyone.
	}
	defer l.call(func() {
		if l.receiving == a {
			l.receiving = nil
		}
	})
	limit := time.AfterFunc(snapshotTimeout, func() { conn.Close() })
	defer limit.Stop()
	b, err := readLinkFrame(conn, nil, core.SnapshotMax)
	if err != nil {
		return err
	}
	m, err := wire.DecodeMessage(b)
	if err != nil || !m.IsSnapshot() {
		l.refused(from, err)
		return nil
	}
	if l.g.put(core.Received{From: from, Message: m}) {
		_, err = conn.Write([]byte{1})
	}
	return err
}

// receives selects the connection a for receiving a snapshot, and closes any previous such connection. It returns false
// if this member expects no snapshot from the sender.
func (l *loop) receives(a *accepted, from string) bool {
	if !l.g.node.Awaits(from) {
		return false
	}
	if l.receiving != nil {
		l.receiving.conn.Close()
	}
	l.receiving = a
	return true
}

// call runs f on the loop's goroutine. It returns false if Run has ended.
func (l *loop) call(f func()) bool {
	select {
	case l.g.calls <- f:
		return true
	case <-l.g.done:
		return false
	}
}

// refused reports that a peer has sent invalid data.
func (l *loop) refused(from string, err error) {
	text := "not a message"
	if err != nil {
		text = err.Error()
	}
	l.call(func() { l.tell(core.Event{Kind: core.EventRefused, Peer: from, Text: text}) })
}
