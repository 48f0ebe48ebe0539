package server

import (
	"strings"
	"time"

	"valkey/configs"
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/internal/invariant"
	"valkey/protocol/syncset"
	"valkey/server/engine"
	"valkey/server/engine/observe"
	"valkey/server/primary/core"
	"valkey/server/strict"
)

// follow makes the server a replica of address, in place of any earlier primary. handover is nil except in a FAILOVER;
// see replica.Replica.Follow.
func (s *Server) follow(address configs.HostPort, handover func(accepted bool)) {
	s.dropTakeover()
	s.expectStrays()
	s.strict.Conclude()
	s.sessions.Protector.Following()
	s.strict.Following()
	s.replica.Follow(address, handover)
	s.replica.Begin()
	s.followRole()
	// A FAILOVER may still be aborted, so failoverAnswered runs this block's steps once the target accepts.
	if handover == nil {
		s.sessions.HandOver()
		s.engine.EndWaits(s.engine.Front.OrderedBySentinel())
	}
	s.engine.Repl.RefreshGoodReplicas()
	_ = s.scoreOOM() // scoreOOM logs its own failures, here and in promote.
	s.engine.Observers.Announce(observe.Announcement{Kind: observe.RoleChanged})
}

// promote makes a replica a primary.
func (s *Server) promote() {
	if !s.replica.Leave() {
		return
	}
	invariant.Check(!s.loaded || !s.storage.Loading(), "server: a replica is promoted in the middle of a load")
	s.history.Shift()
	second, upTo := s.history.Second()
	s.log.Info().Str("old_id", second).Int64("offset", upTo).Str("new_id", s.history.ID()).
		Msg("The replication history continues under a new id")
	s.primary.DropAll() // The replicas reconnect, and resume under the new id.
	s.engine.Repl.RefreshGoodReplicas()
	_ = s.scoreOOM()
	s.storage.Appender.RestartLog()
	s.strict.Promoted()
	s.sessions.Promoted(s.strict.TakeSlowRequest())
	s.engine.Observers.Announce(observe.Announcement{Kind: observe.RoleChanged})
}

// runningSession identifies the kept session (a client connection that survives failovers) whose command is running,
// for strict.Options.Running.
func (s *Server) runningSession() (r strict.Running) {
	r.Session, r.Number, r.Request = s.sessions.Protector.Running()
	return r
}

// Replicate is REPLICAOF with an address.
func (h host) Replicate(host string, port int64) {
	h.s.follow(configs.HostPort{Host: host, Port: port}, nil)
}

// Promote is REPLICAOF NO ONE.
func (h host) Promote() {
	h.s.promote()
	if h.s.engine.Front.OrderedBySentinel() {
		h.s.history.Elect()
		h.s.engine.GraceReplicas()
	}
}

// takeoverWait is how long a replica that is to take over waits for the end of its primary's stream. The primary holds
// its writers back for as long.
const takeoverWait = 3 * time.Second

// takeover is a pending PSYNC FAILOVER, the primary's request that this replica take over. The request comes over a
// separate connection, and has arrived before the end of the replication stream.
type takeover struct {
	// client is the old primary's connection.
	client *session.Client
	sync   engine.Sync
	// untilMs is when the server stops waiting, and takes over without the rest of the stream.
	untilMs clock.Instant
}

// Synchronize implements PSYNC and SYNC. With PSYNC FAILOVER, this server's primary first asks it to take over.
func (h host) Synchronize(cl *session.Client, y engine.Sync) error {
	s := h.s
	if y.Failover {
		if waits, err := s.requestTakeover(cl, y); waits || err != nil {
			return err
		}
	}
	if s.failover.State() != core.NoFailover {
		return errFailingOver
	}
	return s.primary.Synchronize(cl, y)
}

