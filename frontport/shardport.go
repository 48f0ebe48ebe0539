package frontport

import (
	"time"

	"valkey/frontport/core"
	"valkey/frontport/core/paths"
	"valkey/protocol/shardlist"
)

// isVacant reports whether the port's shard has been removed.
func (f *port) isVacant() bool {
	if f.cluster == nil {
		return false
	}
	list := f.cluster.list.Load()
	return list != nil && list.IsVacant(f.distance)
}

// removedShard returns the ID of the shard that the port has led to, if that has been removed. Otherwise it returns "".
func (f *port) removedShard() string {
	if routed := f.follower.routed.Load(); routed != nil && f.isVacant() {
		return routed.ID
	}
	return ""
}

// isPortOf reports whether the port is that primary's own. It reports to no other, under which the sentinels would
// list it.
func (f *port) isPortOf(primary shardlist.Named) bool {
	if f.cluster == nil {
		return true
	}
	list := f.cluster.list.Load()
	return list != nil && !list.IsVacant(f.distance) && list.Shards[f.distance] == primary
}

// isPrimaryGone reports whether a removed shard's last primary has stopped serving. The probes can miss a restart,
// after which its address may be another server's. The server may also join the cluster again. Clients would then use
// its shard through a port that follows no failover.
func (f *port) isPrimaryGone() (isGone bool) {
	r := f.follower.route.Load()
	if r.hasMetStranger.Load() {
		return true
	}
	for _, other := range f.cluster.service.ports() {
		if !other.isVacant() && other.follower.route.Load().primary == r.primary {
			return true
		}
	}
	f.prober.use(func(t *paths.Table, now time.Duration) { isGone = t.IsPrimaryGone(f.timeouts().Wait, now) })
	return isGone
}

// serves reports whether the port leads to the primary of a shard, which has answered its last probe and would keep
// sessions. It asks the primary about that, since a new shard has no client that would.
func (f *port) serves(shard shardlist.Named) bool {
	routed, r := f.follower.routed.Load(), f.follower.route.Load()
	if _, isReached := f.prober.reachedServers()[r.primary]; routed == nil || *routed != shard || !isReached {
		return false
	}
	f.dispatcher.inquire(r, core.Entry{})
	return r.keepsSessions()
}
