package persist

import (
	"fmt"

	"valkey/server/cluster/routing"
	"valkey/server/cluster/slotjob"
	"valkey/server/cluster/slotmap"
	"valkey/server/snapshot"
	"valkey/store/rdb"
)

// auxOpenSlots is the aux field that lists the slots being migrated key by key. Only a replica reads it.
const auxOpenSlots = "cluster-slot-states"

// addSlots adds a cluster node's slot state to a snapshot's options: the slots being moved and, in a strict cluster,
// the shard's slot map.
func (s *server) addSlots(o *snapshot.Options) {
	if m := s.slotMap(); m != nil {
		o.Aux = append(o.Aux, snapshot.Aux{Name: rdb.AuxSlotMap, Value: m.String()})
	}
	mover := routing.MoverOf(&s.engine.Parts)
	if mover == nil {
		return
	}
	for _, j := range mover.Jobs().Imports() {
		o.Imports = append(o.Imports, rdb.SlotImport{Name: j.Name, Ranges: j.Ranges})
	}
	if open := mover.OpenSlots(); open != "" {
		o.Aux = append(o.Aux, snapshot.Aux{Name: auxOpenSlots, Value: open})
	}
}

// slotMap returns the shard's slot map, or nil unless the server belongs to a strict cluster.
func (s *server) slotMap() *slotmap.Map {
	if holder := routing.MapHolderOf(&s.engine.Parts); holder != nil {
		return holder.Map()
	}
	return nil
}

// HasSlotMap reports whether the data is that of a strict cluster's shard.
func (s *server) HasSlotMap() bool { return s.slotMap() != nil }

// CheckSameShard fails if a full sync with the given header would replace this shard's keys by another shard's. Strict
// mode alone would allow that after a FORCE in the other shard.
func (s *Storage) CheckSameShard(head snapshot.Head) error {
	own := s.slotMap()
	offered, _ := slotmap.Parse(head.SlotMap) // Without a readable map, the load judges the snapshot.
	if own == nil || offered.Shard == "" || offered.Shard == own.Shard || s.Keys() == 0 {
		return nil
	}
	return fmt.Errorf("this server has keys of the shard %s, and its primary belongs to the shard %s", own.Shard,
		offered.Shard)
}

// readSlotMap returns a snapshot's slot map, or nil if it has none. A standalone server may load a shard's dump, and
// ignores the map. Other servers in strict or cluster mode refuse the dump unless they are shards, since they would
// serve a part of the keys as if it were all.
func (s *server) readSlotMap(loaded snapshot.Loaded) (*slotmap.Map, error) {
	text, found := loaded.Aux[rdb.AuxSlotMap]
	switch holds := routing.MapHolderOf(&s.engine.Parts) != nil; {
	case !found, !holds && !s.config.ClusterEnabled && !s.strict():
		return nil, nil //nolint:nilnil // Most data has no map.
	case !holds:
		return nil, routing.ErrShardData
	}
	record, err := slotmap.Parse(text)
	if err != nil {
		return nil, err
	}
	return slotmap.Of(record), nil
}

// adoptSlotMap installs the slot map of newly loaded data, if the server is a shard of a strict cluster. m may be nil.
func (s *server) adoptSlotMap(m *slotmap.Map) {
	if holder := routing.MapHolderOf(&s.engine.Parts); holder != nil {
		holder.Load(m)
	}
}

// adoptSlots takes over the slot migrations recorded in a snapshot that has become the data. The engine lock is held.
func (s *server) adoptSlots(loaded snapshot.Loaded, fromPrimary bool) {
	tracker := routing.ImportTrackerOf(&s.engine.Parts)
	if tracker == nil {
		return
	}
	imports := make([]slotjob.Stored, len(loaded.Imports))
	for i, job := range loaded.Imports {
		imports[i] = slotjob.Stored(job)
	}
	tracker.Loaded(imports, loaded.Aux[auxOpenSlots], fromPrimary)
}