// requestTakeover handles PSYNC FAILOVER, which promotes this replica. waits reports that the promotion and the reply
// are deferred until the rest of the stream has arrived.
func (s *Server) requestTakeover(cl *session.Client, y engine.Sync) (waits bool, err error) {
	s.log.Info().Str("history", y.ID).Msg("The primary asks this replica to take over")
	switch {
	case s.strict.Awaited(): // The sentinels have already promoted this server, in strict mode.
		s.strict.Release(y.Ended)
		return false, nil
	case !s.replica.On():
		return false, errTakeoverOfPrimary
	case !strings.EqualFold(y.ID, s.history.ID()):
		return false, errTakeoverHistory
	case s.replica.Lacks(y.Offset):
		s.dropTakeover()
		s.takeover = &takeover{client: cl, sync: y, untilMs: s.engine.Now().Add(takeoverWait)}
		return true, nil
	}
	s.takeOver(cl, y)
	return false, nil
}

func (s *Server) takeOver(cl *session.Client, y engine.Sync) {
	s.promote()
	if cl.Replica == nil || !cl.Replica.TakesReceipts {
		s.sessions.SucceedOld()
	}
	s.engine.GraceReplicas()
	s.strict.Release(y.Ended)
	s.log.Info().Str("client", s.engine.Front.ClientForLog(cl)).Msg("Now a primary, by FAILOVER")
}

// dropTakeover cancels a pending takeover, which a newer order has superseded, and closes its connection.
func (s *Server) dropTakeover() {
	if s.takeover != nil {
		s.engine.Front.Kill(s.takeover.client)
		s.takeover = nil
	}
}

// stepTakeover completes a pending takeover once the stream has arrived in full, the link has ended or the wait has
// timed out. It returns the latest time at which it must run again, or 0.
func (s *Server) stepTakeover(nowMs clock.Instant) (nextMs clock.Instant) {
	t := s.takeover
	if t == nil {
		return 0
	}
	cl := t.client
	if cl.CloseASAP || cl.IsReplica() { // the old primary has given up, and remains the primary
		s.takeover = nil
		return 0
	}
	if s.engine.Waiting.StreamBusy() {
		t.untilMs = nowMs.Add(takeoverWait)
	}
	if missing := t.sync.Offset - 1 - s.history.Offset(); s.replica.On() && missing > 0 {
		if nowMs < t.untilMs && s.replica.Lacks(t.sync.Offset) {
			return t.untilMs
		}
		s.log.Warn().Int64("missing_bytes", missing).
			Msg("Taking over without the end of the old primary's stream, which has not come")
	}
	s.takeover = nil
	s.takeOver(cl, t.sync)
	t.sync.Failover = false // The takeover is done; what remains is an ordinary PSYNC.
	if err := s.primary.Synchronize(cl, t.sync); err != nil {
		cl.W.Error(err.Error())
		s.engine.Stats.CountError(err.Error())
	}
	cl.Link.Notify()
	return 0
}

// Obey carries out a sentinel's order in strict mode, and returns the server's report.
func (h host) Obey(o syncset.Order) syncset.Report {
	defer h.s.followRole()
	return h.s.strict.Obey(o, h.s.failover.State() != core.HandingOver)
}

// SendAck answers the primary's REPLCONF GETACK.
func (h host) SendAck() { h.s.replica.SendAck() }

// Primary returns the address of the primary that this server replicates.
func (h host) Primary() string { return h.s.replica.Primary() }

// Replication returns the replication status for INFO.
func (h host) Replication() engine.Replication {
	s := h.s
	input, discarded := s.replica.Traffic()
	return engine.Replication{
		Primary: s.replica.Link(), Failover: string(s.failover.State()), SentBytes: s.primary.Traffic(),
		WaitingPSync: s.primary.Reservations(), Discarded: discarded, ReadBytes: input,
		FileOffset: s.storage.Appender.Durable(),
		Receipts:   s.sessions.Protector.Status(), Strict: s.strict.Status(), Stopping: s.shutdown.succession.Waiting(),
	}
}

// Acknowledged is called when the replica cl has acknowledged an offset.
func (h host) Acknowledged(cl *session.Client) {
	h.s.primary.Acknowledged(cl)
	h.s.strict.Acknowledged(cl)
}

// Dropped is called when the replica cl has disconnected.
func (h host) Dropped(cl *session.Client) {
	h.s.primary.Dropped(cl)
	h.s.strict.Dropped(cl)
}

// AwaitsStream reports whether the client with this id is the snapshot connection of a dual-channel full sync whose
// replica has yet to ask for the stream.
func (h host) AwaitsStream(id uint64) bool { return h.s.primary.AwaitsStream(id) }
