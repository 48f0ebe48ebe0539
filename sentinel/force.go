package sentinel

import (
	"context"
	"errors"
	"time"

	"valkey/frontend/resp"
	"valkey/sentinel/monitor"
)

const (
	// forcePatience is how long the sentinel must have been out of contact with a majority before FAILOVER FORCE replaces
	// the group. It allows for a few elections.
	forcePatience = 2 * time.Second
	// forceSettle is how long FAILOVER FORCE waits for the new group to register the primary and claim the right to issue
	// its in-sync sets.
	forceSettle = 3 * time.Second
	// forcePoll is how often FAILOVER FORCE polls while it waits for up to forcePatience or forceSettle.
	forcePoll = 20 * time.Millisecond
)

// force answers FAILOVER FORCE, which is the operator's last resort and so needs no majority. If a missing majority is
// the only obstacle, this sentinel first forms a new group, as FORCE-NEW-GROUP does.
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
