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

// target is a cluster node to which a command sends requests. It is created under the engine lock, and used outside it
// by one goroutine at a time.
type target struct {
	module *module
	node   *topology.Node
	// route leads to node, or to its successor after a failover.
	route
	persistence persistence
	// retries counts the requests that were sent again, perhaps to another process.
	retries int
	// behind is module.spreading as it was when the target was made. Unless it is nil, requests wait for it to close, so
	// that they do not overtake an earlier change of the definitions.
	behind <-chan struct{}
}

// route is the way to a node.
type route struct {
	address string
	// peer holds the connections to the node. It is nil for this node.
	peer      *remote
	access    peer.Access
	hasFailed bool
}

// targets returns the nodes that want accepts, in an order that is the same on every node. isKept says that the
// requests are for a client of a cluster's front port.
func (m *module) targets(isKept bool, want func(*topology.Node) bool) (list []*target) {
	v := routing.View(m.server)
	known := make(map[string]*remote, len(v.Nodes))
	for _, n := range v.Nodes {
		r := route{address: m.addressOf(n)}
		if n != v.Myself {
			r = m.routeTo(n)
			known[r.address] = r.peer
		}
		if want(n) {
			list = append(list, &target{
				module: m, node: n, route: r, persistence: m.persistenceFor(n, isKept), behind: m.spreading,
			})
		}
	}
	m.keepPeers(known)
	return list
}

func (m *module) addressOf(n *topology.Node) string {
	port := n.TCPPort
	if m.server.Workers.NodeTLS() != nil {
		port = n.TLSPort
	}
	return net.JoinHostPort(n.IP, strconv.Itoa(port))
}

// routeTo returns the way to another node.
func (m *module) routeTo(n *topology.Node) route {
	address, c := m.addressOf(n), m.server.Config
	if m.peers[address] == nil {
		m.peers[address] = &remote{Pool: peer.NewPool()}
	}
	return route{address: address, peer: m.peers[address], hasFailed: n.Failed, access: peer.Access{
		Address: address, Source: c.BindSourceAddr, TLS: m.server.Workers.NodeTLS(),
		User: c.Primaryuser, Password: cmp.Or(c.Primaryauth, c.Requirepass),
	}}
}

// keepPeers makes kept the set of peer connection pools, and closes all others.
func (m *module) keepPeers(kept map[string]*remote) {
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

// do runs a command on another node, or on its successor.
func (t *target) do(ctx context.Context, db int, command []string) (resp.Value, error) {
	if t.persistence == staysWithNode {
		return t.try(ctx, db, command)
	}
	return t.persist(ctx, db, command)
}

// try runs a command on the node that t.route leads to.
func (t *target) try(ctx context.Context, db int, command []string) (resp.Value, error) {
	if t.hasFailed {
		return resp.Value{}, errNodeFailed
	}
	if t.behind != nil {
		select {
		case <-t.behind:
		case <-ctx.Done():
			return resp.Value{}, errNodeSilent
		}
	}
	access := t.access
	if t.persistence == awaitsShard {
		access.DialMax, access.KeptSilenceMax = dialMax, keptSilenceMax
	}
	v, err := t.peer.Do(ctx, access, db, command)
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
