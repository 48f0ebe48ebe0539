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
	conn    net.Conn
	socket  *socket // conn, or what is below its TLS; nil if that is not TCP
	in      input
	heardMs *atomic.Int64 // Link.heardMs
	waitsMs atomic.Int64  // since when somebody waits for the primary, a clock.Instant; 0 when nobody does
	forget  func() bool   // ends the watch over the end of a context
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

// Read reads from the connection, with a note of when it was last heard of.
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

// gather reads the further TLS records that have come. TLS gives one at a time, and a batch can cost an fsync, so a
// replica with a slower disk than its primary's would otherwise never catch up. TLS repeats a lasting error.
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

// isSilent reports whether somebody has waited for longer than that.
func (w *wire) isSilent(now clock.Instant, than time.Duration) bool {
	waits := clock.Instant(w.waitsMs.Load())
	return waits > 0 && now > waits.Add(than)
}

// HungUp reports whether the primary has closed the connection and all that it sent has been executed: the goroutine
// that follows the stream is about to find that out. Any goroutine may ask.
func (l *Link) HungUp() bool { return l.main.socket != nil && l.main.socket.hungUp() }

// Progress returns how many bytes have come from the primary, and how many of them are executed. Any goroutine may ask.
func (l *Link) Progress() (executed, came int64) {
	if s := l.main.socket; s != nil {
		return s.progress()
	}
	return 0, 0
}

// close ends every read and write. It may be called from any goroutine, and again.
func (w *wire) close() {
	w.forget()
	_ = w.conn.Close() // what it had to say is lost in any case
}
