package quorum

import (
	"net"
	"time"
)

// guarded is a connection that fails when it makes no progress for a while. The limit is on silence and not on a
// frame, so a large one may take its time on a slow network. One goroutine may read while another one writes.
type guarded struct {
	net.Conn
	silence time.Duration // that a read may wait; 0 is for ever
}

// guard puts the limits on a connection whose greetings are done.
func guard(conn net.Conn, silence time.Duration) net.Conn {
	_ = conn.SetDeadline(time.Time{}) // a broken connection says so at the next call, here and below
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

// about is the whole second that is nearest to d from now. The runtime wakes up for a timer at its first deadline even
// if that was put off since, so the timers of all streams are made to fall together.
func about(d time.Duration) time.Time {
	t := time.Now().Add(d)
	return t.Add(t.Round(time.Second).Sub(t.Round(0))) // which keeps the monotonic reading
}
