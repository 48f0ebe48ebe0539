package cluster

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"slices"
	"strconv"
	"sync/atomic"
	"syscall"
	"time"

	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/internal/sockets"
	"valkey/server/cluster/core"
)

// link is one connection of the bus: a goroutine reads it, and another one writes it.
type link struct {
	id core.LinkID
	// ctx ends when the link is closed.
	ctx    context.Context
	cancel context.CancelFunc

	// tls is nil for a link without TLS.
	tls *tls.Config
	// timeout limits the dial and, separately, the TLS handshake.
	timeout time.Duration

	// plain is the connection, for writeAtOnce. It is nil until the link is connected, and always nil with TLS.
	plain atomic.Pointer[sockets.QuietConn]

	// unsent holds the packets that have not been handed to the writer yet. It is guarded by the engine lock.
	unsent net.Buffers
	// queue holds all packets that wait for the writer, as a single element. It is filled under the engine lock.
	queue chan net.Buffers
	// queuedBytes is the total size of the packets in unsent, in queue, and being written.
	queuedBytes atomic.Int64
}

func (n *Node) newLink(id core.LinkID) *link {
	l := &link{id: id, queue: make(chan net.Buffers, 1)}
	l.ctx, l.cancel = context.WithCancel(n.linked)
	l.timeout = max(time.Duration(n.settings.NodeTimeoutMs)*time.Millisecond, time.Second)
	if n.Config.TlsCluster {
		l.tls = n.TLS.Loaded().Client
		// Inbound links need a client certificate whatever tls-auth-clients says: the bus has no other authentication.
		if id < 0 {
			l.tls = n.TLS.Loaded().Server.Clone()
			l.tls.ClientAuth, l.tls.SessionTicketsDisabled = tls.RequireAndVerifyClientCert, true
		}
	}
	n.links[id] = l
	return l
}

func (n *Node) hangUp(id core.LinkID) {
	if l := n.links[id]; l != nil {
		delete(n.links, id)
		l.cancel()
	}
}

func (n *Node) dial(d core.Dial) {
	l := n.newLink(d.Link)
	dialer := net.Dialer{Timeout: l.timeout}
	if source := net.ParseIP(n.Config.BindSourceAddr); source != nil {
		dialer.LocalAddr = &net.TCPAddr{IP: source}
	}
	n.running.Go(func() { // Close waits for this goroutine, which ends with the link.
		conn, err := dialer.DialContext(l.ctx, "tcp", net.JoinHostPort(d.Host, strconv.Itoa(d.Port)))
		if err != nil {
			n.post(core.Closed{Link: l.id, Refused: errors.Is(err, syscall.ECONNREFUSED)})
			return
		}
		n.serve(l, conn)
	})
}

func (n *Node) send(s core.Send) {
	l := n.links[s.Link]
	if l == nil {
		return
	}
	if len(l.unsent) == 0 {
		n.unsent = append(n.unsent, l)
	}
	l.unsent = append(l.unsent, s.Packet)
	l.queuedBytes.Add(int64(len(s.Packet)))
}

// writeAtOnce writes a single short packet directly, as far as the socket accepts it without blocking. Waking the
// writer goroutine would cost more than the write. It does nothing if other packets are queued on the link.
func (l *link) writeAtOnce() {
	conn, packet := l.plain.Load(), l.unsent[0]
	if conn == nil || l.queuedBytes.Load() != int64(len(packet)) || len(packet) > linkBufferBytes {
		return
	}
	written := conn.Offer(packet)
	l.unsent[0] = packet[written:]
	l.queuedBytes.Add(-int64(written))
}

// transmit hands the unsent packets to their writers.
func (n *Node) transmit() {
	for _, l := range n.unsent {
		if l.queuedBytes.Load() == 0 {
			l.unsent = slices.Delete(l.unsent, 0, len(l.unsent))
			continue
		}
		select {
		case waiting := <-l.queue:
			l.unsent = append(waiting, l.unsent...)
		default:
		}
		l.queue <- l.unsent
		l.unsent = nil
	}
	n.unsent = slices.Delete(n.unsent, 0, len(n.unsent))
}

// emptyQueueBytes is the size that Valkey reports for an empty send buffer.
const emptyQueueBytes = 48

// closeOverflowing enforces cluster-link-sendbuf-limit. It runs at ticks, so that a burst which the socket takes at
// once does not count.
func (n *Node) closeOverflowing() {
	limit := n.Config.ClusterLinkSendbufLimit
	if limit == 0 {
		return
	}
	for id, l := range n.links {
		if used := l.queuedBytes.Load() + emptyQueueBytes; uint64(used) > limit {
			n.Log.Warn().Int64("unsent_bytes", used).
				Msg("A link of the cluster bus is closed: its unsent bytes exceed cluster-link-sendbuf-limit")
			n.overflows++
			n.step(core.Closed{Link: id})
		}
	}
}

// complainOf logs an error on conn. The other end keeps retrying, so only one line per complaintMs is a warning, and
// the others are verbose.
func (n *Node) complainOf(conn net.Conn, what string, err error) {
	level := session.LogVerbose
	now := clock.Now()
	last := n.warnedMs.Load()
	if now-clock.Instant(last) > complaintMs && n.warnedMs.CompareAndSwap(last, int64(now)) {
		level = session.LogWarning
	}
	n.Log.Line(level, what+" on the cluster bus", session.LogText("addr", conn.RemoteAddr().String()), session.LogErr(err))
}

// secure performs the TLS handshake, if the link uses TLS.
func (l *link) secure(conn net.Conn) (net.Conn, error) {
	if l.tls == nil {
		return conn, nil
	}
	wrap := tls.Client
	if l.id < 0 {
		wrap = tls.Server
	}
	ctx, cancel := context.WithTimeout(l.ctx, l.timeout)
	defer cancel()
	secured := wrap(conn, l.tls)
	return secured, secured.HandshakeContext(ctx)
}

// serve runs a connection until either side ends it.
func (n *Node) serve(l *link, raw net.Conn) {
	context.AfterFunc(l.ctx, func() { raw.Close() })
	defer n.post(core.Closed{Link: l.id})
	conn, err := l.secure(sockets.Quiet(raw))
	if err != nil {
		if l.ctx.Err() == nil && !errors.Is(err, io.EOF) { // A port probe just closes the connection, and is not logged.
			n.complainOf(raw, "TLS has failed", err)
		}
		l.cancel()
		return
	}
	if plain, ok := conn.(*sockets.QuietConn); ok {
		l.plain.Store(plain)
	}
	if l.id > 0 {
		n.linksOut.Add(1)
		n.post(core.Connected{Link: l.id, RemoteIP: ipOf(conn.RemoteAddr())})
	} else {
		n.linksIn.Add(1)
	}
	n.running.Go(func() { l.write(conn) }) // Close waits for this goroutine, which ends with the link.
	r := bufio.NewReaderSize(conn, linkBufferBytes)
	for l.ctx.Err() == nil {
		if err := n.receiveBatch(l, conn, r); err != nil {
			if errors.Is(err, errFraming) {
				n.complainOf(conn, "Closing the connection", err)
			}
			l.cancel()
		}
	}
}

func (l *link) write(conn net.Conn) {
	defer l.cancel()
	w := bufio.NewWriterSize(conn, linkBufferBytes)
	for {
		select {
		case <-l.ctx.Done():
			return
		case packets := <-l.queue:
			written, err := packets.WriteTo(w)
			if err != nil || w.Flush() != nil {
				return
			}
			l.queuedBytes.Add(-written)
		}
	}
}
