package ha

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"valkey/internal/slot"
	"valkey/testenv"
)

// busOffset is the distance from a node's port to its cluster bus port.
const busOffset = 10000

// Cluster is the nodes of a cluster, wherever they run. Their buses are on the default ports.
type Cluster []*Node

// CreateCluster writes the configurations of new cluster nodes, on ports from Options.Port upward. The returned fleet
// has the nodes as its Servers, and no sentinels.
func CreateCluster(dir string, o Options, nodes int) (f *Fleet, err error) {
	f = &Fleet{Options: o}
	if f.Dir, err = filepath.Abs(dir); err != nil {
		return nil, err
	}
	if f.Options.Servers, err = filepath.Abs(o.Servers); err != nil {
		return nil, err
	}
	for port := o.Port; len(f.Servers) < nodes; port++ {
		if err := tryPorts(port, port+busOffset); err != nil && port < o.Port+1000 {
			continue
		} else if err != nil {
			return nil, err
		}
		n := f.node("node", len(f.Servers), port)
		f.Servers = append(f.Servers, n)
		if err := f.configure(n, port, NodeConfig+o.Lines); err != nil {
			return nil, err
		}
	}
	return f, f.save()
}

// Addrs is where a client finds the nodes.
func (c Cluster) Addrs() (addrs []string) {
	for _, n := range c {
		addrs = append(addrs, n.Addr)
	}
	return addrs
}

// Form makes a cluster of new nodes. The first half become primaries with equal ranges of slots, and the second half
// their replicas.
func (c Cluster) Form(ctx context.Context) error { return c.FormShards(ctx, len(c)/2) }

// FormShards is like Form for any number of primaries, among which the other nodes are divided.
func (c Cluster) FormShards(ctx context.Context, primaries int) error {
	return testenv.FormCluster(ctx, primaries, c.peers())
}

func (c Cluster) peers() (peers []testenv.Peer) {
	for _, n := range c {
		peers = append(peers, n.peer())
	}
	return peers
}

func (n *Node) peer() testenv.Peer {
	return testenv.Peer{Addr: n.Addr, Ask: func(args ...any) (any, error) { return Ask(n, askMax, args...) }}
}

// Shard is a primary with its slots and replicas.
type Shard struct {
	Primary *Node
	// ID is the primary's node id.
	ID string
	// Slots is the slot ranges, as in CLUSTER NODES.
	Slots    string
	Replicas []*Node
}

// Owns reports whether the shard has a slot.
func (s Shard) Owns(number int) bool { return testenv.HasSlot(s.Slots, number) }

// Layout is the shards of a cluster, in the order of their primaries.
type Layout []Shard

// Of returns the shard that owns key, and one other shard.
func (l Layout) Of(key string) (owner, other Shard) {
	i := max(0, slices.IndexFunc(l, func(s Shard) bool { return s.Owns(slot.Of([]byte(key))) }))
	return l[i], l[(i+1)%len(l)]
}

// Whole returns the layout that all nodes agree on, or an error that says why the cluster is not healthy yet.
func (c Cluster) Whole() (l Layout, err error) {
	selves, err := testenv.Settled(c.peers())
	if err != nil {
		return nil, err
	}
	for i, self := range selves {
		if self.Primary != "-" {
			continue
		}
		if strings.Contains(self.Slots, "[") {
			return nil, fmt.Errorf("%s has an open slot", c[i].Name)
		}
		s := Shard{Primary: c[i], ID: self.ID, Slots: self.Slots}
		for j, other := range selves {
			if other.Primary == s.ID {
				s.Replicas = append(s.Replicas, c[j])
			}
		}
		if len(s.Replicas) == 0 {
			return nil, fmt.Errorf("%s has no replica", c[i].Name)
		}
		l = append(l, s)
	}
	return l, nil
}

// AwaitWhole repeats Whole until it succeeds.
func (c Cluster) AwaitWhole(ctx context.Context) (l Layout, err error) {
	err = testenv.Poll(ctx, awaitMax, func() error {
		l, err = c.Whole()
		return err
	})
	return l, err
}
