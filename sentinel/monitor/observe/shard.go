package observe

import (
	"strings"

	"valkey/internal/slot"
	"valkey/protocol/shardlist"
)

// Shard is what a server's INFO says of its part in a strict cluster. It is zero for any other server.
type Shard struct {
	// State is "fleet" until the server has a slot map. It is then "adopted" while it still serves non-cluster clients
	// too, and otherwise "shard".
	State string
	// Cluster and ID identify the cluster and the shard. Both are empty without a slot map.
	Cluster, ID string
	// Ranges are the slots that the shard owns, in the text form of package slot.
	Ranges string

	// MapSynced is set if the slot map is on the disks of the whole in-sync set.
	MapSynced bool
	// Unheard is set if no server has shown a slot map, so that only Cluster and ID are known, from the ledger.
	Unheard bool

	// NodeID is the server's identity on the cluster bus. Releases that take no [shardlist.Order] do not show it.
	NodeID string
	// AnnouncedIP is the value of cluster-announce-ip.
	AnnouncedIP string
	BusPort     uint16
	// LinksDigest changes when the server gains or loses its links with a node.
	LinksDigest uint64

	// KnownShards is how many shards the server knows, its own included.
	KnownShards   int
	UnmetReplicas int

	// Owned, Exporting, Importing, Prepared, Unsettled and Superseded count the shard's slots in each state.
	// docs/reference/monitoring.md explains the states, under shard_slots and the INFO fields after it.
	Owned, Exporting, Importing, Prepared, Unsettled, Superseded int
}

// StandsAlone reports whether the server acts as a standalone one.
func (s *Shard) StandsAlone() bool { return s.State == "" || s.State == "fleet" }

func (s *Shard) readLine(key, value string) {
	count := func() int { return int(min(unsigned(value), slot.Count)) }
	switch key {
	case "shard_state":
		s.State = excerpt(value)
	case "shard_cluster":
		s.Cluster = shardID(value)
	case "shard_id":
		s.ID = shardID(value)
	case "shard_map_synced":
		s.MapSynced = value == "1"
	case "shard_node_id":
		if shardlist.IsID(value) {
			s.NodeID = strings.Clone(value) // The ID may be kept for longer than the text of INFO.
		}
	case "shard_announced_ip":
		s.AnnouncedIP = excerpt(value)
	case "shard_bus_port":
		s.BusPort = uint16(unsigned(value))
	case "shard_links_digest":
		s.LinksDigest = unsigned(value)
	case "shard_slot_ranges":
		s.Ranges = value
	case "shard_known_shards":
		s.KnownShards = count()
	case "shard_unmet_replicas":
		s.UnmetReplicas = count()
	case "shard_slots":
		s.Owned = count()
	case "shard_exporting_slots":
		s.Exporting = count()
	case "shard_importing_slots":
		s.Importing = count()
	case "shard_prepared_slots":
		s.Prepared = count()
	case "shard_unsettled_slots":
		s.Unsettled = count()
	case "shard_superseded_slots":
		s.Superseded = count()
	}
}

// shardID returns the ID of a shard or a cluster, or "" if the text is malformed.
func shardID(text string) string {
	if len(text) > runIDBytes || !alphanumeric(text) {
		return ""
	}
	return text
}

// Shard returns what the primary's INFO says about the fleet's slots, or nil if the fleet is not a shard of a strict
// cluster. If the primary is down or has no slot map, the latest INFO of any server with a map is used, however old,
// and otherwise the ledger.
func (f *Fleet) Shard() *Shard {
	var last *Server
	if primary := f.Current(); primary.Profile.Shard.ID != "" {
		if !primary.Down() {
			return &primary.Profile.Shard
		}
		last = primary
	}
	for s := range f.Servers {
		if !s.Hidden && s.Profile.Shard.ID != "" && (last == nil || s.InfoAt > last.InfoAt) {
			last = s
		}
	}
	switch {
	case last != nil:
		return &last.Profile.Shard
	case f.Agreed != nil && f.Agreed.Shard.ID != "":
		return &Shard{Cluster: f.Agreed.Shard.Cluster(), ID: f.Agreed.Shard.ID, Unheard: true}
	}
	return nil
}
