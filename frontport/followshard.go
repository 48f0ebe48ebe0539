package frontport

import (
	"cmp"
	"slices"
	"strings"

	"valkey/protocol/shardlist"
	"valkey/sentinel/link"
)

// This file has what a follower does for a port of a cluster. The follower of the first port, the leader, also asks the
// sentinels for the list of ports. Each follower then follows the shard that has its port in the list.

func (f *follower) isLeader() bool { return f.port.cluster != nil && f.port.distance == 0 }

// targetAt returns the primary about which s is to be asked. It has an ID only if it must be that shard.
func (f *follower) targetAt(s *source) shardlist.Named {
	target := f.shard
	if f.isLeader() {
		target = cmp.Or(s.standIn, f.shards.FirstAt(s.shards, s.roster.Group))
	}
	return cmp.Or(target, shardlist.Named{Name: f.options.Name})
}

// findStandIn picks the next shard of the list of s, if s does not watch the one that it was asked about. An answer
// about any shard makes that list count, so the other ports open even if the sentinels have forgotten the first shard.
func (f *follower) findStandIn(s *source) (isFound bool) {
	s.standIn = shardlist.Named{}
	if s.shards == nil || !strings.Contains(s.refusal, "No such master") {
		return false
	}
	for _, shard := range s.shards.Shards[slices.Index(s.shards.Shards, s.asked)+1:] {
		if shard != (shardlist.Named{}) {
			s.standIn = shard
			return true
		}
	}
	return false
}

func (f *follower) askForShards(s *source) {
	words := []string{"SENTINEL", "FRONT-SHARDS", f.options.Name}
	if known := f.shards.List(); known != nil {
		words = append(words, known.String())
	}
	f.links.Send(s.number, askShards, [][]string{words})
}

// readShards takes the reply to FRONT-SHARDS. Once a list is in force, a sentinel without one still counts.
func (f *follower) readShards(s *source, e link.Event) {
	var err error
	s.shards, err = shardlist.ParsePorts(e.Text)
	switch {
	case err == nil || f.shards.List() != nil:
		s.shardsRefusal = ""
	case strings.Contains(s.refusal, "unknown subcommand"):
		s.shardsRefusal = "knows no --cluster, which needs a release after 0.8.0"
	default:
		s.shardsRefusal = cmp.Or(s.refusal, err.Error())
	}
}

// awaitsShards reports whether s has to be asked again, although its stamp is the same. The sentinels propose a
// cluster's first list only when they are asked for it, and that can fail.
func (f *follower) awaitsShards(s *source) bool {
	return f.isLeader() && (s.shards == nil || s.shards.Version == 0 && s.shards.Cluster() != "")
}

// awaitsFirstList reports whether a sentinel answers, but has no list of ports yet. The log has its reason.
func (f *follower) awaitsFirstList() bool {
	return slices.ContainsFunc(f.sources, func(s *source) bool { return s.shardsRefusal != "" })
}

// reviewShards is due before each route is published. It returns only once the ports of the first list are open, so
// that no client is served before the servers can be told of them.
func (f *follower) reviewShards() {
	if f.isLeader() && f.shards.Review(&f.tracker) {
		f.port.cluster.follow(f.shards.List(), f.tracker.Fleet())
		f.followShard()
	}
}

// followShard takes up what the list in force says about the port.
func (f *follower) followShard() {
	if f.port.cluster == nil || f.port.cluster.list.Load() == nil {
		return
	}
	list := f.port.cluster.list.Load()
	f.shard, f.isRemoved = list.AskedAt(f.port.distance), list.IsVacant(f.port.distance)
	f.tracker.Want(f.shard.ID, f.port.now())
}

// nextRoute returns what is to replace old, without a context. The port of a removed shard stays with its last primary,
// which redirects the clients that have an old table of slots, and hangs up once that server is gone.
func (f *follower) nextRoute(old *route) *route {
	switch {
	case f.isRemoved && (old.primary == "" || f.hasLeftCluster() || f.port.isPrimaryGone()):
		return &route{why: "the shard of this port has been removed", hangsUp: true}
	case f.isRemoved, (old.primary != "" || old.hangsUp) && !f.tracker.HasWanted():
		return old
	case f.tracker.Primary() == "", f.isLeader() && f.shards.List() == nil:
		return &route{why: f.tracker.Troubles()}
	case !f.tracker.HasWanted():
		return &route{why: "no sentinel in reach watches the shard " + f.shard.Name}
	}
	return &route{primary: f.tracker.Primary()}
}

// hasLeftCluster reports whether the list in force is of another cluster than the route, as after a rebuild.
func (f *follower) hasLeftCluster() bool {
	routed := f.routed.Load()
	return routed != nil && routed.Cluster() != f.shard.Cluster()
}

// publishShard is due after the route has been published.
func (f *follower) publishShard() {
	routed := f.routed.Load()
	if f.shard != (shardlist.Named{}) && !f.isRemoved && f.tracker.HasWanted() && (routed == nil || *routed != f.shard) {
		f.routed.Store(new(f.shard))
	}
}

// name returns that of the primary which the route leads to. Any goroutine may call it.
func (f *follower) name() string {
	if routed := f.routed.Load(); routed != nil {
		return routed.Name
	}
	if c := f.port.cluster; c != nil && c.list.Load() != nil {
		return c.list.Load().AskedAt(f.port.distance).Name
	}
	return f.options.Name
}
