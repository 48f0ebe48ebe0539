package server

import (
	"slices"

	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/protocol/syncset"
	"valkey/server/engine/waiting"
	"valkey/server/primary/core"
)

// askForSuccessor begins a SHUTDOWN FAILOVER by asking the sentinels to promote a replica, and reports whether the
// shutdown has to wait for that. The request itself is in INFO. The published message only makes the sentinels read
// INFO at once, so a client that forges it gains nothing.
func (s *Server) askForSuccessor(timeoutMs int64) (waits bool) {
	if s.config.ElectingCluster() || !s.shutdown.succession.Ask(s.prospects(), timeoutMs, s.engine.Now()) {
		return false
	}
	s.log.Info().Msg("Shutdown: asking the sentinels to hand the primary's role over first")
	s.engine.Front.Publish([]byte(session.HelloChannel), []byte(syncset.StoppingMessage))
	return true
}

func (s *Server) prospects() core.Prospects {
	e := s.engine
	online := func(cl *session.Client) bool { return cl.Replica.State == session.ReplicaOnline }
	return core.Prospects{
		Possible:    !s.replica.On() && e.Front.HasSentinels() && slices.ContainsFunc(e.Repl.Replicas(), online),
		FailingOver: s.failover.State() != core.NoFailover,
		Replica:     s.replica.On(),
		Settled:     !e.Pauses.Holds(waiting.Writes) && !e.Front.AnyDraining() && !s.sessions.Leaving(),
	}
}

// stepSuccession continues the shutdown once the wait for a new primary is over. A busy script has to end first.
func (s *Server) stepSuccession(nowMs clock.Instant) {
	d := &s.shutdown
	if s.engine.Busy() {
		s.stopScript()
		return
	}
	d.succession.Step(s.prospects(), nowMs)
	if d.succession.Waiting() {
		return
	}
	if !s.replica.On() {
		s.log.Warn().Msg("Shutdown: no replica has taken over, so the server stops as the primary")
	}
	if s.failover.State() == core.WaitingForSync {
		s.abortFailover("the server is stopping")
	}
	_, _ = s.prepareShutdown(d.options, "") // It has logged a failure, and told the clients.
}
