package quorum

import (
	"net"
	"time"
)

// guarded is a connection that fails when it makes no progress for a while. The timeout applies to silence, not to a
// whole frame, so a large frame may take its time on a slow network. One goroutine may read while another writes.
type guarded struct {
	net.Conn
	// silence is how long a read may wait; 0 means for ever.
	silence time.Duration
}

// guard applies the read and write timeouts to a connection whose greetings are done.
func guard(conn net.Conn, silence time.Duration) net.Conn {
	_ = conn.SetDeadline(time.Time{}) // Here and below, a broken connection fails at the next call.
	return guarded{conn, silence}
}

func (c guarded) Read(b []byte) (int, error) {
	if c.silence > 0 {
		_ = c.SetReadDeadline(about(c.silence))
	}
	return c.Conn.Read(b)
}

func (c guarded) Write(b []byte) (n int, err error) {
	for n < len(b) && err == nil {
		_ = c.SetWriteDeadline(about(writeTimeout))
		var written int
		written, err = c.Conn.Write(b[n:min(len(b), n+writeStep)])
		n += written
	}
	return n, err
}

// about returns the whole second nearest to d from now. The Go runtime wakes up at a timer's original deadline even if
// the timer was postponed since, so aligning the timers of all streams saves wake-ups.
func about(d time.Duration) time.Time {
	t := time.Now().Add(d)
	return t.Add(t.Round(time.Second).Sub(t.Round(0))) // Unlike Round, Add keeps the monotonic clock reading.
}
