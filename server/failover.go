package server

import (
	"valkey/configs"
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/server/engine"
	"valkey/server/engine/waiting"
	"valkey/server/primary/core"
)

// Failover is FAILOVER: this server hands its role to a replica, and becomes that replica's replica. Writers are held
// back until then.
func (h host) Failover(o engine.FailoverOptions) error {
	s := h.s
	switch {
	case s.failover.State() != core.NoFailover:
		return errFailoverRuns
	case s.replica.On():
		return errFailoverOfReplica
	case len(s.engine.Repl.Replicas()) == 0:
		return errFailoverAlone
	case o.Force && (o.TimeoutMs == 0 || o.Host == ""):
		return errFailoverForce
	}
	f := core.Failover{Host: o.Host, Port: o.Port, Force: o.Force, BySentinel: s.engine.Front.OrderedBySentinel()}
	if o.Host != "" {
		switch target := s.findReplica(&f); {
		case target == nil:
			return errFailoverTarget
		case target.Replica.State != session.ReplicaOnline:
			return errFailoverOffline
		}
	}
	s.log.Info().Str("target", f.Target()).Msg("FAILOVER begins")
	if o.TimeoutMs > 0 {
		f.EndMs = s.engine.Now().AddMs(o.TimeoutMs)
	}
	f.Begin()
	s.failover = f
	s.sessions.BeginFailover()
	s.engine.Pauses.PauseWrites(waiting.ForFailover)
	if hasTime := o.TimeoutMs == 0 || o.TimeoutMs >= 2*session.FinishPipelinesMs; hasTime && !o.Force {
		s.engine.Front.FinishPipelines()
	}
	return nil
}

func candidate(cl *session.Client) core.Candidate {
	return core.Candidate{Host: engine.ReplicaAddress(cl), Port: cl.Replica.Port, Ack: cl.Replica.AckOffset}
}

func (s *Server) findReplica(f *core.Failover) *session.Client {
	for _, cl := range s.engine.Repl.Replicas() {
		if f.Wants(candidate(cl)) {
			return cl
		}
	}
	return nil
}

// AbortFailover is FAILOVER ABORT.
func (h host) AbortFailover() error {
	if h.s.failover.State() == core.NoFailover {
		return errNoFailover
	}
	h.s.abortFailover("Failover manually aborted")
	return nil
}

// abortFailover cancels the FAILOVER, and keeps this server as the primary, or makes it the primary again.
func (s *Server) abortFailover(why string) {
	s.log.Info().Str("target", s.failover.Target()).Str("reason", why).Msg("FAILOVER is given up")
	if s.failover.State() == core.HandingOver {
		s.promote()
	}
	s.endFailover()
}

func (s *Server) endFailover() {
	s.failover = core.Failover{}
	s.sessions.EndFailover()
	s.engine.Pauses.End(waiting.ForFailover)
}

// stepFailover advances a FAILOVER that waits for a replica to catch up. It returns the latest time at which it must
// run again, or 0.
func (s *Server) stepFailover(nowMs clock.Instant) (nextMs clock.Instant) {
	f := &s.failover
	if f.State() != core.WaitingForSync || !s.engine.Front.PipelinesFinished() {
		return 0
	}
	all := make([]core.Candidate, len(s.engine.Repl.Replicas()))
	for i, cl := range s.engine.Repl.Replicas() {
		all[i] = candidate(cl)
		all[i].Ack = s.strict.HandOverAck(cl)
	}
	at := s.history.Offset()
	switch f.Next(all, at, nowMs) {
	case core.Wait:
	case core.Question:
		s.primary.Ask()
		f.Asked(at, s.history.Offset())
	case core.HandOver:
		s.log.Info().Str("target", f.Target()).Msg("FAILOVER: the target has caught up and takes over")
		s.handOver()
	case core.HandOverLate:
		// Matched by Valkey's tests: "time out exceeded, failing over".
		s.log.Info().Str("target", f.Target()).Msg("FAILOVER: the target has not caught up; time out exceeded, failing over.")
		s.handOver()
	case core.GiveUp:
		s.abortFailover("Replica never caught up before timeout")
	}
	return f.NextMs(nowMs)
}

// handOver makes this server a replica of the target, and asks the target to become the primary. New writers are held
// like those that already wait, instead of getting a READONLY error that the earlier ones never see.
func (s *Server) handOver() {
	s.follow(configs.HostPort{Host: s.failover.Host, Port: int64(s.failover.Port)}, s.failoverAnswered)
	s.engine.Pauses.HoldWriters()
}

// failoverAnswered is the callback that reports whether the target of a FAILOVER has taken over.
func (s *Server) failoverAnswered(ok bool) {
	switch {
	case s.failover.State() != core.HandingOver:
	case ok:
		s.sessions.HandOver()
		s.engine.EndWaits(s.failover.BySentinel)
		s.endFailover()
	default:
		s.abortFailover("Failover target rejected psync request")
	}
}
