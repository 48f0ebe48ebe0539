package strict

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"valkey/frontend/timers"
	"valkey/protocol/syncset"
	"valkey/server/repl"
	"valkey/server/repl/link"
	"valkey/server/strict/core"
)

// answers is a replica's state for answering beats, the heartbeats that its primary sends on a second connection. Each
// answer grants the primary a lease to serve data. The state lives for as long as the replica follows one replication
// link under one run id.
type answers struct {
	run  string
	stop context.CancelFunc
	// greetedAt is when the link began, if the primary has asked for a short lease in its handshake, and otherwise 0.
	greetedAt time.Duration

	// granted is when the last heartbeat that asked for a lease arrived from the primary, on the sinceBoot clock, or 0 if
	// none has.
	granted atomic.Int64
	// asked is the lease length that the primary last asked for in a heartbeat.
	asked atomic.Int64
	// bound is when the last lease that this replica has granted its primary by answering heartbeats ends, or 0.
	bound atomic.Int64
	// committed is the offset up to which every member of the in-sync set has the stream, or 0 until a heartbeat from the
	// primary has reported it.
	committed atomic.Int64
	// slowRequest names the session in whose command the primary was stuck, as of the last heartbeat that asked for a
	// lease. It may be nil; see slowrequest.go.
	slowRequest atomic.Pointer[string]
}

const (
	// beatsRefusedPause is how long a replica waits before it asks for beats again, after its primary has refused.
	beatsRefusedPause = time.Minute
	// committedLasts is how long after its primary's last heartbeat a replica still keeps the uncommitted part of the
	// stream in its backlog, for the other members of the in-sync set.
	committedLasts = 5 * syncset.Lease
)

// answerBeats starts a goroutine that answers the heartbeats of l's primary under the given run id, unless one is
// running.
func (m *Mode) answerBeats(l *link.Link, run string) {
	if m.answers != nil && m.answers.run == run {
		return
	}
	m.Unlinked()
	ctx, stop := context.WithCancel(context.Background())
	a, history := &answers{run: run, stop: stop}, m.history.ID()
	// The first acknowledgement comes before the first beat, and a full lease would delay a failover for a second.
	if length := l.Offer().Lease; length != 0 {
		a.greetedAt = sinceBoot()
		a.asked.Store(int64(length))
	}
	m.answers, m.slowRequest = a, ""
	m.Engine.Workers.Go(func(server context.Context) {
		defer context.AfterFunc(server, stop)()
		var stream core.StreamWatch
		heard := func(b link.Beat) (timeout time.Duration) {
			a.heard(b)
			silence := time.Duration(m.beats.silence.Load())
			if stream.IsDead(core.Debt{Acked: b.Acked, For: b.Owed}, intake(l), timers.Link(silence)) {
				l.Abandon()
			}
			return max(2*silence, syncset.Lease) // Probes renew the lease meanwhile, so no client waits for this.
		}
		for warned := false; ctx.Err() == nil; {
			pause := core.ProbePeriod
			if err := l.AnswerBeats(ctx, run, history, heard); errors.Is(err, link.ErrNoBeats) {
				if !warned {
					m.Log.Info().Err(err).Msg("Only the stream renews the lease, so a slow disk or link can interrupt service")
				}
				pause, warned = beatsRefusedPause, true
			}
			select {
			case <-ctx.Done():
			case <-time.After(pause):
			}
		}
	})
}

// intake returns how far the replica has got with the stream of l. It runs without the engine lock.
func intake(l *link.Link) (in core.Intake) {
	executed, arrived := l.Progress()
	in.Arrived, in.Waits = arrived, executed == arrived
	in.Applied, in.Acked = l.Offsets()
	return in
}

// heard records a beat, and the lease that answering it grants. It runs without the engine lock.
func (a *answers) heard(b link.Beat) {
	if b.News == notLeading {
		return
	}
	now := sinceBoot()
	a.bound.Store(max(a.bound.Load(), int64(now+b.Lease)))
	a.slowRequest.Store(&b.SlowRequest)
	a.asked.Store(int64(b.Lease))
	a.granted.Store(int64(now))
	a.committed.Store(max(a.committed.Load(), b.News))
}

// lease returns the length of the lease that an acknowledgement of the stream grants at time now.
func (a *answers) lease(now time.Duration) time.Duration {
	askedAt := time.Duration(a.granted.Load()) // heard stores granted after asked, so asked is valid once granted is set.
	return core.AckLease(time.Duration(a.asked.Load()), max(askedAt, a.greetedAt), now)
}

// uncommitted returns the offset from which another member of the in-sync set may lack the stream, and so from which
// the backlog must be kept. Without a recent heartbeat from the primary it returns repl.KeepNothing.
func (a *answers) uncommitted(now time.Duration) int64 {
	if now-time.Duration(a.granted.Load()) > committedLasts {
		return repl.KeepNothing
	}
	return a.committed.Load()
}

// Unlinked is called when the replica stops following its primary's stream, which precedes every promotion. It stops
// answering the primary's heartbeats, each answer being a lease, and only then reads when the last lease ends. So
// m.rules learns of every lease that was granted.
func (m *Mode) Unlinked() {
	a := m.answers
	if a == nil {
		return
	}
	m.answers = nil
	a.stop()
	if bound := a.bound.Load(); bound != 0 {
		m.rules.Grant(time.Duration(bound))
	}
}
