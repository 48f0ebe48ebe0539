package engine

import (
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/slot"
	"valkey/server/cluster/topology"
)

// Clustered reports whether the server is a node of a cluster: whether it has been given a topology.
func (e *Engine) Clustered() bool { return e.router.view != nil }

// ClusterView is the topology that commands are routed by; nil outside cluster mode.
func (e *Engine) ClusterView() *topology.View { return e.router.view }

// SetTopology routes commands by a view from now on. Clients that wait for keys, or listen to shard channels, of a slot
// that is no longer served here are told so. The store must keep its keys by slots.
func (e *Engine) SetTopology(v *topology.View) {
	old := e.router.view
	e.router.e, e.router.view = e, v
	e.SetGate(gateCluster, true)
	if old == nil {
		return
	}
	if e.Mover != nil {
		e.Mover.Review()
	}
	had, has := &old.Myself.Shard().Slots, &v.Myself.Shard().Slots
	moved := *had != *has
	if moved {
		e.slotStats.forgetMoved(had, has)
		e.DropShardChannels(func(channel []byte) bool { return !has.Has(slot.Of(channel)) })
	}
	if moved || !v.OK || old.Myself.Replica != v.Myself.Replica || len(old.Importing) > 0 {
		e.redirectWaiting()
	}
}

// redirectWaiting ends the waits for keys that can no longer be served here.
func (e *Engine) redirectWaiting() {
	if e.blocked.names == 0 {
		return
	}
	for cl := range e.Clients.All {
		if b := cl.Block; b != nil && b.Kind == session.BlockKeys {
			if err := e.router.routeWaiting(cl); err != nil {
				e.Unblock(cl, err)
			}
		}
	}
}

// routeAgain routes a command that runs again after a wait: its key may have been migrated meanwhile.
func (e *Engine) routeAgain(c *Call) error {
	if !e.Clustered() {
		return nil
	}
	return e.router.route(c, c.flags)
}

// Deliver sends a message to this server's subscribers of a channel or shard channel, and returns how many got it.
func (e *Engine) Deliver(channel, message []byte, shard bool) int {
	if !shard {
		return e.Publish(channel, message)
	}
	n := e.PublishShard(channel, message)
	if n > 0 && e.Clustered() && e.Config.ClusterSlotStatsEnabled {
		e.slotStats.of(slot.Of(channel)).BytesOut += int64(n * shardMessageBytes(channel, message))
	}
	return n
}

// ClusterLinkBytes is what waits to be sent on the links of the bus.
func (e *Engine) ClusterLinkBytes() (n int64) {
	if e.Cluster == nil {
		return 0
	}
	for _, l := range e.Cluster.Report().Links() {
		n += l.QueuedBytes
	}
	return n
}

// sentByPrimaries reports whether a subcommand of CLUSTER is one that a primary puts into its stream.
func sentByPrimaries(cmd *command.Decl) bool {
	switch cmd.FullName {
	case "cluster|setslot", "cluster|flushslot", "cluster|failover", "cluster|syncslots":
		return true
	}
	return false
}
