package session

import (
	"slices"

	"valkey/frontend/resp"
)

// Route is what a cluster node keeps of a client's command until it is answered.
type Route struct {
	Slot    int // of the command's keys, if Keyed
	Keyed   bool
	Asking  bool // ASKING came before the command, or before its transaction
	BytesIn int  // of the request
	// Replicated says that the replicas have run the command, for which it has waited: now this node does.
	Replicated bool
}

// SlotLink says which end of an atomic slot migration a client stands for.
type SlotLink uint8

// The ends.
const (
	NoSlotLink SlotLink = iota
	SlotImport          // the source's connection, at the target
	SlotExport          // the same at the source
)

// DropShardChannels ends the subscriptions to the shard channels that lost selects, and tells each subscriber as if it
// had sent SUNSUBSCRIBE.
func (f *Front) DropShardChannels(lost func(channel []byte) bool) {
	for _, t := range slices.Clone(f.PubSub.Shards.list) {
		if !lost([]byte(t.name)) {
			continue
		}
		for _, c := range slices.Clone(t.subscribers.list) {
			f.unsubscribe(c, Shard, t.name)
			w := resp.Writer{Proto: c.W.Proto}
			w.Push(3)
			w.BulkString(words[Shard].unsubscribe)
			w.BulkString(t.name)
			w.Int(int64(c.Subs.Shards.Len()))
			c.Push(w.Buf)
		}
	}
}
