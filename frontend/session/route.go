package session

import (
	"slices"

	"valkey/frontend/resp"
)

// Route is the routing state that a cluster node keeps for a client's command until it is answered.
type Route struct {
	// Slot is the hash slot of the command's keys, if Keyed is set.
	Slot  int
	Keyed bool
	// Asking says that ASKING preceded the command or its transaction.
	Asking bool
	// BytesIn is the size of the request.
	BytesIn int
	// Replicated says that the command (CLUSTER SETSLOT) has waited for the replicas to run it first, and that this node
	// now runs it.
	Replicated bool
}

// SlotLink says which end of an atomic slot migration a client stands for.
type SlotLink uint8

// The ends of a slot migration.
const (
	NoSlotLink SlotLink = iota
	SlotImport          // on the target, the connection from the source
	SlotExport          // on the source, the connection to the target
)

// DropShardChannels ends all subscriptions to the shard channels for which lost returns true, and notifies each
// subscriber as if it had sent SUNSUBSCRIBE.
func (f *Front) DropShardChannels(lost func(channel []byte) bool) {
	for _, t := range slices.Clone(f.PubSub.Shards.list) {
		if !lost([]byte(t.name)) {
			continue
		}
		for _, c := range slices.Clone(t.subscribers.list) {
			f.dropShardChannel(c, t.name)
		}
	}
}

// DropShardChannelsOf is DropShardChannels for one client.
func (f *Front) DropShardChannelsOf(c *Client, lost func(channel []byte) bool) {
	if c.Subs.Shards.Len() == 0 {
		return
	}
	for _, name := range slices.Clone(c.Subs.lists()[Shard]) { // Unsubscribing rearranges the list.
		if lost([]byte(name)) {
			f.dropShardChannel(c, name)
		}
	}
}

func (f *Front) dropShardChannel(c *Client, name string) {
	f.unsubscribe(c, Shard, name)
	w := resp.Writer{Proto: c.W.Proto}
	w.Push(3)
	w.BulkString(words[Shard].unsubscribe)
	w.BulkString(name)
	w.Int(int64(c.Subs.Shards.Len()))
	c.Push(w.Buf)
}
