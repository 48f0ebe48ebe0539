package netloop

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"valkey/frontend/netloop/flow"
	"valkey/internal/sockets"
)

// TLS on an event loop. A handshaker runs the handshake, which computes for milliseconds and waits for the peer.
// Afterwards the connection belongs to its loop like any other. tls.Conn then reads records from what the loop has
// received, and gets a temporary error when that is used up. It writes records to a buffer that the loop sends.

// secure is the TLS layer of a connection. It is also the net.Conn underneath its tls.Conn. It belongs to a handshaker
// during the handshake, and to the connection's loop afterwards.
type secure struct {
	conn *tls.Conn
	// config is the configuration that the handshake used.
	config *tls.Config
	// fd is the socket, used directly only during the handshake.
	fd int32
	// await suspends the handshake until the socket is ready, and returns false if it is aborted. It is nil after the
	// handshake.
	await func(events uint32) bool
	// in holds the ciphertext that was received and that conn has not yet read.
	in []byte
	// ended says that the peer has closed its side.
	ended bool
	// heir is the socket to use directly after Conn.Detach, and nil before.
	heir *os.File
	// out[sent:] holds the records that have yet to be written to the socket.
	out  []byte
	sent int

	// divert receives the TLS records in place of out while another event loop writes to this connection (see [tap]).
	divert *[]byte

	records records
	// counted is this connection's contribution to Server.secureBytes.
	counted int
}

// errNoMore tells tls.Conn that no input is available yet.
var errNoMore net.Error = wouldBlock{}

type wouldBlock struct{}

func (wouldBlock) Error() string   { return "no more for now" }
func (wouldBlock) Timeout() bool   { return true }
func (wouldBlock) Temporary() bool { return true }

// Read gives tls.Conn what has been received.
func (s *secure) Read(p []byte) (int, error) {
	if s.heir != nil {
		return s.heir.Read(p)
	}
	if s.await != nil {
		n, err := s.readSocket(p)
		s.records.passAll(p[:n])
		return n, err
	}
	switch {
	case len(s.in) > 0:
		n := s.records.pass(s.in[:min(len(p), len(s.in))])
		copy(p, s.in[:n])
		s.in = s.in[n:]
		return n, nil
	case s.ended:
		return 0, io.EOF
	}
	return 0, errNoMore
}

// Write receives the encrypted TLS records that tls.Conn wants to send.
func (s *secure) Write(p []byte) (int, error) {
	if s.heir != nil {
		return s.heir.Write(p)
	}
	if s.await != nil {
		return s.writeSocket(p)
	}
	out := cmp.Or(s.divert, &s.out)
	*out = append(*out, p...)
	return len(p), nil
}

// Close closes the socket of a detached connection. Otherwise it does nothing, since the loop owns the socket.
func (s *secure) Close() error {
	if s.heir != nil {
		return s.heir.Close()
	}
	return nil
}

// SetDeadline sets the deadline of a connection that has been detached from its event loop. On a loop no call blocks,
// so it does nothing there.
func (s *secure) SetDeadline(t time.Time) error { return s.deadline(t, (*os.File).SetDeadline) }

// SetReadDeadline is SetDeadline for reads.
func (s *secure) SetReadDeadline(t time.Time) error { return s.deadline(t, (*os.File).SetReadDeadline) }

// SetWriteDeadline is SetDeadline for writes.
func (s *secure) SetWriteDeadline(t time.Time) error {
	return s.deadline(t, (*os.File).SetWriteDeadline)
}

func (s *secure) deadline(t time.Time, set func(*os.File, time.Time) error) error {
	if s.heir != nil {
		return set(s.heir, t)
	}
	return nil
}

// LocalAddr and RemoteAddr only complete net.Conn, and are never called.
func (s *secure) LocalAddr() net.Addr  { return nil }
func (s *secure) RemoteAddr() net.Addr { return nil }

func (s *secure) unsent() []byte { return s.out[s.sent:] }

// SetTLS sets the configuration of handshakes that begin from now on. Any goroutine may call it; cfg must not be
// changed afterwards.
func (s *Server) SetTLS(cfg *tls.Config) { s.tls.Store(cfg) }

// ListenTLS is Listen for a port where every connection begins with a TLS handshake, under the configuration of SetTLS.
func (s *Server) ListenTLS(binds []string, port int) error { return s.listen(binds, port, true) }

// RebindTLS is Rebind for the TLS listeners.
func (s *Server) RebindTLS(binds []string, port int) error { return s.rebind(binds, port, true) }

// shake hands a connection that has just been accepted to a handshaker.
func (s *Server) shake(c *Conn) {
	running, most := s.handshakes.Add(1), s.connsMax.Load()
	var reserved int64
	if reserve := s.reserve.Load(); reserve != nil {
		reserved = (*reserve)(c.remote)
	}
	switch {
	case running > handshakesMax:
		s.refuse(c, errShakeMany)
		return
	case most > 0 && s.open.Load()-s.cutOffLinks.Load()+running+reserved > most+int64(c.SpareLinks()):
		s.refuse(c, ErrFull)
		return
	}
	s.handshakers[int(c.fd)%len(s.handshakers)].inbox.adopt(c)
}

// refuse closes a TLS connection whose handshake has failed or was not allowed, and calls Config.Refused.
func (s *Server) refuse(c *Conn, err error) {
	s.handshakes.Add(-1)
	_ = unix.Close(int(c.fd))
	if s.refused != nil {
		s.refused(c.remote, err)
	}
}

// Secure reports whether the connection, or the link that carries it, speaks TLS. Any goroutine may call it.
func (c *Conn) Secure() bool {
	return c.tls != nil || c.stream != nil && c.stream.link.Load().conn.tls != nil
}

