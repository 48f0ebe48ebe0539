package cluster

import (
	"valkey/server/cluster/core"
	"valkey/server/cluster/routing"
	"valkey/server/cluster/topology"
	"valkey/server/repl"
)

// observed is what the Node remembers of the server between steps of the cluster's state machine.
type observed struct {
	// loaded is set once the startup load has ended.
	loaded bool
	// changes is Keyspace.OwnChanges at the end of the startup load.
	changes int64

	// offset is the replication offset at the last step.
	offset int64
	// followers is the number of connected replicas at the last step.
	followers int
	// acks is a buffer that each step reuses.
	acks []topology.Ack
}

// now returns the current time and server state, which the cluster's state machine takes with every step.
func (n *Node) now() core.Now {
	e, seen := n.Engine, &n.seen
	seen.offset = e.History.Offset()
	seen.followers = len(e.Repl.Replicas())
	seen.acks = routing.AppendAcks(seen.acks[:0], &e.Parts)
	clocks := e.Clocks()
	now := core.Now{
		Ms: clocks.Instant(), Clocks: clocks, Loading: !seen.loaded, Acks: seen.acks,
		Busy: e.Busy() || n.joined() && !seen.loaded, Grants: n.Mover.Jobs().Grants(),
		Deciding: n.Mover.Jobs().Deciding(), Written: seen.loaded && e.Keyspace.OwnChanges() != seen.changes,
	}
	if n.Shard != nil {
		now.Shard = n.Shard.Standing()
	}
	up, heardMs, isReplica := n.Server.Contact()
	if isReplica {
		now.Following, now.PrimaryHeardMs = up, heardMs
		now.CopyAccepted, now.CopyRefusedMs = n.Server.CopyVerdict()
		loading, received := n.Server.Loading()
		now.Copying = loading && seen.loaded
		now.Busy = now.Busy || received // Following another primary would abort the load, and leave the replica empty.
	}
	now.Offset = announcedOffset(e.History, isReplica)
	return now
}

// replicationChanged reports whether the offset or the number of replicas has changed enough that the cluster's state
// machine must be polled before the next tick.
func (n *Node) replicationChanged() bool {
	if n.Shard != nil { // A strict cluster has no elections that depend on replication.
		return false
	}
	return n.Engine.History.Offset()-n.seen.offset >= core.AckBytes || len(n.Engine.Repl.Replicas()) != n.seen.followers
}

// announcedOffset returns the replication offset that the node gossips, by which replicas are ranked in elections. It
// is 0 for a replica that has dropped its data for an unfinished full sync. After a replicated command has failed here,
// it stays at that command's offset, so the replicas that ran the command rank higher.
func announcedOffset(h *repl.History, isReplica bool) int64 {
	if isReplica && !h.Active() {
		return 0
	}
	if missed := h.Missed(); missed.Commands > 0 {
		return max(missed.Offset, 1)
	}
	return h.Offset()
}
