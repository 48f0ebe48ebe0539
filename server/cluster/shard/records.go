package shard

import (
	"valkey/internal/slot"
	"valkey/server/cluster/slotmap"
	"valkey/server/engine/state"
	"valkey/server/repl"
)

// Write applies record to the slot map and appends it to the replication stream. The keys of the slots that it gives up
// are deleted in the same transaction, so no replica or AOF has one change without the other.
func (s *Shard) Write(record slotmap.Record) {
	log := s.Engine.Effects
	log.Hold()
	log.RecordWords("CLUSTER", "SYNCSLOTS", "MAP", record.String())
	s.rules.Write(s.now(), record)
	s.Follow() // Redirect blocked clients before their keys are deleted.
	s.Router.DropSlots(record.Dropped())
	log.Release()
	if !log.Held() {
		log.Propagate(true)
	}
	s.syncOwed = true
	s.Engine.Repl.RequestAcks()
}

// mark writes a slot map record that changes nothing, which makes every server of the in-sync set fsync its AOF.
func (s *Shard) mark() { s.Write(slotmap.Record{Shard: s.rules.Map().Shard}) }

// Replay applies a change of the slot map from the replication stream or the AOF. It implements routing.Shard.
func (s *Shard) Replay(record slotmap.Record) {
	s.rules.Replay(record)
	s.Engine.States.Set(state.Unsharded, false) // The replayed commands that follow were executed in cluster mode.
	s.syncOwed = !s.Engine.States.Any(state.Loading)
	s.Follow()
}

// Load replaces the slot map with that of a snapshot that was just loaded. m may be nil. It implements routing.Shard.
func (s *Shard) Load(m *slotmap.Map) {
	s.rules.Load(m)
	if m != nil {
		s.Engine.States.Set(state.Unsharded, false)
	}
	s.Follow()
}

// Adopt turns a primary that is not yet sharded into the first shard of a strict cluster (SLOTMAP ADOPT). It implements
// routing.Shard.
func (s *Shard) Adopt() error {
	if !s.Engine.States.Any(state.Unsharded) && s.rules.Map() == nil && !s.expected.Sole {
		return errHasBeenShard
	}
	return s.found(slotmap.Adoption(slotmap.NewShardID("", repl.NewID())))
}

// Create makes this empty primary a new shard of the given strict cluster, without slots (SLOTMAP CREATE). It
// implements routing.Shard.
func (s *Shard) Create(cluster string) error {
	if s.rules.Map() == nil && s.Storage.Keys() > 0 {
		return errHasKeys
	}
	return s.found(slotmap.Record{Shard: slotmap.NewShardID(cluster, repl.NewID())})
}

// found makes this primary a shard of a strict cluster, by writing the first record of its slot map.
func (s *Shard) found(first slotmap.Record) error {
	switch err := s.mayOrder(); {
	case s.rules.Map() != nil:
		return errHasMap
	case err != nil:
		return err
	case !s.Config.Appendonly:
		return errNoAOF
	}
	for _, cl := range s.Engine.Repl.Replicas() {
		if cl.Replica.WouldIgnoreMap() {
			return errReplicaUnready(cl)
		}
	}
	s.Write(first)
	s.meetMs = s.Engine.Now() + meetAfterMs
	s.Log.Info().Str("shard", first.Shard).Int("slots", s.rules.Map().Owned.Len()).
		Msg("This fleet is a shard of a strict cluster from now on")
	return nil
}

// Claim makes this shard the owner of slots at an operator's request (SLOTMAP CLAIM). It implements routing.Shard.
func (s *Shard) Claim(slots *slot.Set, version uint64) error {
	m := s.rules.Map()
	switch err := s.mayOrder(); {
	case m == nil:
		return errNoMap
	case err != nil:
		return err
	case s.Mover.Jobs().Moving(slots):
		return errMoving
	}
	claim, err := m.Claim(slots, version)
	if err != nil {
		return err
	}
	s.Write(claim)
	s.Log.Info().Str("slots", slot.RangesText(slots.Ranges())).Uint64("version", version).
		Msg("An operator has made this shard the owner of slots")
	return nil
}

// mayOrder returns why an operator cannot change the slot map on this server now, or nil.
func (s *Shard) mayOrder() error {
	switch now := s.now(); {
	case s.Engine.States.Any(state.Replica):
		return errOnReplica
	case !now.MayRecord || !now.Serves:
		return errNotLeading
	}
	return nil
}
