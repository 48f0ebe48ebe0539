package testenv

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
)

// nodeOptions make a cluster form at once and fail over only when a test asks. A test's own arguments follow them.
var nodeOptions = []string{
	"--cluster-enabled", "yes", "--cluster-node-timeout", "60000", "--cluster-ping-interval", "100",
	"--repl-diskless-sync-delay", "0", "--enable-debug-command", "yes",
}

// Node is a server in cluster mode.
type Node struct {
	*Server
	ID      string
	BusPort string
}

// StartNode starts the program as a cluster node that has not met any other node.
func (p Program) StartNode(t testing.TB, args ...string) *Node {
	t.Helper()
	bus, err := FreePort()
	if err != nil {
		t.Fatalf("testenv: %v", err)
	}
	var file []string
	if len(args) > 0 && !strings.HasPrefix(args[0], "-") { // a configuration file comes first
		file, args = args[:1], args[1:]
	}
	args = slices.Concat(file, nodeOptions, []string{"--cluster-port", bus}, args)
	n := &Node{Server: p.Start(t, args...), BusPort: bus}
	n.ID = fmt.Sprint(n.Do(t, "CLUSTER", "MYID"))
	return n
}

// Do runs one command on a new connection.
func (n *Node) Do(t testing.TB, args ...any) any {
	t.Helper()
	c := n.Client(t)
	defer c.Close()
	return c.Do(args...)
}

// Order runs a subcommand of CLUSTER that must answer OK.
func (n *Node) Order(t testing.TB, args ...any) {
	t.Helper()
	if v := n.Do(t, append([]any{"CLUSTER"}, args...)...); v != Simple("OK") {
		t.Fatalf("CLUSTER %v on %s: %v", args, n.Addr, v)
	}
}

// Meet introduces the node to another one.
func (n *Node) Meet(t testing.TB, other *Node) {
	t.Helper()
	n.Order(t, other.peer().meeting()...)
}

func (n *Node) peer() Peer {
	return Peer{Addr: n.Addr, BusPort: n.BusPort, Ask: func(args ...any) (any, error) {
		c, err := Dial(n.Addr)
		if err != nil {
			return nil, err
		}
		defer c.Close()
		return c.Ask(Patience, args...)
	}}
}

// Restart starts a node again after it has exited, in the same folder and on the same ports. The parameter as selects
// the program to run.
func (n *Node) Restart(t testing.TB, as Program) {
	t.Helper()
	n.Server = as.Prepare(t, n.Dir, n.args...).at(t, n.Addr)
}

// at launches the server on the port of addr.
func (s *Server) at(t testing.TB, addr string) *Server {
	t.Helper()
	_, port, _ := net.SplitHostPort(addr)
	s.Addr = addr
	if err := s.launch(port); err != nil {
		t.Fatalf("testenv: start %s at %s: %v", s.path, addr, err)
	}
	return s
}

// Members returns the node's CLUSTER NODES lines, by node ID.
func (n *Node) Members(t testing.TB) map[string]Member {
	t.Helper()
	v, err := n.peer().view()
	if err != nil {
		t.Fatalf("testenv: %s: %v", n.Addr, err)
	}
	return v.members
}

// Cluster is the nodes of one cluster.
type Cluster []*Node

// StartCluster runs one node of each program, joins them as [FormCluster] does, and returns when they serve.
func StartCluster(t testing.TB, primaries int, programs []Program, args ...string) Cluster {
	t.Helper()
	var c Cluster
	for _, p := range programs {
		c = append(c, p.StartNode(t, args...))
	}
	if err := FormCluster(t.Context(), primaries, c.peers()); err != nil {
		t.Fatalf("testenv: %v", err)
	}
	c.Settle(t)
	return c
}

func (c Cluster) peers() (peers []Peer) {
	for _, n := range c {
		peers = append(peers, n.peer())
	}
	return peers
}

// Without returns the nodes of c that are not in gone.
func (c Cluster) Without(gone ...*Node) Cluster {
	return slices.DeleteFunc(slices.Clone(c), func(n *Node) bool { return slices.Contains(gone, n) })
}

// Settle waits until the nodes have [Settled]. All nodes of c must run.
func (c Cluster) Settle(t testing.TB) {
	t.Helper()
	if err := Poll(t.Context(), Patience, func() error {
		_, err := Settled(c.peers())
		return err
	}); err != nil {
		t.Fatalf("the cluster has not settled within %v: %v", Patience, err)
	}
}

// Owner returns the node that says it owns the slot of a key, or nil. All nodes of c must run.
func (c Cluster) Owner(t testing.TB, key string) *Node {
	t.Helper()
	slot, _ := c[0].Do(t, "CLUSTER", "KEYSLOT", key).(int64)
	for _, n := range c {
		if HasSlot(n.Members(t)[n.ID].Slots, int(slot)) {
			return n
		}
	}
	return nil
}

// Addrs returns the nodes' addresses.
func (c Cluster) Addrs() (addrs []string) {
	for _, n := range c {
		addrs = append(addrs, n.Addr)
	}
	return addrs
}
