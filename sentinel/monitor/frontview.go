package monitor

import (
	"net/netip"
	"slices"

	"valkey/internal/slot"
	"valkey/protocol/outlook"
	"valkey/protocol/shardlist"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/rehearsal"
)

// Answering returns the servers that answer this sentinel, by the addresses that clients get. Replicas that are never
// promoted are left out, since no front port needs them. The destinations of a move are included.
func (m *Monitor) Answering(name string) ([]ledger.Addr, bool) {
	return view(m, name, func(w *watch) (all []ledger.Addr) {
		for s := range w.fleet.Visible {
			if present(s) && s.Answers() && (s.IsPrimary() || s.Priority != 0) && !rehearsal.IsDestination(s) {
				all = append(all, w.fleet.Shown(s.Addr))
			}
		}
		return append(all, w.destinations()...)
	})
}

// Bypassing returns the servers that are the primary or could become it, and would then send a cluster's clients past
// their front port. A server that is down is judged by its last INFO, since it may return as it was.
func (m *Monitor) Bypassing(name string) ([]ledger.Addr, bool) {
	return view(m, name, func(w *watch) (all []ledger.Addr) {
		for s := range w.fleet.Visible {
			if s.InfoAt != 0 && !s.Profile.TellsShardPorts && (s.IsPrimary() || s.Priority != 0) {
				all = append(all, w.fleet.Shown(s.Addr))
			}
		}
		return all
	})
}

// Destinations returns the task that would come next in a move, and those of Answering that it could make the primary.
func (m *Monitor) Destinations(name string) (task string, servers []ledger.Addr) {
	if w := m.watches[name]; w != nil && w.fleet.IsMoving() {
		return rehearsal.NextTask(w.fleet), w.destinations()
	}
	return "", nil
}

func (w *watch) destinations() (all []ledger.Addr) {
	for _, s := range w.fleet.Replicas {
		if rehearsal.IsDestination(s) && s.Answers() {
			all = append(all, w.fleet.Shown(s.Addr))
		}
	}
	return all
}

// Stranded returns the front ports that have told a server that they reach no sentinel, in order.
func (m *Monitor) Stranded(name string) ([]netip.AddrPort, bool) {
	return view(m, name, func(w *watch) (all []netip.AddrPort) {
		for s := range w.fleet.Servers {
			if present(s) && s.Answers() {
				all = append(all, outlook.StrandedIn(s.InfoText)...)
			}
		}
		slices.SortFunc(all, netip.AddrPort.Compare)
		return slices.Compact(all)
	})
}

// ShardOf returns the shard identity from the INFO of the fleet's servers. A plain fleet has the zero identity.
// isKnown is false until their INFO shows which kind of fleet it is.
func (m *Monitor) ShardOf(name string) (shard shardlist.Identity, isKnown bool) {
	w := m.watches[name]
	if w == nil {
		return shard, false
	}
	if s := w.fleet.Shard(); s != nil {
		return shardlist.Identity{ID: s.ID, Sole: s.Owned == slot.Count && s.KnownShards == 1}, true
	}
	primary := w.fleet.Current() // A new replica of a shard stands alone until its first sync.
	return shard, primary.InfoAt != 0 && !primary.Loading && primary.Profile.Shard.StandsAlone()
}

// ShardsWith returns the watched shards of the cluster that the named primary is one of, or none.
func (m *Monitor) ShardsWith(name string) (shards []shardlist.Named) {
	own, _ := m.ShardOf(name)
	if own.ID == "" {
		return nil
	}
	for _, w := range m.inOrder() {
		if s := w.fleet.Shard(); s != nil && s.Cluster == own.Cluster() {
			shards = append(shards, shardlist.Named{ID: s.ID, Name: w.fleet.Name})
		}
	}
	return shards
}

// SlotsOf returns the slots that a shard was last seen to own.
func (m *Monitor) SlotsOf(name string) *slot.Set {
	if w := m.watches[name]; w != nil && w.fleet.Shard() != nil {
		return ownedBy(w.fleet.Shard())
	}
	return new(slot.Set)
}
