package frontport

import (
	"cmp"
	"slices"
	"strings"

	"valkey/frontport/core/discovery"
	"valkey/protocol/shardlist"
	"valkey/sentinel/link"
)

// This file has what a follower does for a port of a cluster. The follower of the first port, the leader, also asks the
// sentinels for the list of ports. Each follower then follows the shard that the list puts behind its port.

func (f *follower) isLeader() bool { return f.port.cluster != nil && f.port.distance == 0 }

// nameAt returns the name of the primary about which s is to be asked.
func (f *follower) nameAt(s *source) string {
	if f.isLeader() {
		return cmp.Or(f.shards.FirstAt(s.shards), f.options.Name)
	}
	return cmp.Or(f.shard, f.options.Name)
}

func (f *follower) askForShards(s *source) {
	words := []string{"SENTINEL", "FRONT-SHARDS", f.options.Name}
	if known := f.shards.List(); known != nil {
		words = append(words, known.String())
	}
	f.links.Send(s.number, askShards, [][]string{words})
}

// readShards takes the reply to FRONT-SHARDS. Once a list is in force, a sentinel that has none still names the primary.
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

// reviewShards is due before each route is published. It returns only once the ports of the first list are open, so that no client
// is served before the servers can be told of them.
func (f *follower) reviewShards() {
	if !f.isLeader() {
		return
	}
	var offers []discovery.Offer
	for _, s := range f.sources {
		if s.shards != nil {
			offers = append(offers, discovery.Offer{From: s.Address, List: s.shards})
		}
	}
	if f.shards.Review(&f.tracker, offers) {
		f.port.cluster.follow(f.shards.List(), f.tracker.Fleet())
		f.followShard()
	}
}

// followShard takes up the shard that the list in force puts behind the port.
func (f *follower) followShard() {
	if f.port.cluster == nil || f.port.cluster.list.Load() == nil {
		return
	}
	name := f.port.cluster.list.Load().Behind(f.port.distance).Name
	if name != f.shard && f.shard != "" {
		f.era++
		f.log.Info().Str("name", name).Msg("This port leads to another shard from now on")
	}
	f.shard = name
}

// publishName is due after the route has been published.
func (f *follower) publishName() {
	if name := f.routedName.Load(); f.shard == "" || name != nil && *name == f.shard {
		return
	}
	routed := naming{name: f.shard, primary: f.route.Load().primary}
	if slices.ContainsFunc(f.sources, func(s *source) bool { return s.named == routed }) {
		f.routedName.Store(new(f.shard))
	}
}

// name returns that of the primary which the route leads to. Any goroutine may call it.
func (f *follower) name() string {
	if name := f.routedName.Load(); name != nil {
		return *name
	}
	if c := f.port.cluster; c != nil && c.list.Load() != nil {
		return c.list.Load().Behind(f.port.distance).Name
	}
	return f.options.Name
}
