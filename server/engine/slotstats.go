package engine

import (
	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/internal/slot"
	"valkey/server/cluster/topology"
)

// SlotUsage is what the commands for a slot have cost since it came to this shard.
type SlotUsage struct{ Us, BytesIn, BytesOut int64 }

// slotStats has the usage of each slot; nil until cluster-slot-stats-enabled has counted something.
type slotStats []SlotUsage

func (s *slotStats) of(n int) *SlotUsage {
	if *s == nil {
		*s = make(slotStats, slot.Count)
	}
	return &(*s)[n]
}

// forgetMoved zeroes the slots that are in only one of two sets.
func (s *slotStats) forgetMoved(had, has *topology.Slots) {
	for n := range *s {
		if had.Has(n) != has.Has(n) {
			(*s)[n] = SlotUsage{}
		}
	}
}

// SlotUsage returns the usage of a slot.
func (e *Engine) SlotUsage(n int) SlotUsage {
	if e.slotStats == nil {
		return SlotUsage{}
	}
	return e.slotStats[n]
}

// finishRoute closes the routing of a client's command, whose reply begins at mark and whose effects are still pending.
func (e *Engine) finishRoute(c *Call, mark int) {
	cl := c.Client
	cl.Route.BytesIn += c.Size
	if cl.Block != nil {
		return
	}
	if cl.Route.Keyed && e.Config.ClusterSlotStatsEnabled {
		if isTop(c.Cmd, "exec") {
			cl.Route.BytesIn += len(wireMulti) // whose slot was not known when it came
		}
		e.countUsage(cl, &e.PerCommand[c.Cmd.ID], e.LastNs-c.StartNs, bytesSince(c.Reply, mark)+e.replicatedBytes(c))
	}
	asks := cl.Route.Asking && (cl.Multi != nil || c.Cmd != nil && isTop(c.Cmd, "asking"))
	cl.Route = session.Route{Asking: asks}
}

// endRoute is finishRoute for a wait that has ended without its command running again.
func (e *Engine) endRoute(cl *session.Client, of *CommandStats, ns int64, mark int) {
	if cl.Route.Keyed && e.Config.ClusterSlotStatsEnabled {
		e.countUsage(cl, of, ns, bytesSince(&cl.W, mark))
	}
	cl.Route = session.Route{}
}

// countUsage adds a command whose time is in its statistics already. The slot gets the microseconds by which those have
// grown, so that both add up to the same.
func (e *Engine) countUsage(cl *session.Client, of *CommandStats, ns int64, bytesOut int) {
	u := e.slotStats.of(cl.Route.Slot)
	u.Us += of.Ns/1000 - (of.Ns-ns)/1000
	u.BytesIn += int64(cl.Route.BytesIn)
	if !cl.Obeyed {
		u.BytesOut += int64(bytesOut)
	}
}

// replicatedBytes is what the pending effects of a command add to the links of all replicas.
func (e *Engine) replicatedBytes(c *Call) int {
	n := len(e.pending.wire)
	if len(e.pending.list) > 1 && !unrelated(c) {
		n += len(wireMulti) + len(wireExec)
	}
	return n * len(e.Followers)
}

// bytesSince is the size of the reply that begins at mark, with the values that are sent from where they lie.
func bytesSince(w *resp.Writer, mark int) int {
	n := max(len(w.Buf)-mark, 0)
	for i := len(w.Shared) - 1; i >= 0 && w.Shared[i].At > mark; i-- {
		n += len(w.Shared[i].Bytes)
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
