package members

import (
	"slices"
	"time"

	"valkey/internal/slot"
	"valkey/protocol/shardlist"
	"valkey/protocol/syncset"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/monitor/verdict"
)

// Registrar proposes the [ledger.Members] records of one fleet.
//
// Sentinels that see different servers must not undo each other's records. So a server is added only while the agreed
// in-sync set names it, and dropped only while that does not. Only INFO from after the last record counts.
type Registrar struct {
	Judge *verdict.Judge

	turn       verdict.Turn
	recordedAt time.Duration
}

// Applied notes that the ledger has applied a Members record.
func (r *Registrar) Applied() { r.recordedAt = r.Judge.Fleet.Now }

// Run proposes a record if the fleet differs from the last one. It never holds up the entries of a failover.
func (r *Registrar) Run() {
	j, f := r.Judge, r.Judge.Fleet
	if f.Agreed == nil || f.Failover() != nil {
		return
	}
	shard := r.observed()
	if r.turn.Come(f, !shard.Equal(f.Agreed.Shard), 0) && j.Proposer.Ready() {
		j.Proposer.Offer(&ledger.Members{Ref: f.Agreed.Ref, Shard: shard})
	}
}

func (r *Registrar) isFresh(s *observe.Server) bool {
	return isRunning(s) && s.InfoAsked > r.recordedAt
}

// observed returns the record that the fleet should have. It outlasts the loss of the slot map, unless the fleet goes
// on as a plain one; see [MayStandAlone].
func (r *Registrar) observed() shardlist.Shard {
	f, o := r.Judge.Fleet, r.Judge.Owner
	account := &f.Primary.Profile.Shard
	switch serves := o.Leased() || !o.Active; {
	case !r.isFresh(f.Primary) || !serves:
		return f.Agreed.Shard
	case account.StandsAlone() && account.NodeID == "" && f.Agreed.Shard.Sole:
		return shardlist.Shard{}
	case !shardlist.IsID(account.ID) || !account.MapSynced:
		return f.Agreed.Shard
	}
	shard := shardlist.Shard{Servers: r.servers(account.ID)}
	shard.ID, shard.Sole = account.ID, account.Owned == slot.Count && account.KnownShards == 1
	for !shard.Equal(f.Agreed.Shard) && len(shard.String()) > ledger.MembersBytesMax {
		shard.Servers = shard.Servers[:len(shard.Servers)-1]
	}
	return shard
}

// servers returns the recorded servers, brought up to date.
func (r *Registrar) servers(shard string) []shardlist.Server {
	f := r.Judge.Fleet
	set := f.Agreed.Sync.Set
	var seen []shardlist.Server
	for _, m := range set.Members {
		if s := f.ServerAt(m.Address); s != nil && r.isFresh(s) && s.Profile.Shard.ID == shard && nodeID(s) != "" {
			seen = append(seen, shardlist.Server{NodeID: nodeID(s), Address: m.Address})
		}
	}
	isOutdated := func(old shardlist.Server) bool {
		if slices.ContainsFunc(set.Members, func(m syncset.Member) bool { return m.Address == old.Address }) {
			return slices.ContainsFunc(seen, func(s shardlist.Server) bool { return s.Address == old.Address && s != old })
		}
		return f.ServerAt(old.Address) == nil || hasNode(seen, old.NodeID)
	}
	servers := slices.DeleteFunc(slices.Clone(f.Agreed.Shard.Servers), isOutdated)
	for _, s := range seen {
		if !hasNode(servers, s.NodeID) {
			servers = append(servers, s)
		}
	}
	return servers
}

func hasNode(servers []shardlist.Server, id string) bool {
	return slices.ContainsFunc(servers, func(s shardlist.Server) bool { return s.NodeID == id })
}
