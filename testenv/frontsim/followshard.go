package frontsim

import (
	"cmp"
	"maps"
	"slices"

	"valkey/protocol/shardlist"
)

// This file is the shell around the real discovery.Shards. The follower of a cluster's first port, the leader, also
// takes the sentinels' lists. Each follower then asks about the shard that has its port in the list in force.

func (r *servicePort) isLeader() bool { return r.w.shape.isCluster && r.distance == 0 }

// targetAt returns the primary about which s is to be asked. It has an ID only if it must be that shard.
func (r *servicePort) targetAt(s *source) shardlist.Named {
	target := r.shard
	if r.isLeader() {
		target = r.shards.FirstAt(s.list, s.group)
	}
	return cmp.Or(target, shardlist.Named{Name: firstName})
}

func (r *servicePort) reviewShards() {
	if !r.isLeader() || !r.shards.Review(&r.tracker) {
		return
	}
	r.w.Logf("%v takes version %d of the list", r.service, r.shards.List().Version)
	if r.standing.hasChosen { // Another fleet's list may leave this port vacant, so that no route shows the change.
		r.w.judgeChoice(r, r.w.ownerOf(r.shards.List()))
	}
	r.fleet = r.tracker.Fleet()
	r.openPorts()
	r.followShard()
}

func (w *world) ownerOf(list *shardlist.Ports) *fleet {
	return w.fleets[slices.IndexFunc(w.fleets, func(f *fleet) bool { return f.shards[0].Cluster() == list.Cluster() })]
}

func (r *servicePort) followShard() {
	if list := r.shards.List(); list != nil {
		r.shard, r.isRemoved = list.AskedAt(r.distance), list.IsVacant(r.distance)
		r.tracker.Want(r.shard.ID, r.w.Now)
	}
}

// chooseRoute sets r.chosen and r.hangsUp, as the product's follower.nextRoute does.
func (r *servicePort) chooseRoute() {
	switch {
	case r.isRemoved && (r.chosen == "" || r.hasLeftCluster() || r.paths.IsPrimaryGone(r.pool.Timeouts.Wait, r.w.Now)):
		r.chosen, r.hangsUp = "", true
	case r.isRemoved, !r.tracker.HasWanted(), r.isLeader() && r.shards.List() == nil:
	default:
		r.chosen, r.hangsUp = r.tracker.Primary(), false
	}
}

func (r *servicePort) hasLeftCluster() bool { return r.primary().shard.Cluster() != r.shard.Cluster() }

// primary returns the server to forward to, or nil.
func (r *servicePort) primary() *server { return r.w.byAddress[r.chosen] }

// followCluster is due in each turn of the event loop, before the route is looked at.
func (r *servicePort) followCluster() {
	if !maps.Equal(r.open, r.toldPorts) {
		r.toldPorts = r.open
		r.pool.TellShardPorts(r.open)
	}
}
