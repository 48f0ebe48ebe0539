package server

import (
	"context"
	"net"
	"sync/atomic"
	"time"

	"valkey/frontend/netloop"
	"valkey/frontend/resp"
	"valkey/frontend/session"
)

const (
	// livenessMax is how many liveness connections a server keeps. They are no clients, so maxclients does not bound them.
	livenessMax = 256
	// livenessIdleMax is how long a liveness connection may be silent. Sentinels ask at least once a second.
	livenessIdleMax = 10 * time.Second
	// A question on a liveness connection has at most so many words and bytes.
	questionWordsMax, questionBytesMax = 8, 2 << 10
)

// liveness implements replication.Liveness: it answers the sentinels' liveness connections (package outlook), each on a
// goroutine that takes no lock. So a busy server can be told from one that is frozen or cut off.
type liveness struct {
	s    *Server
	open atomic.Int32
}

// Adopt takes over cl's connection once its reply is sent, and reports whether it can.
func (l *liveness) Adopt(cl *session.Client) bool {
	conn, ok := cl.Link.(*netloop.Conn)
	if !ok || l.open.Load() >= livenessMax {
		return false
	}
	conn.Detach(func(conn net.Conn) {
		l.open.Add(1)
		l.s.engine.Workers.Go(func(ctx context.Context) {
			defer l.open.Add(-1)
			ctx, hangUp := context.WithCancel(ctx)
			defer hangUp()
			context.AfterFunc(ctx, func() { _ = conn.Close() }) // An answer that is lost now would be untrue.
			l.answer(conn)
		})
	})
	return true
}

// answer answers every question on conn, until the connection fails.
func (l *liveness) answer(conn net.Conn) {
	in := resp.NewReaderSize(conn, questionBytesMax)
	in.Bound(questionWordsMax, questionBytesMax)
	for conn.SetDeadline(time.Now().Add(livenessIdleMax)) == nil {
		if _, err := in.Read(); err != nil {
			return
		}
		var w resp.Writer
		w.Simple(l.s.health.life().String())
		if _, err := conn.Write(w.Buf); err != nil {
			return
		}
	}
}
