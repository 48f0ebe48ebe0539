// Package replicating keeps what commands need to know about replication: the replicas of this server, how far each has
// acknowledged the stream, and the epoch of the server's role.
package replicating

import (
	"slices"

	"valkey/frontend/session"
	"valkey/server/engine/state"
)

// State holds the server's replicas, and the highest failover epoch in which it was given its role. The engine lock
// guards it.
type State struct {
	front  *session.Front
	states *state.Register

	// replicas is in the order of arrival. Each client has Replica set.
	replicas []*session.Client
	// acksWanted is true if a client has begun to wait for replicas in this batch.
	acksWanted bool
	// roleEpoch is the highest failover epoch that a REPLICAOF command has carried, or 0.
	roleEpoch uint64
}

// New returns the state of a server without replicas.
func New(front *session.Front, states *state.Register) *State {
	return &State{front: front, states: states}
}

// Replicas returns the clients that replicate this server. The slice is valid until the next Add or Remove.
func (s *State) Replicas() []*session.Client { return s.replicas }

// Add makes a client a replica.
func (s *State) Add(cl *session.Client, state session.ReplicaState) {
	cl.Replica.State = state
	s.replicas = append(s.replicas, cl)
}

// Remove forgets a client, and reports whether it was a replica. Client.Replica stays as it is.
func (s *State) Remove(cl *session.Client) bool {
	i := slices.Index(s.replicas, cl)
	if i >= 0 {
		s.replicas = slices.Delete(s.replicas, i, i+1)
	}
	return i >= 0
}

// RequestAcks asks the replicas for their offsets at the end of the batch, once for all waiting clients.
func (s *State) RequestAcks() { s.acksWanted = true }

// TakeAcksWanted reports whether RequestAcks has been called since the last call.
func (s *State) TakeAcksWanted() bool {
	wanted := s.acksWanted
	s.acksWanted = false
	return wanted
}

// Acked counts the replicas that have executed the stream up to an offset.
func (s *State) Acked(offset int64) int64 {
	return s.countOnline(func(r *session.Replica) bool { return r.AckOffset >= offset })
}

// AckedInFile counts the replicas whose append-only file durably holds the stream up to an offset.
func (s *State) AckedInFile(offset int64) int64 {
	return s.countOnline(func(r *session.Replica) bool { return r.AckFileOffset >= offset })
}

// GoodReplicas counts the replicas that have acknowledged within min-replicas-max-lag.
func (s *State) GoodReplicas() int64 {
	now, lagMax := s.front.Now(), s.front.Config.MinReplicasMaxLag
	return s.countOnline(func(r *session.Replica) bool { return now.SecondsSince(r.AckMs) <= lagMax })
}

func (s *State) countOnline(match func(*session.Replica) bool) (n int64) {
	for _, cl := range s.replicas {
		if cl.Replica.State == session.ReplicaOnline && match(cl.Replica) {
			n++
		}
	}
	return n
}

// RefreshGoodReplicas sets or clears state.FewReplicas, according to min-replicas-to-write.
func (s *State) RefreshGoodReplicas() {
	c := s.front.Config
	applies := c.MinReplicasToWrite > 0 && c.MinReplicasMaxLag > 0 && !s.states.Any(state.Replica)
	s.states.Set(state.FewReplicas, applies && s.GoodReplicas() < c.MinReplicasToWrite)
}

// RoleEpoch returns the latest failover epoch that a REPLICAOF command has carried.
func (s *State) RoleEpoch() uint64 { return s.roleEpoch }

// SetRoleEpoch records the failover epoch that a REPLICAOF command has carried.
func (s *State) SetRoleEpoch(epoch uint64) { s.roleEpoch = epoch }
