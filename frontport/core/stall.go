package core

import (
	"cmp"
	"time"

	"valkey/protocol/keep"
)

// stall is the state of a live session that can send nothing, because its link is unreachable or its stream is
// migrating. The server still has the session. Further requests stay here, so that a failover finds them in no doubt.
type stall struct {
	session *Session
	began   time.Duration
	// waitsSince is when the client began to wait in this stall, or 0.
	waitsSince time.Duration
}

func (s *Session) beginStall() {
	if s.stall == nil {
		s.stall = &stall{session: s, began: s.pool.Now}
		s.pool.keepTime(s)
	}
}

func (w *stall) tick() {
	s, p := w.session, w.session.pool
	// A client that has timed out may repeat its requests elsewhere. One that hangs up in a quick migration has not.
	if p.Now-w.began >= p.Timeouts.pingPeriod() && (s.requests.ended || s.paused) && s.clientHasLeft() {
		s.exit.finish()
		return
	}
	limit := w.limit()
	if limit == 0 {
		w.waitsSince = 0
		return
	}
	w.waitsSince = cmp.Or(w.waitsSince, p.Now)
	if p.Now-w.waitsSince >= limit {
		s.replies.held.Clear(&p.blocks)
		s.exit.abandon(ErrNoPrimary(p.name, limit, errUnreachable.Error()))
	}
}

// limit returns how long the client may wait, or 0 if it waits for nothing. Even a request that is held here waits
// as it would on a TCP connection, since some workers exit when theirs is closed.
func (w *stall) limit() time.Duration {
	s, t := w.session, &w.session.pool.Timeouts
	switch caches := s.frames.Progress.Flags.Has(keep.Caches); {
	case !caches && s.requests.Unread() == 0 && s.isAtRest(keep.Idle|keep.Listens):
		return 0
	case !caches:
		return t.OutcomeWait
	case s.isRecoverable():
		return t.ProtectedWait
	}
	return t.Wait
}
