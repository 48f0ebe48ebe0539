package routing

import (
	"context"

	"valkey/internal/slot"
	"valkey/protocol/shardlist"
	"valkey/server/cluster/slotmap"
	"valkey/server/engine"
)

// MapHolder keeps the slot map that belongs to a server's data. It is a Shard, or a stand-in in the temporary server
// that turns a shard's AOF into a dump.
type MapHolder interface {
	// Map returns the slot map, or nil if the server has none yet.
	Map() *slotmap.Map
	// Load replaces the map with that of a snapshot that was just loaded. m may be nil.
	Load(m *slotmap.Map)
	// Replay applies a change of the map from the replication stream or the AOF.
	Replay(record slotmap.Record)
}

// MapHolderOf returns the server's MapHolder, or nil if its data cannot have a slot map.
func MapHolderOf(server *engine.Parts) MapHolder { return engine.Feature[MapHolder](server) }

// Shard is what commands need from a server's shard in a strict cluster. Errors are replies for the client.
type Shard interface {
	MapHolder

	// Adopt, Create, Join and Claim are the subcommands of SLOTMAP.
	Adopt() error
	Create(cluster string) error
	Join(cluster string) error
	Claim(slots *slot.Set, version uint64) error
	// Answer returns the slot map in reply to CLUSTER SYNCSLOTS ASK, which the shard named by asker has sent about the
	// given slots.
	Answer(asker string, slots *slot.Set) (*slotmap.Map, error)
	// Relay is for CLUSTER SYNCSLOTS RELAY on a replica. It returns a function that gets the primary's Answer within a
	// bounded time, and must be called without the engine lock.
	Relay(asker string, slots *slot.Set) (ask func(context.Context) (slotmap.Record, error), err error)
	// Obey carries out a sentinel's order, and returns the IDs for its reply.
	Obey(o shardlist.Order) (unreached []string, err error)

	// Status returns the shard's state for INFO.
	Status() ShardStatus
}

// ShardOf returns a server's shard, or nil outside a strict cluster.
func ShardOf(server *engine.Parts) Shard { return engine.Feature[Shard](server) }

// ShardStatus is the state of a strict cluster's node, for INFO. The counts from Owned to Superseded are of slots.
type ShardStatus struct {
	// State is "fleet" (no slot map yet), "adopted" (the only shard, made from a fleet) or "shard".
	State string
	// NodeID, AnnouncedIP and BusPort let the sentinels introduce this node to others. AnnouncedIP may be empty.
	NodeID, AnnouncedIP string
	BusPort             int
	// LinksDigest is that of [Report].
	LinksDigest int64
	// UnmetReplicas counts this server's replicas that are not yet known on the cluster bus.
	UnmetReplicas int
	// KnownShards includes this shard.
	KnownShards int

	Cluster, ID string
	// Ranges are the owned slots.
	Ranges []slot.Range
	// Synced is set unless a change of the slot map has yet to reach the disk of a server in the in-sync set.
	Synced bool

	Owned, Exporting, Importing, Prepared int
	// Unsettled counts the slots whose commands are refused, because no server for them became known in time.
	Unsettled int
	// Superseded counts the slots that another shard has a newer version of, and that still have keys here.
	Superseded int
}
