package routing

import (
	"valkey/frontend/session"
	"valkey/internal/slot"
	"valkey/server/cluster/topology"
	"valkey/server/engine"
	"valkey/server/engine/observe"
)

// SlotUsage is what the commands for a slot have cost since the slot came to this shard.
type SlotUsage struct{ Us, BytesIn, BytesOut int64 }

// multiBytes is the size of the MULTI command in RESP.
const multiBytes = len("*1\r\n$5\r\nMULTI\r\n")

// Usage returns the usage of a slot.
func (r *Router) Usage(n int) SlotUsage {
	if r.usage == nil {
		return SlotUsage{}
	}
	return r.usage[n]
}

func (r *Router) usageOf(n int) *SlotUsage {
	if r.usage == nil {
		r.usage = make([]SlotUsage, slot.Count)
	}
	return &r.usage[n]
}

// forgetMoved zeroes the usage of the slots that this shard has gained or lost, going from had to has.
func (r *Router) forgetMoved(had, has *topology.Slots) {
	for n := range r.usage {
		if had.Has(n) != has.Has(n) {
			r.usage[n] = SlotUsage{}
		}
	}
}

// locateForStats finds the slot to charge for a command from the primary's stream. A cross-slot command is charged to
// no slot.
func (r *Router) locateForStats(c *engine.Call) engine.Verdict {
	if c.Config.ClusterSlotStatsEnabled {
		_, _ = r.locate(c)
	}
	return engine.Proceed()
}

// finished charges a completed command to its slot, and clears the client's Route.
func (r *Router) finished(done *observe.Completion) {
	cl := done.Client
	cl.Route.BytesIn += done.RequestBytes
	if cl.Block != nil {
		return
	}
	if cl.Route.Keyed && r.server.Config.ClusterSlotStatsEnabled {
		if done.Cmd.Is("exec") {
			cl.Route.BytesIn += multiBytes // MULTI's slot was not known when it arrived.
		}
		r.countUsage(done)
	}
	asks := cl.Route.Asking && (cl.Multi != nil || done.Cmd != nil && done.Cmd.Is("asking"))
	cl.Route = session.Route{Asking: asks}
}

// unblocked is like finished, for a blocked command that has ended without running again.
func (r *Router) unblocked(done *observe.Completion) {
	if done.Client.Route.Keyed && r.server.Config.ClusterSlotStatsEnabled {
		r.countUsage(done)
	}
	done.Client.Route = session.Route{}
}

// countUsage adds a command's time and traffic to its slot's statistics. The slot is charged the whole microseconds by
// which the command's total time has just grown, so that slot and command totals agree despite rounding.
func (r *Router) countUsage(done *observe.Completion) {
	cl, totalNs := done.Client, r.server.Metrics.Of(done.Cmd.ID).Ns
	u := r.usageOf(cl.Route.Slot)
	u.Us += totalNs/1000 - (totalNs-done.Ns)/1000
	u.BytesIn += int64(cl.Route.BytesIn)
	if !cl.Replays {
		u.BytesOut += int64(done.ReplyBytes + done.EffectBytes*len(r.server.Repl.Replicas()))
	}
}

// Deliver sends a message to a server's subscribers of a channel or shard channel, and returns how many got it.
func Deliver(server *engine.Parts, channel, message []byte, shard bool) int {
	if !shard {
		return server.Front.Publish(channel, message)
	}
	return countDeliveries(server, channel, message, server.Front.PublishShard(channel, message))
}

// DeliverLocal is Deliver for a module's message, which the replication stream does not carry.
func DeliverLocal(server *engine.Parts, channel, message []byte, shard bool) int {
	if !shard {
		return server.Front.PublishLocal(session.FromModules, session.Channel, channel, message)
	}
	n := server.Front.PublishLocal(session.FromModules, session.Shard, channel, message)
	return countDeliveries(server, channel, message, n)
}

// countDeliveries charges a shard channel's slot for n deliveries of a message, and returns n.
func countDeliveries(server *engine.Parts, channel, message []byte, n int) int {
	if r := Of(server); n > 0 && r != nil && server.Config.ClusterSlotStatsEnabled {
		r.usageOf(slot.Of(channel)).BytesOut += int64(n * shardMessageBytes(channel, message))
	}
	return n
}

// shardMessageBytes is the size of a message as a subscriber of a shard channel gets it.
func shardMessageBytes(channel, message []byte) int {
	n := len("*3\r\n$8\r\nsmessage\r\n")
	for _, size := range [...]int{len(channel), len(message)} {
		n += len("$0\r\n\r\n") + size
		for ; size >= 10; size /= 10 {
			n++
		}
	}
	return n
}
