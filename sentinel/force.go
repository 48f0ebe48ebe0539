package sentinel

import (
	"context"
	"errors"
	"time"

	"valkey/frontend/resp"
	"valkey/sentinel/monitor"
)

const (
	// forceLook is how long FAILOVER FORCE waits at most for the majority and the servers to answer. By then a sentinel
	// has noticed the loss of either.
	forceLook = 2 * time.Second
	// forcePatience is how long the sentinel must have been out of contact with a majority before FAILOVER FORCE replaces
	// the group. It allows for a few elections.
	forcePatience = 2 * time.Second
	// forceSettle is how long FAILOVER FORCE waits for the new group to register the primary and claim the right to issue
	// its in-sync sets.
	forceSettle = 3 * time.Second
	// forcePoll is how often FAILOVER FORCE polls while it waits.
	forcePoll = 20 * time.Millisecond
)

// force answers FAILOVER FORCE. Operators send it right after a loss or a change of settings, which this sentinel may
// not have noticed yet. So it looks first: an entry that was proposed to a lost majority can be neither taken back nor
// safely repeated.
func (c *call) force(wish monitor.StartFailover) error {
	s, w := c.s, c.wait()
	since, inContact := s.now(), s.standing.InContact
	primary, _ := s.monitor.Address(wish.Name)
	s.ask(func(req uint64) monitor.Event { return monitor.RefreshReports{Req: req, Name: wish.Name} })
	s.inGroup(func(ctx context.Context) error {
		look, cancel := context.WithTimeout(ctx, forceLook)
		defer cancel()
		if inContact {
			_ = s.group.Confirm(look) // If the majority is lost, the standing says so by the time that this fails.
		}
		s.await(look, forceLook, func() bool { return s.monitor.Refreshed(wish.Name, since) })
		return ctx.Err()
	}, func(err error) {
		if now, known := s.monitor.Address(wish.Name); known && now != primary {
			err = monitor.ErrInProgress // Another failover has come first, and its primary must not be replaced too.
		}
		if err != nil {
			s.resume(w, func(*resp.Writer) error { return refusal(err) })
			return
		}
		s.forceNow(w, wish, true)
	})
	return nil
}

// forceNow passes FAILOVER FORCE to the monitor. It is the operator's last resort and so needs no majority. With
// mayRegroup, if a missing majority is the only obstacle, this sentinel first forms a new group, as FORCE-NEW-GROUP
// does.
func (s *Sentinel) forceNow(w *waiter, wish monitor.StartFailover, mayRegroup bool) {
	req, a, answered := s.ask(numbered(wish))
	lacksGroup := errors.Is(a.Err, monitor.ErrNoQuorum) && !s.standing.InContact && !s.standing.Removed
	switch {
	case !answered:
		s.wishes[req] = w
		return
	case !lacksGroup || !mayRegroup:
		s.resume(w, func(w *resp.Writer) error { return answer(w, a) })
		return
	}
	patience := time.Until(s.contactAt.Add(forcePatience))
	s.inGroup(func(ctx context.Context) error { return s.regroup(ctx, wish.Name, patience) }, func(err error) {
		if err != nil {
			s.resume(w, func(*resp.Writer) error { return refusal(err) })
			return
		}
		s.forceNow(w, wish, false)
	})
}

// regroup forms a new group, unless contact with the old one returns within patience. It then waits until the group can
// decide about the named primary. It takes the lock itself.
func (s *Sentinel) regroup(ctx context.Context, name string, patience time.Duration) error {
	if !s.await(ctx, patience, func() bool { return s.standing.InContact }) {
		s.log.Warn().Str("primary", name).Msg("FAILOVER FORCE finds no majority, and forms a new group")
		if err := s.group.ForceNewGroup(ctx); err != nil {
			return err
		}
	}
	// A timeout is ignored: FAILOVER is then retried, and reports what is missing.
	s.await(ctx, forceSettle, func() bool { return s.monitor.Settled(name) })
	return ctx.Err()
}

// await polls holds under the lock, and reports whether it became true within limit.
func (s *Sentinel) await(ctx context.Context, limit time.Duration, holds func() bool) bool {
	for deadline := time.Now().Add(limit); ; {
		s.enter()
		ok := holds()
		s.leave()
		if ok || !time.Now().Before(deadline) {
			return ok
		}
		select {
		case <-ctx.Done():
			return false
		case <-time.After(forcePoll):
		}
	}
}
