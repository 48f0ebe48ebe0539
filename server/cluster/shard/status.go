package shard

import (
	"valkey/internal/slot"
	"valkey/server/cluster/routing"
	"valkey/server/cluster/slotmap"
	"valkey/server/engine/state"
)

// Status implements routing.Shard.
func (s *Shard) Status() routing.ShardStatus {
	me := s.Router.View().Myself
	st := routing.ShardStatus{
		State: "shard", NodeID: me.ID, AnnouncedIP: s.Config.ClusterAnnounceIp, BusPort: me.BusPort,
		LinksDigest: int64(s.Node.Report().LinksDigest()),
	}
	switch states := &s.Engine.States; {
	case states.Any(state.Unsharded):
		st.State = "fleet"
	case states.Any(state.Adopted):
		st.State = "adopted"
	}
	m := s.rules.Map()
	if m == nil {
		return st
	}
	_, syncing := s.rules.Syncing()
	st.Cluster, st.ID = slotmap.ClusterOf(m.Shard), m.Shard
	st.KnownShards = 1 + len(s.otherShards())
	st.Ranges, st.Owned = m.Owned.Ranges(), m.Owned.Len()
	st.Synced = !syncing
	st.Prepared = m.Prepared.Len()
	for n := range s.unsettled.overdue.All() {
		if !s.Router.View().Unplaced.Has(n) { // The sentinels name a missing address as a gap in the bus.
			st.Unsettled++
		}
	}
	st.Superseded = s.kept().Len()
	st.Exporting, st.Importing = s.moving()
	for _, cl := range s.Engine.Repl.Replicas() {
		if s.unmet(cl.Replica) {
			st.UnmetReplicas++
		}
	}
	return st
}

// moving counts the slots that running jobs are exporting and importing.
func (s *Shard) moving() (exporting, importing int) {
	var out, in slot.Set
	for _, j := range s.Mover.Jobs().All() {
		switch {
		case j.Ended():
		case j.Export:
			out.Join(j.Slots)
		default:
			in.Join(j.Slots)
		}
	}
	return out.Len(), in.Len()
}
