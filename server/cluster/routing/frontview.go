package routing

import (
	"cmp"
	"maps"
	"slices"

	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/slot"
	"valkey/protocol/keep"
	"valkey/protocol/mux"
	"valkey/server/cluster/topology"
	"valkey/server/engine"
)

// front is the front port of a client that reaches every shard through it (docs/adr/0029-a-port-for-each-shard.md).
// The client is told only of ports that the front port has open: another program may listen on any other.
type front struct {
	keep.Entrance
	ports mux.ShardPorts
	// own is the ID of this node's shard.
	own string
	// isRemoved is set if the front port no longer lists that shard.
	isRemoved bool
}

// frontOf needs a client for which HasShardPorts is true.
func (r *Router) frontOf(cl *session.Client) front {
	f := front{Entrance: cl.Kept.Entrance, own: r.view.Myself.ShardID}
	if l, ok := cl.Link.(interface{ ShardPorts() mux.ShardPorts }); ok {
		f.ports = l.ShardPorts()
	}
	f.isRemoved = len(f.ports) > 0 && f.ports[f.own] == 0 && r.view.Myself.Shard().Slots.Empty()
	return f
}

// portOf returns 0 for a shard without a port.
func (f front) portOf(shard string) int {
	if shard == f.own { // A fleet that has just been adopted is not listed yet.
		return int(cmp.Or(f.ports[shard], f.Port))
	}
	return int(f.ports[shard])
}

func (f front) redirection(word string, slot int, to *topology.Node) error {
	port := f.portOf(to.ShardID)
	if port == 0 && f.isRemoved { // This node's view may be outdated, and any listed shard knows better.
		port = int(slices.Min(slices.Collect(maps.Values(f.ports))))
	}
	if port == 0 {
		return errNoShardPort
	}
	return errRedirection(word, slot, f.Host, port)
}

// refuseForPart refuses a command that is meant for all shards, such as FLUSHALL or a backup's SYNC, while the
// caller's front port lacks the port of a shard with slots. A library sends it to each node that it is shown, and
// would take the replies for those of the whole cluster.
func (r *Router) refuseForPart(c *engine.Call) error {
	if !c.Client.HasShardPorts() || c.Queueing() || !isForAllShards(c) {
		return nil
	}
	f := r.frontOf(c.Client)
	if slices.ContainsFunc(r.view.Runs, func(run topology.Run) bool { return f.portOf(run.Owner.ShardID) == 0 }) {
		return errPartOfCluster
	}
	return nil
}

// redirectPublish sends a PUBLISH on to the owner of its channel's slot, if the caller's front port has been told that
// this shard is removed. The other shards have forgotten it, so the message would reach none of their subscribers. A
// client that only publishes would also never learn of the removal.
func (r *Router) redirectPublish(c *engine.Call) error {
	if !c.Client.HasShardPorts() || !c.Cmd.Is("publish") {
		return nil
	}
	f := r.frontOf(c.Client)
	if !f.isRemoved {
		return nil
	}
	n := slot.Of(c.Argv[1])
	owner := r.view.Owner(n)
	if owner == nil {
		return r.whyUnserved()
	}
	return f.redirection("MOVED", n, owner)
}

// isForAllShards is asked of commands without keys. SCRIPT LOAD is left out, since the other shards' clients need it,
// and a shard that has missed it says so.
func isForAllShards(c *engine.Call) bool {
	for cmd := range c.Commands {
		switch cmd.FullName {
		case "acl|setuser", "acl|deluser", "acl|setrole", "acl|delrole", "acl|save", "acl|load", "config|set",
			"config|rewrite", "script|flush":
			return true
		case "replconf", "sync", "psync": // After REPLCONF the connection would no longer be a kept session.
			return true
		}
		if cmd.Flags.Has(command.Write) || cmd.Categories&command.CategoryKeyspace != 0 {
			return true
		}
	}
	return false
}

// ViewOf returns the cluster as the caller of c is to see it. The server must be a cluster node.
func ViewOf(c *engine.Call) *topology.View {
	r, cl := Of(c.Server), c.Caller()
	if !cl.HasShardPorts() {
		return r.view
	}
	return r.frontOf(cl).view(r.view, AddressesOf(c).TLS)
}

// IsRemovedFor reports whether the front port of c's caller has been told that this node's shard is removed.
func IsRemovedFor(c *engine.Call) bool {
	cl := c.Caller()
	return cl.HasShardPorts() && Of(c.Server).frontOf(cl).isRemoved
}

// view turns each shard of actual into one node, which never fails and never changes its address or ID. The slots of a
// shard without a port are shown as this node's, which refuses them with the cause. Libraries would not start if
// slots were missing.
func (f front) view(actual *topology.View, usesTLS bool) *topology.View {
	v := &topology.View{OK: actual.OK, Myself: f.node(f.own, usesTLS)}
	v.Nodes = []*topology.Node{v.Myself}
	byShard := map[string]*topology.Node{f.own: v.Myself}
	for _, n := range actual.Nodes {
		if n.Replica && n != actual.Myself {
			continue
		}
		shown := byShard[n.ShardID]
		switch {
		case shown != nil:
		case f.portOf(n.ShardID) == 0:
			shown = v.Myself
		default:
			shown = f.node(n.ShardID, usesTLS)
			shown.Offset = n.Offset
			byShard[n.ShardID] = shown
			v.Nodes = append(v.Nodes, shown)
		}
		shown.Slots.Join(&n.Slots)
	}
	slices.SortFunc(v.Nodes, func(a, b *topology.Node) int { return cmp.Compare(a.ID, b.ID) })
	v.IndexSlots(actual)
	return v
}

// node stands for a shard. Its ID is the shard's, with a hex digit in place of the letter that marks a strict cluster.
func (f front) node(shard string, usesTLS bool) *topology.Node {
	n := &topology.Node{ID: "f" + shard[1:], ShardID: shard, Endpoint: topology.Endpoint{IP: f.Host}}
	if usesTLS {
		n.TLSPort = f.portOf(shard)
	} else {
		n.TCPPort = f.portOf(shard)
	}
	// phpredis before 6.3 crashes on a MOVED from a node without replicas to one that it does not know. Only CLUSTER SLOTS
	// shows this replica, since it is not among the view's nodes. Without an offset it would count as loading.
	if f.ShowsReplica {
		replica := &topology.Node{ID: "e" + shard[1:], ShardID: shard, Endpoint: n.Endpoint, Offset: 1}
		replica.Replica, replica.Primary = true, n
		n.Replicas = []*topology.Node{replica}
	}
	return n
}
