package server

import (
	"strings"
	"time"

	"valkey/configs"
	"valkey/frontend/session"
	"valkey/frontend/syncset"
	"valkey/internal/clock"
	"valkey/internal/invariant"
	"valkey/server/engine"
	"valkey/server/engine/observe"
	"valkey/server/primary/core"
	"valkey/server/strict"
)

// follow makes the server a replica of another primary than now. handover is that of replica.Replica.Follow.
func (s *Server) follow(address configs.HostPort, handover func(accepted bool)) {
	s.dropTakeover()
	s.sessions.Coverage.Following()
	s.strict.Following()
	s.replica.Follow(address, handover)
	s.replica.Begin()
	s.followRole()
	if handover == nil { // else when it has taken place: until then it may be aborted
		s.sessions.HandOver()
		s.engine.EndWaits(s.engine.Front.OrderedBySentinel())
	}
	s.engine.Repl.RefreshGoodReplicas()
	_ = s.scoreOOM() // which logs why it failed, here and below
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
	s.primary.DropAll() // they go on under the new id
	s.engine.Repl.RefreshGoodReplicas()
	_ = s.scoreOOM()
	s.storage.RestartLog()
	s.strict.Promoted()
	s.sessions.Promoted(s.strict.TakeHog())
	s.engine.Observers.Announce(observe.Announcement{Kind: observe.RoleChanged})
}

// runningSession is strict.Options.Running.
func (s *Server) runningSession() (r strict.Running) {
	r.Session, r.Number = s.sessions.Coverage.Running()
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
		h.s.engine.GraceReplicas()
	}
}

// takeoverWait is how long a replica that is to take over waits for the end of its primary's stream. The primary holds
// its writers back for as long.
const takeoverWait = 3 * time.Second

// takeover is a primary's request to take over from it that has overtaken the primary's stream: it comes over a
// connection of its own.
type takeover struct {
	client  *session.Client // the old primary
	sync    engine.Sync
	untilMs clock.Instant // when the server takes over without the rest of the stream
}

// Synchronize is PSYNC and SYNC. A primary may ask this server to take over from it first.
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

// requestTakeover makes this replica the primary, as its primary asks. It reports whether that, and the answer, have to
// wait for the stream.
func (s *Server) requestTakeover(cl *session.Client, y engine.Sync) (waits bool, err error) {
	s.log.Info().Str("history", y.ID).Msg("The primary asks this replica to take over")
	switch {
	case s.strict.Awaited(): // the sentinels' order came first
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
	s.engine.GraceReplicas()
	s.strict.Release(y.Ended)
	s.log.Info().Str("client", s.engine.Front.ClientForLog(cl)).Msg("Now a primary, by FAILOVER")
}

// dropTakeover closes the connection of a takeover that waits: the server has got other orders.
func (s *Server) dropTakeover() {
	if s.takeover != nil {
		s.engine.Front.Kill(s.takeover.client)
		s.takeover = nil
	}
}

// stepTakeover takes over once the stream is complete, the link has ended or the time is over. It returns when it has
// to run at the latest.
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
	t.sync.Failover = false // it has taken place
	if err := s.primary.Synchronize(cl, t.sync); err != nil {
		cl.W.Error(err.Error())
		s.engine.Stats.CountError(err.Error())
	}
	cl.Link.Notify()
	return 0
}

// Obey is a sentinel's order of strict mode.
func (h host) Obey(o syncset.Order) syncset.Report {
	defer h.s.followRole()
	return h.s.strict.Obey(o, h.s.failover.State() != core.HandingOver)
}

// SendAck is the primary's REPLCONF GETACK.
func (h host) SendAck() { h.s.replica.SendAck() }

// Primary is the address of the primary that is copied.
func (h host) Primary() string { return h.s.replica.Primary() }

// Replication is INFO's.
func (h host) Replication() engine.Replication {
	s := h.s
	input, discarded := s.replica.Traffic()
	return engine.Replication{
		Primary: s.replica.Link(), Failover: string(s.failover.State()), SentBytes: s.primary.Traffic(),
		WaitingPSync: s.primary.Reservations(), Discarded: discarded, ReadBytes: input, FileOffset: s.storage.Durable(),
		Receipts: s.sessions.Coverage.Status(), Strict: s.strict.Status(), Stopping: s.shutdown.succession.Waiting(),
	}
}

// Acknowledged is told that a replica has said how far it is.
func (h host) Acknowledged(cl *session.Client) {
	h.s.primary.Acknowledged(cl)
	h.s.strict.Acknowledged(cl)
}

// Dropped is told that a replica is gone.
func (h host) Dropped(cl *session.Client) {
	h.s.primary.Dropped(cl)
	h.s.strict.Dropped(cl)
}

// AwaitsStream reports whether a client gets a snapshot whose replica has yet to ask for the stream.
func (h host) AwaitsStream(id uint64) bool { return h.s.primary.AwaitsStream(id) }
