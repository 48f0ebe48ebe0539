package routing

import (
	"valkey/frontend/session"
	"valkey/internal/slot"
	"valkey/server/engine"
)

// This file has the routing of a kept session that arrives from another primary. The requests that rebuild it were
// routed once before. Since then their slots may have moved, and all its shard channels now come in one request.

// rebuildsSession reports whether c restores an open transaction or sharded subscriptions. A refusal would end the
// session, so the slots are left to EXEC and to DropMovedChannels.
func rebuildsSession(c *engine.Call) bool {
	kept := c.Client.Kept
	return kept != nil && kept.Arrival != nil && (c.Queueing() || c.Cmd.Is("ssubscribe"))
}

// DropMovedChannels is due when a session has arrived and has been sent the messages that it had missed. It ends the
// sharded subscriptions of other shards' slots, as SetTopology does for the clients that are present during a move.
func DropMovedChannels(server *engine.Parts, cl *session.Client) {
	if v := View(server); v != nil {
		server.Front.DropShardChannelsOf(cl, func(channel []byte) bool {
			return !v.Myself.Shard().Slots.Has(slot.Of(channel))
		})
	}
}
