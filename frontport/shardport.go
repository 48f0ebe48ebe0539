package frontport

import (
	"time"

	"valkey/frontport/core"
	"valkey/protocol/shardlist"
)

// isVacant reports whether the port leads to a shard that has another port of its own. It then reports nothing to the
// sentinels, which would list it as that shard's.
func (f *port) isVacant() bool {
	if f.cluster == nil {
		return false
	}
	list := f.cluster.list.Load()
	return list != nil && !hasShard(list, f.distance)
}

// serves reports whether the port leads to the primary of a shard, which has answered its last probe and would keep
// clients with the front port. It asks the primary about that, since a new shard has no client that would.
func (f *port) serves(shard shardlist.Named) bool {
	routed, r := f.follower.routed.Load(), f.follower.route.Load()
	if _, isReached := f.prober.reachedServers()[r.primary]; routed == nil || *routed != shard || !isReached {
		return false
	}
	answer := f.dispatcher.inquire(r, core.Entry{})
	if r.isBypassed.Load() && answer.isDone() && time.Since(answer.endedAt) >= askBypassedEvery {
		r.support.CompareAndSwap(answer, nil)
	}
	return r.keepsSessions() && !r.isBypassed.Load()
}
