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

// accepted is one that is served.
type accepted struct {
	conn  net.Conn
	id    string        // the peer's myid; empty until it has greeted
	back  *outbox       // what is sent to the peer here, while it cannot be dialled
	ended chan struct{} // closed when nothing more is read
	hung  bool          // the peer closed it, or its machine did
}

// serve starts reading a connection.
func (l *loop) serve(in incoming) {
	if l.accepted >= linksMax {
		in.conn.Close()
		return
	}
	l.accepted++
	a := &accepted{conn: in.conn, back: newOutbox(), ended: make(chan struct{})}
	l.spawn(func() { // it ends with its connection, which ended, a newer one, a timeout or the end of Run closes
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

// greeted makes a stream the one of its peer; an older one is closed.
func (l *loop) greeted(a *accepted) {
	if old := l.incoming[a.id]; old != nil {
		old.conn.Close()
	}
	l.incoming[a.id] = a
	if k := l.links[a.id]; k != nil && !k.up.Load() {
		wake.Up(k.wake)
	}
}

// ended notes that a connection is no more. Where a peer closed the one it had, it may have ended itself.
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

// read takes a peer's messages, one by one; while the loop is busy the peer's socket fills, and it has to wait.
func (l *loop) read(a *accepted) error {
	_ = a.conn.SetDeadline(time.Now().Add(dialTimeout)) // a broken connection says so at the next call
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
		return nil // it wants another member or another version; the greeting has told it who is here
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
	l.spawn(func() { // it ends with the connection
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
		if taken && !noted && m.Announcement != nil { // only its announcement tells version 2 from version 1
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

// readSnapshot takes a snapshot, one at a time: a newer one ends an older one, whose sender may have died.
func (l *loop) readSnapshot(a *accepted, from string, conn net.Conn) error {
	wanted := make(chan bool, 1)
	if !l.call(func() { wanted <- l.receives(a, from) }) || !<-wanted {
		return nil // nothing of it has been read: it is large, and may be anybody's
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

// receives makes a connection the one that a snapshot comes on, if its sender may have one for this member.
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

// call runs f in the loop.
func (l *loop) call(f func()) bool {
	select {
	case l.g.calls <- f:
		return true
	case <-l.g.done:
		return false
	}
}

// refused tells of bytes that are not what members send.
func (l *loop) refused(from string, err error) {
	text := "not a message"
	if err != nil {
		text = err.Error()
	}
	l.call(func() { l.tell(core.Event{Kind: core.EventRefused, Peer: from, Text: text}) })
}
