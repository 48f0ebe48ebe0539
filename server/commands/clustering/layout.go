package clustering

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strconv"

	"valkey/configs"
	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/server/cluster/routing"
	"valkey/server/cluster/topology"
	"valkey/server/engine"
)

func myID(c *engine.Call) error {
	c.Reply.BulkString(routing.ViewOf(c).Myself.ID)
	return nil
}

func myShardID(c *engine.Call) error {
	c.Reply.BulkString(routing.View(c.Server).Myself.ShardID)
	return nil
}

// layout writes the cluster's nodes into a reply, with the addresses that apply to the calling client.
type layout struct {
	*resp.Writer
	view      *topology.View
	addresses routing.Addresses
	// ownOffset is this node's replication offset. On a primary it is fresher than the offset in view.
	ownOffset int64
}

func layoutFor(c *engine.Call) layout {
	c.Caller().KnowsCluster = true
	l := layout{c.Reply, routing.ViewOf(c), routing.AddressesOf(c), c.Server.History.Offset()}
	// A replica takes its own offset from the cluster view, because only the code that builds the view knows whether it
	// has synced with its primary yet.
	if l.view.Myself.Replica {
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
	var room [128]byte
	key := l.appendVariant(room[:0])
	reply, cached := l.view.SlotsReplies[string(key)]
	if !cached {
		l.Writer = &resp.Writer{Proto: c.Reply.Proto}
		l.Array(len(l.view.Runs))
		for _, r := range l.view.Runs {
			l.slotRange(r.First, r.Last, r.Owner)
		}
		if l.view.SlotsReplies == nil || len(l.view.SlotsReplies) == slotsRepliesMax {
			l.view.SlotsReplies = map[string][]byte{}
		}
		reply = l.Buf
		l.view.SlotsReplies[string(key)] = reply
	}
	replyCached(c, reply)
	return nil
}

// replyCached sends reply, whose bytes never change. A long reply is shared rather than copied, unless it goes to a
// script or to a client that is sent no replies.
func replyCached(c *engine.Call, reply []byte) {
	w, cl := c.Reply, c.Client
	sent := w == &cl.W && cl.Link != nil && cl.Reply == session.ReplyOn && !cl.IsReplica() && !cl.Replays
	if !sent || len(reply) < resp.SharedMin {
		w.Raw(reply)
		return
	}
	last := len(reply) - 1 // A reply's first and last byte must be in w.Buf.
	w.Raw(reply[:1])
	w.Shared = append(w.Shared, resp.Shared{At: len(w.Buf), Bytes: reply[1:last], Done: func() {}})
	w.Raw(reply[last:])
}

// slotsRepliesMax is how many variants of the CLUSTER SLOTS reply a view caches.
const slotsRepliesMax = 8

// appendVariant builds the cache key of a CLUSTER SLOTS reply: it appends everything that the reply depends on besides
// the view.
func (l layout) appendVariant(key []byte) []byte {
	key = append(key, byte(l.Proto), byte(l.addresses.Preferred))
	key = strconv.AppendBool(strconv.AppendBool(key, l.addresses.TLS), l.addresses.IPv6)
	for i, n := range l.view.Nodes {
		if n.Replica && l.offset(n) == 0 {
			key = binary.AppendUvarint(key, uint64(i))
		}
	}
	return key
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

// server writes one node of CLUSTER SLOTS: its preferred endpoint, port and ID, then a map with its other addresses
// (ip, hostname) and its zone.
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
	// A library keeps each listed node, and a removed shard's port is about to close. Other shards without slots must be
	// listed: go-redis may close its connections to a node that it knows only from MOVED, and repeat their commands.
	if routing.IsRemovedFor(c) {
		nodes = slices.DeleteFunc(nodes, func(n *topology.Node) bool { return n == l.view.Myself })
	}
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