// PeerCertificate returns the peer's verified certificate, or nil. A stream of a multiplexed link does not inherit the
// link's certificate. Any goroutine may call it.
func (c *Conn) PeerCertificate() *x509.Certificate {
	if c.tls == nil {
		return nil
	}
	if state := c.tls.conn.ConnectionState(); len(state.VerifiedChains) > 0 {
		return state.PeerCertificates[0]
	}
	return nil
}

// readSecure decrypts c's input into room, and returns the number of plaintext bytes. It reads the socket once, unless
// ciphertext is left over from before.
func (l *Loop) readSecure(c *Conn, room []byte) int {
	if tap := c.hold(); tap != nil { // A TLS read may also write, so keep other loops from writing.
		defer tap.letGo()
	}
	t := c.tls
	if len(t.in) == 0 && !t.ended {
		if l.sealed == nil {
			l.sealed = make([]byte, sealedMax)
		}
		n, errno := sockets.Read(c.fd, l.sealed)
		switch {
		case errno == unix.EAGAIN || errno == unix.EINTR: // Records received earlier may still hold data.
		case errno != 0: // The TLS records received before the error are still decrypted.
			t.ended = true
			l.losePeer(c)
			if c.flow.Closed() {
				return 0
			}
		default:
			t.in, t.ended = l.sealed[:n], n == 0
			l.tally.reads++
		}
	}
	total := 0
	for total < len(room) {
		n, err := t.conn.Read(room[total:])
		total += n
		if err == nil {
			continue
		}
		if !errors.Is(err, errNoMore) {
			if total == 0 {
				if !errors.Is(err, io.EOF) {
					l.losePeer(c)
				}
				t.in = nil
				l.endInput(c)
				return 0
			}
			l.queueReread(c) // The next read reports the error again.
		}
		break
	}
	if total == len(room) {
		l.queueReread(c) // epoll does not report data that is already buffered.
	}
	t.in = append([]byte(nil), t.in...) // Copy the rest, since all connections share l.sealed.
	l.countSecure(t, t.footprint())
	if len(t.unsent()) > 0 {
		l.queueFlush(c) // TLS itself has produced output, such as an alert.
	}
	if total > 0 {
		l.countReceived(c, total)
	}
	return total
}

// queueReread schedules a read of c for the next turn, without waiting for an event.
func (l *Loop) queueReread(c *Conn) {
	if c.lists.add(inReread) {
		l.rereads = append(l.rereads, c)
	}
}

// reread reads again from the connections that may have buffered input, in their TLS layer or their stream of a
// multiplexed link.
func (l *Loop) reread() {
	l.rereads, l.rereading = l.rereading[:0], l.rereads
	for i, c := range l.rereading {
		l.rereading[i] = nil
		c.lists.remove(inReread)
		if c.plan().Intake == flow.Defer {
			l.queueReread(c)
		} else {
			l.readable(c)
		}
	}
}

// flushSecure is flush for a TLS connection. It encrypts and writes the output one portion at a time.
func (l *Loop) flushSecure(c *Conn) {
	t := c.tls
	if t.out == nil {
		t.out, l.sealing = l.sealing, nil
	}
	budget := flushMax
	if c.source.Load() != nil {
		budget = l.sourceShare()
	}
	for budget > 0 {
		sealed, ok := l.seal(c)
		if !ok {
			l.losePeer(c)
			return
		}
		budget -= sealed
		if len(t.unsent()) == 0 {
			break
		}
		n, errno := sockets.Write(c.fd, t.unsent())
		if errno == unix.EINTR {
			continue
		}
		if errno == unix.EAGAIN {
			c.noteFullSocket()
			break
		}
		if errno != 0 {
			l.losePeer(c)
			return
		}
		l.tally.writes++
		t.sent += n
		if t.sent == len(t.out) {
			t.out, t.sent = t.out[:0], 0
		}
	}
	if len(t.out) == 0 { // Only a connection whose socket is full keeps a buffer.
		if cap(t.out) > cap(l.sealing) && cap(t.out) <= recycledMax {
			l.sealing = t.out
		}
		t.out = nil
	}
	l.countSecure(t, t.footprint())
	c.publishUnsent()
	l.follow(c)
}

// seal encrypts the next portion of c's output, unless earlier records are still unsent. It returns the number of
// plaintext bytes consumed; ok is false after a TLS error.
func (l *Loop) seal(c *Conn) (n int, ok bool) {
	t := c.tls
	c.sourceFull = false
	if len(t.unsent()) > 0 {
		return 0, true
	}
	for c.out.bytes > 0 && len(t.out) < sealMax {
		c.out.offer(1)
		chunk := c.out.first.bytes[c.out.sent:]
		chunk = chunk[:min(len(chunk), sealMax)]
		if _, err := t.conn.Write(chunk); err != nil {
			return n, false
		}
		n += len(chunk)
		c.out.advance(len(chunk), l.recycle)
	}
	c.bytesOut.Add(uint64(n))
	l.tally.written += uint64(n)
	box := c.source.Load()
	if box == nil || n > 0 || !c.flow.Streams() {
		return n, true
	}
	b := box.Next(sealMax)
	if len(b) == 0 {
		return 0, true
	}
	if _, err := t.conn.Write(b); err != nil {
		return 0, false
	}
	box.Sent(len(b))
	c.sourceFull = true // The Source may have more; watching for EPOLLOUT resumes it at once.
	return len(b), true
}

// bye sends TLS's close_notify alert, if the socket accepts it without waiting.
func (s *secure) bye(fd int32) {
	if s.conn.CloseWrite() == nil && len(s.unsent()) > 0 {
		_, _ = sockets.Write(fd, s.unsent())
	}
}
