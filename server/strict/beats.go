package strict

import (
	"context"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"valkey/frontend/netloop"
	"valkey/frontend/session"
	"valkey/frontend/syncset"
	"valkey/server/repl/link"
	"valkey/server/strict/core"
)

// beats is a primary's side of the renewal of its lease beside the stream. A goroutine for each replica sends them, so
// they continue while the loops wait for the disk or run a long command.
type beats struct {
	// news is what a beat carries: the committed offset, or notLeading.
	news    atomic.Int64
	senders []*sender
}

// notLeading is the beat of a server without a set. It asks for no lease.
const notLeading = -1

// sendersMax is how many replicas get beats. Any others renew the lease through the stream alone.
const sendersMax = 128

// sender sends the beats to one replica.
type sender struct {
	run      string
	answered atomic.Int64 // The last beat that the replica has answered was sent at this time of sinceBoot, or never if 0.
	ended    atomic.Bool
}

// SendBeats implements replication.Beats.
func (m *Mode) SendBeats(cl *session.Client, run string) bool {
	conn, ok := cl.Link.(*netloop.Conn)
	if !ok {
		return false
	}
	conn.Detach(func(conn net.Conn) {
		m.Engine.Workers.Go(func(ctx context.Context) {
			ctx, hangUp := context.WithCancel(ctx)
			defer hangUp()
			context.AfterFunc(ctx, func() { _ = conn.Close() }) // A beat that is lost only shortens the lease.
			s, added := &sender{run: run}, false
			m.Engine.Workers.Hold(func() { added = m.beats.add(s) })
			if added {
				s.send(ctx, link.NewBeatConn(conn), &m.beats.news)
			}
		})
	})
	return true
}

func (b *beats) add(s *sender) bool {
	b.senders = slices.DeleteFunc(b.senders, func(s *sender) bool { return s.ended.Load() })
	if len(b.senders) == sendersMax {
		return false
	}
	b.senders = append(b.senders, s)
	return true
}

// send runs without the lock, until the connection fails or ctx ends.
func (s *sender) send(ctx context.Context, conn link.BeatConn, news *atomic.Int64) {
	defer s.ended.Store(true)
	period := time.NewTicker(core.ProbePeriod)
	defer period.Stop()
	for {
		sent, n := sinceBoot(), news.Load()
		if conn.Beat(n) != nil {
			return
		}
		if n != notLeading {
			s.answered.Store(int64(sent))
		}
		select {
		case <-ctx.Done():
			return
		case <-period.C:
		}
	}
}

// exchange tells the rules which beats were answered, and the senders what to say next.
func (b *beats) exchange(rules *core.Server) {
	if rules.State() != syncset.Leading {
		b.news.Store(notLeading)
		return
	}
	b.news.Store(rules.Committed())
	for _, s := range b.senders {
		if sent := s.answered.Load(); sent != 0 {
			rules.Answered(s.run, time.Duration(sent))
		}
	}
}
