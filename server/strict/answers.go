package strict

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"valkey/frontend/syncset"
	"valkey/server/repl"
	"valkey/server/repl/link"
	"valkey/server/strict/core"
)

// answers is a replica's side of the beats, for as long as it follows the stream of one link under one run id. Each
// answer grants a lease.
type answers struct {
	run  string
	stop context.CancelFunc

	granted   atomic.Int64           // The last beat that asked for a lease came at this time of sinceBoot, or never if 0.
	asked     atomic.Int64           // It asked for this length.
	bound     atomic.Int64           // The last of the leases that the answers have granted ends at this time, or 0.
	committed atomic.Int64           // Every member has the stream up to this offset. It is 0 until a beat has said so.
	hog       atomic.Pointer[string] // This is link.Beat.Hog of the last beat that asked for a lease, or nil.
}

const (
	// beatsRefusedPause is how long a replica waits before it asks a primary again that has refused to send beats.
	beatsRefusedPause = time.Minute
	// committedLasts is how long after the last beat a replica keeps the stream for other members while more arrives.
	committedLasts = 5 * syncset.Lease
)

// answerBeats has a link's beats answered under a run id, unless they are.
func (m *Mode) answerBeats(l *link.Link, run string) {
	if m.answers != nil && m.answers.run == run {
		return
	}
	m.Unlinked()
	ctx, stop := context.WithCancel(context.Background())
	a, history := &answers{run: run, stop: stop}, m.history.ID()
	m.answers, m.hog = a, ""
	m.Engine.Workers.Go(func(server context.Context) {
		defer context.AfterFunc(server, stop)()
		for warned := false; ctx.Err() == nil; {
			pause := core.ProbePeriod
			if err := l.AnswerBeats(ctx, run, history, a.heard); errors.Is(err, link.ErrNoBeats) {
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

// heard runs without the lock.
func (a *answers) heard(b link.Beat) {
	if b.News == notLeading {
		return
	}
	now := sinceBoot()
	a.bound.Store(max(a.bound.Load(), int64(now+b.Lease)))
	a.hog.Store(&b.Hog)
	a.asked.Store(int64(b.Lease))
	a.granted.Store(int64(now))
	a.committed.Store(max(a.committed.Load(), b.News))
}

// lease is what an acknowledgement grants.
func (a *answers) lease(now time.Duration) time.Duration {
	askedAt := time.Duration(a.granted.Load()) // heard stores this last, so the length is there.
	return core.AckLease(time.Duration(a.asked.Load()), askedAt, now)
}

// uncommitted is the offset from which another member may lack the stream, as far as the beats tell.
func (a *answers) uncommitted(now time.Duration) int64 {
	if now-time.Duration(a.granted.Load()) > committedLasts {
		return repl.KeepNothing
	}
	return a.committed.Load()
}

// Unlinked is told that the replica no longer follows its link's stream. That precedes every promotion. The answers
// stop before the end of their leases is read, so the rules know of every lease that was granted.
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
