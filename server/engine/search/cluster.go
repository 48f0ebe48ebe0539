package search

import (
	"cmp"
	"context"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/frontend/shell"
	"valkey/server/cluster/topology"
	"valkey/server/engine"
	"valkey/server/search/peer"
)

// target is a node that a command asks. It is made under the engine lock, and used outside.
type target struct {
	node    *topology.Node
	address string
	peer    *peer.Peer // nil for this node
	access  peer.Access
	behind  <-chan struct{} // see module.spreading
}

// targets returns the nodes that want accepts, in an order that is the same on every node.
func (m *module) targets(want func(*topology.Node) bool) (list []*target) {
	v, c, secured := m.engine.ClusterView(), m.engine.Config, m.engine.Workers.NodeTLS()
	known := make(map[string]*peer.Peer, len(v.Nodes))
	for _, n := range v.Nodes {
		port := n.TCPPort
		if secured != nil {
			port = n.TLSPort
		}
		t := &target{node: n, address: net.JoinHostPort(n.IP, strconv.Itoa(port)), behind: m.spreading}
		if n != v.Myself {
			if t.peer = cmp.Or(known[t.address], m.peers[t.address]); t.peer == nil {
				t.peer = peer.New()
			}
			known[t.address] = t.peer
			source := c.BindSourceAddr
			t.access = peer.Access{
				User: c.Primaryuser, Password: cmp.Or(c.Primaryauth, c.Requirepass),
				Dial: func(ctx context.Context) (net.Conn, error) { return shell.Dial(ctx, t.address, source, secured) },
			}
		}
		if want(n) {
			list = append(list, t)
		}
	}
	m.keepPeers(known)
	return list
}

// keepPeers hangs up on all other peers.
func (m *module) keepPeers(kept map[string]*peer.Peer) {
	for address, p := range m.peers {
		if kept[address] == nil {
			m.engine.Workers.Go(func(context.Context) { p.Close() }) // closing may write
		}
	}
	m.peers = kept
}

// Close is engine.Indexes'.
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

// optional reports whether a command succeeds without the node: one without slots holds keys only while they are being
// migrated to it, and may be about to become a replica.
func (t *target) optional() bool { return t.node.Shard().Slots.Empty() }

// askAll calls ask for all targets at once, and returns the results in their order.
func askAll[T any](targets []*target, ask func(*target) (T, error)) ([]T, []error) {
	results, errs := make([]T, len(targets)), make([]error, len(targets))
	var asking sync.WaitGroup
	for i, t := range targets {
		asking.Go(func() { results[i], errs[i] = ask(t) }) // askAll waits for it; it ends with the job's context
	}
	asking.Wait()
	return results, errs
}

// otherPrimary accepts the primaries of the other shards.
func (m *module) otherPrimary(n *topology.Node) bool {
	return !n.Replica && n != m.engine.ClusterView().Myself.Shard()
}

// spreads reports whether a client's change of the definitions has other shards to reach.
func (m *module) spreads(c *engine.Call) bool {
	return c.Clustered() && !c.Client.Obeyed && slices.ContainsFunc(c.ClusterView().Nodes, m.otherPrimary)
}

// spread has the other shards make a change that this one has made, or had no need to. Each of them replies whether it
// has changed anything, so the command can be repeated until all have. If none has, the reply is the error unchanged.
func (m *module) spread(c *engine.Call, command []string, changed bool, unchanged error) error {
	if inline(c) {
		if !changed {
			return unchanged
		}
		m.spreadLater(c.Client.DB, command)
		c.Reply.OK()
		return nil
	}
	targets, db := m.targets(m.otherPrimary), c.Client.DB
	return m.start(c, spreadTimeout, &job{work: func(ctx context.Context, w *resp.Writer) error {
		replies, errs := askAll(targets, func(t *target) (resp.Value, error) { return t.do(ctx, db, command) })
		for i, t := range targets {
			if errs[i] != nil && !t.optional() {
				return errUnspread(t, errs[i])
			}
			changed = changed || replies[i].Int == 1
		}
		if !changed {
			return unchanged
		}
		w.OK()
		return nil
	}})
}

// spreadLater is spread for a transaction or script, which cannot wait. A failure goes to the log.
func (m *module) spreadLater(db int, command []string) {
	targets, done := m.targets(m.otherPrimary), make(chan struct{})
	m.spreading = done
	m.engine.Workers.Go(func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, spreadTimeout)
		defer cancel()
		_, errs := askAll(targets, func(t *target) (resp.Value, error) { return t.do(ctx, db, command) })
		close(done)
		for i, t := range targets {
			if errs[i] != nil && !t.optional() {
				m.warn("A change of the search index " + strconv.Quote(command[2]) + " has not reached the node " + t.address +
					" (" + errs[i].Error() + "). Repeat its FT.CREATE or FT.DROPINDEX outside a transaction")
			}
		}
	})
}

// warn logs from outside the engine lock.
func (m *module) warn(text string) {
	m.engine.Workers.Hold(func() { m.engine.Host.Log(session.LogWarning, text) })
}

const (
	// spreadTimeout is how long a change of the definitions waits for a shard.
	spreadTimeout = 10 * time.Second
	// greetPause lies between two attempts to give a new node the definitions, for spreadTimeout in all.
	greetPause = 200 * time.Millisecond
)

// Step is engine.Indexes'. It also gives the definitions to each primary that joins the cluster without slots, so that
// it can answer for those that it is about to get. One node does that: the first with slots that has not failed.
func (m *module) Step() (nextMs int64, more bool) {
	if v, old := m.engine.ClusterView(), m.greeted; v != old && m.engine.Workers != nil {
		m.greeted = v
		first := slices.IndexFunc(v.Nodes, func(n *topology.Node) bool { return !n.Failed && !n.Slots.Empty() })
		joined := func(n *topology.Node) bool {
			wasPrimary := old != nil && old.Node(n.ID) != nil && !old.Node(n.ID).Replica
			return m.otherPrimary(n) && n.Slots.Empty() && !n.Failed && !wasPrimary
		}
		if first >= 0 && v.Nodes[first] == v.Myself && slices.ContainsFunc(v.Nodes, joined) {
			for _, t := range m.targets(joined) {
				m.engine.Workers.Go(func(ctx context.Context) { m.greet(ctx, t) })
			}
		}
	}
	return m.Registry.Step()
}

// greet creates every index on a new node. It runs outside the engine lock.
func (m *module) greet(ctx context.Context, t *target) {
	ctx, cancel := context.WithTimeout(ctx, spreadTimeout)
	defer cancel()
	for {
		err := m.define(ctx, t)
		if err == nil {
			return
		}
		select {
		case <-time.After(greetPause):
			continue
		case <-ctx.Done():
		}
		m.warn("The new node " + t.address + " did not get the search indexes (" + err.Error() +
			"). Repeat their FT.CREATE on any primary before it gets slots")
		return
	}
}

func (m *module) define(ctx context.Context, t *target) error {
	var commands [][]string
	var dbs []int
	m.engine.Workers.Hold(func() {
		if n := m.engine.ClusterView().Node(t.node.ID); n == nil || n.Replica { // its primary gives it the definitions
			return
		}
		for _, ix := range m.All() {
			commands = append(commands, slices.Concat([]string{shardCommand, "CREATE"}, ix.Schema.Words))
			dbs = append(dbs, ix.DB())
		}
	})
	for i, command := range commands {
		if _, err := t.do(ctx, dbs[i], command); err != nil {
			return err
		}
	}
	return nil
}
