package search

import (
	"cmp"
	"context"
	"net"
	"strconv"
	"sync"

	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/server/cluster/routing"
	"valkey/server/cluster/topology"
	"valkey/server/peer"
)

// target is a cluster node to which a command sends requests. It is created under the engine lock, and used outside it.
type target struct {
	node    *topology.Node
	address string
	// peer holds the connections to the node. It is nil if the target is this node.
	peer   *peer.Pool
	access peer.Access
	// behind is module.spreading as it was when the target was made. Unless it is nil, requests wait for it to close, so
	// that they do not overtake an earlier change of the definitions.
	behind <-chan struct{}
}

// targets returns the nodes that want accepts, in an order that is the same on every node.
func (m *module) targets(want func(*topology.Node) bool) (list []*target) {
	v := routing.View(m.server)
	c := m.server.Config
	secured := m.server.Workers.NodeTLS()
	known := make(map[string]*peer.Pool, len(v.Nodes))
	for _, n := range v.Nodes {
		port := n.TCPPort
		if secured != nil {
			port = n.TLSPort
		}
		t := &target{node: n, address: net.JoinHostPort(n.IP, strconv.Itoa(port)), behind: m.spreading}
		if n != v.Myself {
			if t.peer = cmp.Or(known[t.address], m.peers[t.address]); t.peer == nil {
				t.peer = peer.NewPool()
			}
			known[t.address] = t.peer
			t.access = peer.Access{
				Address: t.address, Source: c.BindSourceAddr, TLS: secured,
				User: c.Primaryuser, Password: cmp.Or(c.Primaryauth, c.Requirepass),
			}
		}
		if want(n) {
			list = append(list, t)
		}
	}
	m.keepPeers(known)
	return list
}

// keepPeers makes kept the set of peer connection pools, and closes all others.
func (m *module) keepPeers(kept map[string]*peer.Pool) {
	for address, p := range m.peers {
		if kept[address] == nil {
			// Close may write to the network, so it runs outside the engine lock.
			m.server.Workers.Go(func(context.Context) { p.Close() })
		}
	}
	m.peers = kept
}

// Close ends the connections to other nodes, and frees the indexes.
func (m *module) Close() {
	for _, p := range m.peers {
		p.Close()
	}
	m.Registry.Close()
}

// do runs a command on another node.
func (t *target) do(ctx context.Context, db int, command []string) (resp.Value, error) {
	if t.node.Failed {
		return resp.Value{}, errNodeFailed
	}
	if t.behind != nil {
		select {
		case <-t.behind:
		case <-ctx.Done():
			return resp.Value{}, errNodeSilent
		}
	}
	v, err := t.peer.Do(ctx, t.access, db, command)
	if err != nil && ctx.Err() != nil {
		err = errNodeSilent
	}
	return v, err
}

// optional reports whether a command can succeed without this node, which is the case if its shard has no slots. Such a
// node holds keys only while they are being migrated to it, and may be about to become a replica.
func (t *target) optional() bool { return t.node.Shard().Slots.Empty() }

// askAll calls ask for all targets concurrently, and returns the results and errors in the order of targets.
func askAll[T any](targets []*target, ask func(*target) (T, error)) ([]T, []error) {
	results, errs := make([]T, len(targets)), make([]error, len(targets))
	var asking sync.WaitGroup
	for i, t := range targets {
		// askAll waits for the goroutine, which ends at the latest with the job's context.
		asking.Go(func() { results[i], errs[i] = ask(t) })
	}
	asking.Wait()
	return results, errs
}

// otherPrimary reports whether n is the primary of another shard.
func (m *module) otherPrimary(n *topology.Node) bool {
	return !n.Replica && n != routing.View(m.server).Myself.Shard()
}

// warn logs a warning. It takes the engine lock, so the caller must not hold it.
func (m *module) warn(message string, fields ...session.LogField) {
	m.server.Workers.Hold(func() { m.server.Front.Host.Log(session.LogWarning, message, fields...) })
}
