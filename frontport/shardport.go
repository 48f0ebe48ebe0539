package frontport

import (
	"errors"
	"syscall"
	"time"

	"valkey/frontport/core"
	"valkey/frontport/core/paths"
	"valkey/protocol/shardlist"
)

// isVacant reports whether the port leads to a shard that has another port of its own.
func (f *port) isVacant() bool {
	if f.cluster == nil {
		return false
	}
	list := f.cluster.list.Load()
	return list != nil && !hasShard(list, f.distance)
}

// isPortOf reports whether the port is that primary's own. It reports to no other, under which the sentinels would
// list it.
func (f *port) isPortOf(primary shardlist.Named) bool {
	if f.cluster == nil {
		return true
	}
	list := f.cluster.list.Load()
	return list != nil && hasShard(list, f.distance) && list.Shards[f.distance] == primary
}

// awaitsReplies reports whether the primary of a shard that was removed at a time may still owe replies. No other shard
// could tell whether those requests have run, so the port stays with it through an outage, for up to the wait.
func (f *port) awaitsReplies(removedAt time.Duration) bool {
	pools := &f.stats.pools
	hasAnswered := time.Duration(f.prober.repliedAt.Load()) > removedAt && pools[core.SilentLinks].Load() == 0 &&
		pools[core.Detached].Load() == 0
	isGone, silentSince := false, removedAt
	f.prober.use(func(t *paths.Table, _ time.Duration) {
		if last, since := t.Failure(); last.Result != paths.Serving {
			isGone = errors.Is(last.Cause, syscall.ECONNREFUSED) || last.Result == paths.Unavailable
			silentSince = min(since, removedAt)
		}
	})
	return pools[core.Sessions].Load() > 0 && !hasAnswered && !isGone && f.now()-silentSince < f.timeouts().Wait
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
