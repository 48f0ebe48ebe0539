package info

import (
	"valkey/frontend/session/report"
	"valkey/internal/slot"
	"valkey/server/cluster/routing"
)

var clusterFields = []field{{"cluster_enabled", func(r *reading) any { return r.Clustered() }}}

// shardFields follow clusterFields on a node of a strict cluster.
var shardFields = []report.Field[*routing.ShardStatus]{
	{Name: "shard_state", Value: func(s *routing.ShardStatus) any { return s.State }},
	{Name: "shard_bus_port", Value: func(s *routing.ShardStatus) any { return s.BusPort }},
	{Name: "shard_cluster", Value: func(s *routing.ShardStatus) any { return s.Cluster }},
	{Name: "shard_id", Value: func(s *routing.ShardStatus) any { return s.ID }},
	{Name: "shard_known_shards", Value: func(s *routing.ShardStatus) any { return s.KnownShards }},
	{Name: "shard_unmet_replicas", Value: func(s *routing.ShardStatus) any { return s.UnmetReplicas }},
	{Name: "shard_map_synced", Value: func(s *routing.ShardStatus) any { return s.Synced }},
	{Name: "shard_slot_ranges", Value: func(s *routing.ShardStatus) any { return slot.RangesText(s.Ranges) }},
	{Name: "shard_slots", Value: func(s *routing.ShardStatus) any { return s.Owned }},
	{Name: "shard_exporting_slots", Value: func(s *routing.ShardStatus) any { return s.Exporting }},
	{Name: "shard_importing_slots", Value: func(s *routing.ShardStatus) any { return s.Importing }},
	{Name: "shard_prepared_slots", Value: func(s *routing.ShardStatus) any { return s.Prepared }},
	{Name: "shard_unsettled_slots", Value: func(s *routing.ShardStatus) any { return s.Unsettled }},
	{Name: "shard_superseded_slots", Value: func(s *routing.ShardStatus) any { return s.Superseded }},
	{Name: "shard_node_id", Value: func(s *routing.ShardStatus) any { return s.NodeID }},
	{Name: "shard_announced_ip", Value: func(s *routing.ShardStatus) any { return s.AnnouncedIP }},
	{Name: "shard_links_digest", Value: func(s *routing.ShardStatus) any { return s.LinksDigest }},
}

// routerFields follow shardFields.
var routerFields = []field{{"shard_stray_calls", func(r *reading) any { return routing.Of(r.Parts).Strays() }}}

// cluster appends the rows of the Cluster section.
func cluster(r *reading, b []byte) []byte {
	b = report.Rows(b, clusterFields, r)
	if shard := routing.ShardOf(r.Parts); shard != nil {
		b = report.Rows(b, shardFields, new(shard.Status()))
		b = report.Rows(b, routerFields, r)
	}
	return b
}

// clusterInfo appends the Cluster Info section, which has the same text as CLUSTER INFO.
func clusterInfo(r *reading, b []byte) []byte {
	if routing.BusOf(r.Parts) == nil {
		return b
	}
	return append(b, routing.BusOf(r.Parts).Report().Info()...)
}
