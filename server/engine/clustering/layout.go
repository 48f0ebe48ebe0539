package clustering

import (
	"cmp"
	"slices"

	"valkey/configs"
	"valkey/frontend/resp"
	"valkey/internal/slot"
	"valkey/server/cluster/topology"
	"valkey/server/engine"
)

func myID(c *engine.Call) error {
	c.Reply.BulkString(c.ClusterView().Myself.ID)
	return nil
}

func myShardID(c *engine.Call) error {
	c.Reply.BulkString(c.ClusterView().Myself.ShardID)
	return nil
}

// layout writes the nodes of a cluster as one client is to see them.
type layout struct {
	*resp.Writer
	view      *topology.View
	addresses engine.Addresses
	ownOffset int64 // newer than that of the view
}

func layoutFor(c *engine.Call) layout {
	l := layout{c.Reply, c.ClusterView(), c.Addresses(), c.History.Offset()}
	if l.view.Myself.Replica { // whether its history is its primary's yet is known to the shell alone
		l.ownOffset = l.view.Myself.Offset
	}
	return l
}

func (l layout) offset(n *topology.Node) int64 {
	if n == l.view.Myself {
		return l.ownOffset
	}
	return n.Offset
}

// text writes an entry of a map unless its value is empty, and returns how many entries it wrote.
func (l layout) text(name, value string) int {
	if value == "" {
		return 0
	}
	l.BulkString(name)
	l.BulkString(value)
	return 1
}

// listSlots is CLUSTER SLOTS. It leaves out replicas that have failed or have no data yet.
func listSlots(c *engine.Call) error {
	l := layoutFor(c)
	all, count := l.Later(), 0
	for first := 0; first < slot.Count; {
		last := lastOfRun(l.view, first)
		if owner := l.view.Owners[first]; owner != nil {
			l.slotRange(first, last, owner)
			count++
		}
		first = last + 1
	}
	l.EndArray(all, count)
	return nil
}

// lastOfRun is the last of the slots from first on that all have the same owner.
func lastOfRun(v *topology.View, first int) int {
	last := first
	for last+1 < slot.Count && v.Owners[last+1] == v.Owners[first] {
		last++
	}
	return last
}

func (l layout) slotRange(first, last int, owner *topology.Node) {
	mark, count := l.Later(), 3
	l.Int(int64(first))
	l.Int(int64(last))
	l.server(owner)
	for _, n := range owner.Replicas {
		if !n.Failed && l.offset(n) != 0 {
			l.server(n)
			count++
		}
	}
	l.EndArray(mark, count)
}

// server writes a node of CLUSTER SLOTS: endpoint, port, ID, and the names that the endpoint is not.
func (l layout) server(n *topology.Node) {
	a := l.addresses
	l.Array(4)
	if a.Preferred == configs.EndpointUnknown {
		l.Null()
	} else {
		l.BulkString(a.Endpoint(n))
	}
	l.Int(int64(a.Port(n)))
	l.BulkString(n.ID)
	mark, count := l.Later(), 0
	if a.Preferred != configs.EndpointIP {
		l.BulkString("ip")
		l.BulkString(a.IP(n))
		count++
	}
	if a.Preferred != configs.EndpointHostname {
		count += l.text("hostname", n.Hostname)
	}
	count += l.text("availability-zone", n.Zone)
	l.EndMap(mark, count)
}

// listShards is CLUSTER SHARDS, in the order of the shards' IDs, so that all nodes answer alike.
func listShards(c *engine.Call) error {
	l := layoutFor(c)
	nodes := slices.Clone(l.view.Nodes)
	slices.SortStableFunc(nodes, func(a, b *topology.Node) int { return cmp.Compare(a.ShardID, b.ShardID) })
	all, count := l.Later(), 0
	for ; len(nodes) > 0; count++ {
		size := 1
		for size < len(nodes) && nodes[size].ShardID == nodes[0].ShardID {
			size++
		}
		l.shard(nodes[:size])
		nodes = nodes[size:]
	}
	l.EndArray(all, count)
	return nil
}

func (l layout) shard(nodes []*topology.Node) {
	var owned []topology.Range
	if i := slices.IndexFunc(nodes, func(n *topology.Node) bool { return !n.Slots.Empty() }); i >= 0 {
		owned = nodes[i].Slots.Ranges()
	}
	l.Map(3)
	l.BulkString("slots")
	l.Array(2 * len(owned))
	for _, r := range owned {
		l.Int(int64(r.First))
		l.Int(int64(r.Last))
	}
	l.BulkString("nodes")
	l.Array(len(nodes))
	for _, replicas := range [...]bool{false, true} {
		for _, n := range nodes {
			if n.Replica == replicas {
				l.member(n)
			}
		}
	}
	l.BulkString("id")
	l.BulkString(nodes[0].ShardID)
}

// member writes a node of CLUSTER SHARDS.
func (l layout) member(n *topology.Node) {
	mark, count := l.Later(), l.text("id", n.ID)
	if n.TCPPort != 0 {
		l.BulkString("port")
		l.Int(int64(n.PortFor(topology.Client{})))
		count++
	}
	if n.TLSPort != 0 {
		l.BulkString("tls-port")
		l.Int(int64(n.PortFor(topology.Client{TLS: true})))
		count++
	}
	l.BulkString("ip")
	l.BulkString(l.addresses.IP(n))
	l.BulkString("endpoint")
	l.BulkString(l.addresses.Endpoint(n))
	count += 2 + l.text("hostname", n.Hostname)
	role, health := "master", "online"
	if n.Replica {
		role = "replica"
	}
	if n.Failed {
		health = "fail"
	} else if n.Replica && l.offset(n) == 0 {
		health = "loading"
	}
	count += l.text("role", role)
	l.BulkString("replication-offset")
	l.Int(l.offset(n))
	count += 1 + l.text("health", health)
	count += l.text("availability-zone", n.Zone)
	l.EndMap(mark, count)
}
