package clusters

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"valkey/cli/client"
	"valkey/cli/options"
)

// primariesMin is how many primaries a cluster needs to agree on a failover.
const primariesMin = 3

// create makes a cluster of empty nodes.
func (m *manager) create(addrs []string) error {
	hosts := make([]string, len(addrs))
	for i, addr := range addrs {
		n, err := m.dial(addr)
		if err == nil {
			err = n.wantEmpty()
		}
		if err != nil {
			return err
		}
		m.nodes, hosts[i] = append(m.nodes, n), n.host
	}
	primaries := len(addrs) / (max(m.replicas, 0) + 1)
	if primaries == 0 {
		return options.Sayf("*** ERROR: %d nodes are too few for a primary with %d replicas.", len(addrs), m.replicas)
	}
	if primaries < primariesMin && !m.agreed("Valkey cluster requires at least 3 primary nodes for automatic failover. "+
		"Are you sure?") {
		return errSaid
	}
	m.say(info, ">>> Performing hash slots allocation on %d node(s)...", len(addrs))
	m.assign(spread(hosts, max(m.replicas, 0)))
	for _, n := range m.nodes {
		m.show(n, "")
	}
	if !m.agreed("Can I set the above configuration?") {
		return errSaid
	}
	if err := m.join(); err != nil {
		return err
	}
	return m.check(addrs[:1])
}

// wantEmpty refuses a node that belongs to a cluster or has data.
func (n *node) wantEmpty() error {
	keys, err := n.keysByDatabase()
	if err != nil {
		return err
	}
	if len(n.others)+len(n.lost) > 0 || n.slots.count() > 0 || len(keys) > 0 {
		db := 0
		if len(keys) > 0 {
			db = slices.Min(slices.Collect(maps.Keys(keys)))
		}
		return options.Sayf("[ERR] Node %s is not empty. Either the node already knows other nodes (check with CLUSTER "+
			"NODES) or contains some key in database %d.", n.addr(), db)
	}
	return nil
}

// assign plans the slots of each primary and the primary of each replica, from the result of spread. It only updates
// m.nodes and prints the plan; join applies it.
func (m *manager) assign(primaryOf []int) {
	count := 0
	next := 0
	beside := false
	for _, p := range primaryOf {
		if p < 0 {
			count++
		}
	}
	shares := share(count)
	for i, p := range primaryOf {
		n := m.nodes[i]
		if p < 0 {
			n.slots = shares[next]
			r := n.slots.ranges()[0]
			m.print("Primary[%d] -> Slots %d - %d\n", next, r[0], r[1])
			next++
			continue
		}
		n.primary = m.nodes[p].id
		beside = beside || n.host == m.nodes[p].host
		m.print("Adding replica %s to %s\n", n.addr(), m.nodes[p].addr())
	}
	if beside {
		m.say(warn, "[WARNING] Some replicas are in the same host as their primary")
	}
}

// join applies the plan of assign to the nodes, and waits until the cluster is ready.
func (m *manager) join() error {
	primaryOf := map[*node]string{}
	for i, n := range m.nodes {
		if n.isPrimary() {
			if err := n.change("ADDSLOTSRANGE", &n.slots); err != nil {
				return err
			}
		}
		primaryOf[n] = n.primary
		if _, err := n.do("CLUSTER", "SET-CONFIG-EPOCH", strconv.Itoa(i+1)); err != nil {
			return err
		}
	}
	m.say(info, ">>> Nodes configuration updated")
	m.say(info, ">>> Sending CLUSTER MEET messages to join the cluster")
	for _, n := range m.nodes[1:] {
		if err := n.meet(m.nodes[0]); err != nil {
			return err
		}
	}
	m.print("Waiting for the cluster to join\n")
	err := m.wait("the joining of all nodes", m.agree)
	m.print("\n")
	if err != nil {
		return err
	}
	for n, primary := range primaryOf {
		if primary == "" {
			continue
		}
		if err := m.replicate(n, primary); err != nil {
			return err
		}
	}
	if err := m.wait("the cluster's readiness", m.ready); err != nil {
		return err
	}
	m.awaitSync(m.nodes...)
	return nil
}

// ready reports whether the cluster has settled and every node reports cluster_state:ok.
func (m *manager) ready() (bool, error) {
	if settled, err := m.settled(); !settled {
		return false, err
	}
	for _, n := range m.nodes {
		v, err := n.do("CLUSTER", "INFO")
		if err != nil || !strings.Contains(v.Str, "cluster_state:ok") {
			return false, err
		}
	}
	return true, nil
}

// agree reloads all nodes, and reports whether they all know each other and have the same slot map.
func (m *manager) agree() (bool, error) {
	if err := m.reload(); err != nil {
		return false, err
	}
	for _, n := range m.nodes {
		if len(n.others) < len(m.nodes)-1 || n.view != m.nodes[0].view {
			return false, nil
		}
	}
	return true, nil
}

// meet introduces n to other with CLUSTER MEET. Gossip then makes n known to the whole cluster.
func (n *node) meet(other *node) error {
	args := []string{"CLUSTER", "MEET", other.conn.RemoteAddr().String(), strconv.Itoa(other.port)}
	args[2] = args[2][:strings.LastIndexByte(args[2], ':')]
	args[2] = strings.Trim(args[2], "[]")
	if other.bus != "" {
		args = append(args, other.bus)
	}
	_, err := n.do(args...)
	return err
}

// replicate makes n a replica of the node with the id primary, retrying until n has learned of that node.
func (m *manager) replicate(n *node, primary string) error {
	return m.wait("the replica's hearing of its primary", func() (bool, error) {
		v, err := n.conn.Do("CLUSTER", "REPLICATE", primary)
		if err == nil && client.UnknownNode.In(v.Str) {
			return false, nil
		}
		if err == nil && v.IsError() {
			err = options.Sayf("Node %s replied with error:\n%s", n.addr(), v.Str)
		}
		return true, err
	})
}
