package sentinel

import (
	"context"
	"errors"
	"time"

	"valkey/frontend/resp"
	"valkey/sentinel/monitor"
)

const (
	forcePatience = 2 * time.Second       // without contact, after which FORCE replaces the group: a few elections
	forceSettle   = 3 * time.Second       // for the new group to register the primary and claim its in-sync set
	forcePoll     = 20 * time.Millisecond // between two looks at either
)

// force answers FAILOVER FORCE, which is the operator's last resort and so needs no majority. If the lack of one is all
// that stands in the way, this sentinel first forms a new group, as FORCE-NEW-GROUP does.
func (c *call) force(wish monitor.StartFailover) error {
	s := c.s
	req, a, answered := s.ask(numbered(wish))
	lacksGroup := answered && errors.Is(a.Err, monitor.ErrNoQuorum) && !s.standing.InContact && !s.standing.Removed
	switch {
	case !answered:
		s.wishes[req] = c.wait()
		return nil
	case !lacksGroup:
		return answer(c.Reply, a)
	}
	w, patience := c.wait(), time.Until(s.contactAt.Add(forcePatience))
	s.inGroup(func(ctx context.Context) error { return s.regroup(ctx, wish.Name, patience) }, func(err error) {
		if err != nil {
			s.resume(w, func(*resp.Writer) error { return refusal(err) })
			return
		}
		if req, a, answered := s.ask(numbered(wish)); answered {
			s.resume(w, func(w *resp.Writer) error { return answer(w, a) })
		} else {
			s.wishes[req] = w
		}
	})
	return nil
}

// regroup forms a new group unless the old one is back in time, and waits until it can decide about a primary. It takes
// the lock.
func (s *Sentinel) regroup(ctx context.Context, name string, patience time.Duration) error {
	if !s.await(ctx, patience, func() bool { return s.standing.InContact }) {
		s.log.Warn().Str("primary", name).Msg("FAILOVER FORCE finds no majority, and forms a new group")
		if err := s.group.ForceNewGroup(ctx); err != nil {
			return err
		}
	}
	s.await(ctx, forceSettle, func() bool { return s.monitor.Settled(name) }) // if it is not, the refusal says why
	return ctx.Err()
}

// await polls a condition under the lock, and reports whether it came true in time.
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
