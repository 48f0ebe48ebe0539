package link

import (
	"context"
	"net"
	"sync/atomic"
	"time"

	"valkey/internal/clock"
)

// wire is one connection to the primary. One goroutine at a time reads from it.
type wire struct {
	conn net.Conn
	// socket is conn, or the connection below its TLS. It is nil if that is not TCP.
	socket *socket
	in     input
	// heardMs points to Link.heardMs, the time at which bytes last arrived from the primary.
	heardMs *atomic.Int64
	// waitsMs is when the pending read began, as a clock.Instant, or 0 if no read is pending.
	waitsMs atomic.Int64
	// forget cancels the callback that closes conn when the link's context ends.
	forget func() bool
}

// dial makes the connection.
func (w *wire) dial(ctx context.Context, o *Options) (err error) {
	if w.conn, err = o.Dial(ctx); err != nil {
		return err
	}
	if tcp, ok := w.conn.(*net.TCPConn); ok {
		if w.socket, err = newSocket(tcp); err != nil {
			return err
		}
		w.conn = w.socket
	}
	if o.Secure != nil {
		w.conn, err = o.Secure(ctx, w.conn)
	}
	return err
}

// Read reads from the connection, and records when the wait began and when bytes arrived.
func (w *wire) Read(b []byte) (int, error) {
	w.waitsMs.Store(int64(clock.Now()))
	n, err := w.conn.Read(b)
	w.waitsMs.Store(0)
	usesTLS := w.socket != nil && w.conn != net.Conn(w.socket)
	if err == nil && usesTLS {
		n += w.gather(b[n:])
	}
	if n > 0 {
		w.heardMs.Store(int64(clock.Now()))
	}
	return n, err
}

// gather reads into b any further TLS records that have already arrived. TLS returns one record per read, and a batch
// can cost an fsync, so a replica with a slower disk than its primary's would otherwise never catch up. Errors are
// dropped, since TLS returns a permanent error again on the next read.
func (w *wire) gather(b []byte) (total int) {
	w.socket.gathering = true
	defer func() { w.socket.gathering = false }()
	for total < len(b) {
		n, err := w.conn.Read(b[total:])
		total += n
		if err != nil {
			break
		}
	}
	return total
}

// isSilent reports whether the pending read has been waiting for longer than the given duration.
func (w *wire) isSilent(now clock.Instant, than time.Duration) bool {
	waits := clock.Instant(w.waitsMs.Load())
	return waits > 0 && now > waits.Add(than)
}

// HungUp reports whether the primary has closed the connection and all that it sent has been executed: the goroutine
// that follows the stream is about to find that out. Any goroutine may ask.
func (l *Link) HungUp() bool { return l.main.socket != nil && l.main.socket.hungUp() }

// Progress returns how many bytes from the primary have been executed, and how many have arrived. Any goroutine may
// call it.
func (l *Link) Progress() (executed, came int64) {
	if s := l.main.socket; s != nil {
		return s.progress()
	}
	return 0, 0
}

// close interrupts every read and write. It may be called from any goroutine, and more than once.
func (w *wire) close() {
	w.forget()
	_ = w.conn.Close() // Unsent bytes are lost in any case.
}
