package strict

import (
	"context"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"valkey/frontend/netloop"
	"valkey/frontend/session"
	"valkey/protocol/syncset"
	"valkey/server/engine"
	"valkey/server/repl/link"
	"valkey/server/strict/core"
)

// beats is a primary's side of the beats: heartbeats that renew its lease over a second connection to each replica. One
// goroutine per replica sends them, so they continue while the loops wait for the disk or run a long command.
type beats struct {
	// news is the value that each heartbeat carries: the committed offset, or notLeading.
	news atomic.Int64
	// hint and silence are copies of core.Server.Hint and Silence, for the goroutines that send and answer heartbeats.
	hint, silence atomic.Int64
	running       func() Running
	activities    func() []*engine.Activity
	isStarved     func() bool
	senders       []*sender
}

// notLeading is the link.Beat.News of a server that is not the primary of an in-sync set. Such a heartbeat asks for no
// lease.
const notLeading = -1

// sendersMax is how many replicas get heartbeats that renew the primary's lease. Any others renew it through the
// replication stream alone.
const sendersMax = 128

// sender sends lease-renewing heartbeats to one replica.
type sender struct {
	run string
	// takesLength is true if the replica understands heartbeats that ask for a specific lease length.
	takesLength bool
	// takesDebt is true if it understands heartbeats with a core.Debt, and with a slow request's position.
	takesDebt bool
	// acked and owed are the fields of that debt. A pair from two batches at worst restarts the replica's count.
	acked, owed atomic.Int64
	// answered is the latest heartbeat by which the replica has granted a lease, or nil if it has granted none.
	answered atomic.Pointer[grant]
	ended    atomic.Bool

	// takesSlowCalls is true if the replica understands heartbeats with a keep.SlowCall.
	takesSlowCalls bool
}

// grant is a heartbeat that a replica has answered: when it was sent (by sinceBoot), and the lease length that it asked
// for.
type grant struct{ sent, length time.Duration }

// SendBeats implements replication.Beats: it takes over cl's connection to send the heartbeats that renew the lease.
func (m *Mode) SendBeats(cl *session.Client, run string) bool {
	conn, ok := cl.Link.(*netloop.Conn)
	if !ok {
		return false
	}
	s := &sender{run: run}
	if r := cl.Replica; r != nil {
		s.takesLength, s.takesDebt = r.ShortLeases, r.WatchesStream
		s.takesSlowCalls = r.TakesSlowCalls
	}
	conn.Detach(func(conn net.Conn) {
		m.Engine.Workers.Go(func(ctx context.Context) {
			ctx, hangUp := context.WithCancel(ctx)
			defer hangUp()
			// Close's error is ignored, since losing a heartbeat only shortens the lease.
			context.AfterFunc(ctx, func() { _ = conn.Close() })
			added := false
			m.Engine.Workers.Hold(func() { added = m.beats.add(s) })
			if added {
				s.send(ctx, link.NewBeatConn(conn), &m.beats)
			}
		})
	})
	return true
}

// Lease implements replication.Beats.
func (m *Mode) Lease() time.Duration { return m.rules.Hint(sinceBoot()) }

func (b *beats) add(s *sender) bool {
	b.senders = slices.DeleteFunc(b.senders, func(s *sender) bool { return s.ended.Load() })
	if len(b.senders) == sendersMax {
		return false
	}
	b.senders = append(b.senders, s)
	return true
}

// send sends lease-renewing heartbeats on conn until the connection fails or ctx ends. It runs without the engine lock.
func (s *sender) send(ctx context.Context, conn link.BeatConn, b *beats) {
	defer s.ended.Store(true)
	var pace core.Pace
	var watch slowRequestWatch
	var calls slowCallWatch
	for {
		sent := sinceBoot()
		beat := link.Beat{News: b.news.Load(), Lease: syncset.Lease}
		if b.isStarved() { // Any command takes long then, so none is to blame.
			watch, calls = slowRequestWatch{}, slowCallWatch{}
		}
		if s.takesLength {
			beat.Lease = pace.Length(time.Duration(b.hint.Load()), time.Duration(b.silence.Load()))
			watch.look(b.running(), core.BeatPeriod(beat.Lease))
			slowRequest := watch.slowRequest(s.takesDebt)
			if s.takesSlowCalls {
				slowRequest.Call = calls.look(runningIn(b.activities()), core.BeatPeriod(beat.Lease))
			}
			beat.SlowRequest = slowRequest.String()
		}
		if s.takesDebt {
			beat.Owed, beat.Acked = time.Duration(s.owed.Load()), s.acked.Load()
		}
		next := time.After(core.BeatPeriod(beat.Lease))
		if conn.Beat(beat) != nil {
			return
		}
		pace.Answered(sent, sinceBoot())
		if beat.News != notLeading {
			s.answered.Store(&grant{sent, beat.Lease})
		}
		select {
		case <-ctx.Done():
			return
		case <-next:
		}
	}
}

// exchange tells rules which heartbeats were answered, and tells the sending goroutines what to put in the next ones.
func (b *beats) exchange(rules *core.Server, now time.Duration) {
	b.hint.Store(int64(rules.Hint(now)))
	b.silence.Store(int64(rules.Silence(now)))
	if rules.State() != syncset.Leading {
		b.news.Store(notLeading)
		return
	}
	b.news.Store(rules.Committed())
	for _, s := range b.senders {
		debt := rules.Debt(s.run)
		s.acked.Store(debt.Acked)
		s.owed.Store(int64(debt.For))
		if g := s.answered.Load(); g != nil {
			rules.Answered(s.run, g.sent, g.length)
		}
	}
}
