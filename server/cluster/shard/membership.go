package shard

import (
	"valkey/internal/slot"
	"valkey/protocol/shardlist"
	"valkey/server/cluster/slotmap"
	"valkey/server/cluster/topology"
	"valkey/server/repl"
)

// Obey carries out a sentinel's order, and returns the IDs of the listed nodes that this one has no links with. It
// implements routing.Shard.
func (s *Shard) Obey(o shardlist.Order) (unreached []string, err error) {
	switch m := s.rules.Map(); {
	case !slotmap.IsShardID(o.ID), m != nil && slotmap.ClusterOf(m.Shard) != o.Cluster():
		return nil, errOtherCluster
	case m == nil:
		s.expect(o.Identity)
	default:
		if err := s.repairView(o); err != nil {
			return nil, err
		}
	}
	bus := s.Node.Report()
	for _, n := range o.Nodes {
		if !bus.Linked(n.ID) {
			unreached = append(unreached, n.ID)
		}
	}
	return unreached, nil
}

func (s *Shard) repairView(o shardlist.Order) error {
	if o.Taken == s.Router.View().Myself.ID {
		if err := s.Node.Order(topology.Order{Verb: topology.RenewID}); err != nil {
			return err
		}
		s.Relink()
		s.Follow()
	}
	return s.Node.Order(topology.Order{Verb: topology.Introduce, Nodes: o.Nodes})
}

// Join makes this empty server part of a new shard of cluster, or of a new cluster if that is "" (SLOTMAP JOIN). It
// implements routing.Shard.
func (s *Shard) Join(cluster string) error {
	switch {
	case s.rules.Map() != nil:
		return errHasMap
	case s.Storage.Keys() > 0:
		return errHasKeys
	case !s.Config.Appendonly:
		return errNoAOF
	}
	s.expect(shardlist.Identity{ID: slotmap.NewShardID(cluster, repl.NewID()), Sole: cluster == ""})
	return nil
}

// expect makes a server without a slot map refuse all keys until it has one.
func (s *Shard) expect(shard shardlist.Identity) {
	s.expected = shard
	s.Follow()
}

// foundExpected writes the first slot map of the expected shard, once this server is the primary. A sole shard takes
// all slots, as an emptied fleet begins again. Any other takes none: its slots may have moved, and an operator has to
// decide whether they serve without their keys. Keys that it has are hidden until then.
func (s *Shard) foundExpected() {
	if s.expected.ID == "" || s.mayOrder() != nil {
		return
	}
	first := slotmap.Adoption(s.expected.ID)
	if !s.expected.Sole {
		var withKeys slot.Set
		for n := range slot.Count {
			if s.Engine.Keyspace.SlotKeys(n) > 0 {
				withKeys.Add(n)
			}
		}
		first = slotmap.Hiding(s.expected.ID, &withKeys)
	}
	if err := s.found(first); err != nil && s.mayComplain(s.Engine.Now()) {
		s.Log.Warn().Err(err).Msg("This server belongs to a shard, and serves no key until it can record a slot map")
	}
}
