package server

import (
	"valkey/configs"
	"valkey/frontend/session"
	"valkey/server/engine"
)

// follow makes the server a replica of another primary than now. handover is that of replica.Replica.Follow.
func (s *Server) follow(address configs.HostPort, handover func(accepted bool)) {
	s.dropTakeover()
	s.replica.Follow(address, handover)
	s.replica.Begin()
	if handover == nil { // else when it has taken place: until then it may be aborted
		s.engine.EndWaits()
	}
	s.engine.RefreshGoodReplicas()
	_ = s.scoreOOM() // which logs why it failed, here and below
}

// promote makes a replica a primary.
func (s *Server) promote() {
	if !s.replica.Leave() {
		return
	}
	s.history.Shift()
	second, upTo := s.history.Second()
	s.log.Notef("Setting secondary replication ID to %s, valid up to offset: %d. New replication ID is %s", second, upTo,
		s.history.ID())
	s.primary.DropAll() // they go on under the new id
	s.engine.RefreshGoodReplicas()
	_ = s.scoreOOM()
	s.storage.RestartLog()
}

// Replicate is REPLICAOF with an address.
func (h host) Replicate(host string, port int64) {
	h.s.follow(configs.HostPort{Host: host, Port: port}, nil)
}

// Promote is REPLICAOF NO ONE.
func (h host) Promote() { h.s.promote() }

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
		WaitingPSync: s.primary.Claims(), Discarded: discarded, ReadBytes: input, FileOffset: s.storage.Durable(),
	}
}

// Acknowledged is told that a replica has said how far it is, Dropped that one is gone.
func (h host) Acknowledged(cl *session.Client) { h.s.primary.Acknowledged(cl) }
func (h host) Dropped(cl *session.Client)      { h.s.primary.Dropped(cl) }

// AwaitsStream reports whether a client gets a snapshot whose replica has yet to ask for the stream.
func (h host) AwaitsStream(id uint64) bool { return h.s.primary.AwaitsStream(id) }
