package testenv

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

const (
	slotCount  = 16384
	clusterMax = 60 * time.Second // until the nodes of a cluster agree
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

// StartNode runs the program as a node that knows no other one.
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

// Do runs one command on a connection of its own.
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
	host, port, _ := net.SplitHostPort(other.Addr)
	n.Order(t, "MEET", host, port, other.BusPort)
}

// Restart starts a node that has ended again, in its folder and on its ports, as the given program.
func (n *Node) Restart(t testing.TB, as Program) {
	t.Helper()
	n.Server = as.Prepare(t, n.Dir, n.args...).at(t, n.Addr)
}

// at launches the server on the port of an address.
func (s *Server) at(t testing.TB, addr string) *Server {
	t.Helper()
	_, port, _ := net.SplitHostPort(addr)
	s.Addr = addr
	if err := s.launch(port); err != nil {
		t.Fatalf("testenv: start %s at %s: %v", s.path, addr, err)
	}
	return s
}

// Member is a line of CLUSTER NODES.
type Member struct {
	Address string   // ip:port@busport[,hostname]
	Flags   []string // without myself
	Primary string   // its ID, or "-"
	Epoch   string
	Slots   string // the ranges, with blanks between them
}

// Members is what the node knows, by ID.
func (n *Node) Members(t testing.TB) map[string]Member {
	t.Helper()
	members := map[string]Member{}
	for line := range strings.Lines(fmt.Sprint(n.Do(t, "CLUSTER", "NODES"))) {
		f := strings.Fields(line)
		if len(f) < 8 {
			t.Fatalf("CLUSTER NODES on %s: %q", n.Addr, line)
		}
		flags := slices.DeleteFunc(strings.Split(f[2], ","), func(flag string) bool { return flag == "myself" })
		members[f[0]] = Member{Address: f[1], Flags: flags, Primary: f[3], Epoch: f[6], Slots: strings.Join(f[8:], " ")}
	}
	return members
}

// Cluster is nodes that belong together.
type Cluster []*Node

// StartCluster runs one node of each program and returns when they serve. The first nodes are the primaries and have
// equal ranges of slots, in order; node i of the others replicates primary i modulo their number.
func StartCluster(t testing.TB, primaries int, programs []Program, args ...string) Cluster {
	t.Helper()
	var c Cluster
	for i, p := range programs {
		n := p.StartNode(t, args...)
		n.Order(t, "SET-CONFIG-EPOCH", i+1)
		if i < primaries {
			n.Order(t, "ADDSLOTSRANGE", i*slotCount/primaries, (i+1)*slotCount/primaries-1)
		}
		for _, earlier := range c {
			n.Meet(t, earlier)
		}
		c = append(c, n)
	}
	for i, n := range c[primaries:] {
		Eventually(t, clusterMax, "the replica knows its primary", func() bool {
			return n.Do(t, "CLUSTER", "REPLICATE", c[i%primaries].ID) == Simple("OK")
		})
	}
	c.Settle(t)
	return c
}

// Without returns the other nodes.
func (c Cluster) Without(gone ...*Node) Cluster {
	return slices.DeleteFunc(slices.Clone(c), func(n *Node) bool { return slices.Contains(gone, n) })
}

// Settle waits until every node serves, sees each of the others as that one sees itself, and has the link to its
// primary up. All nodes of c must run.
func (c Cluster) Settle(t testing.TB) {
	t.Helper()
	tick := time.NewTicker(10 * pollEvery) // a look asks every node three questions
	defer tick.Stop()
	for end := time.Now().Add(clusterMax); ; <-tick.C {
		obstacle := c.unsettled(t)
		if obstacle == "" {
			return
		}
		if time.Now().After(end) {
			t.Fatalf("the cluster has not settled within %v: %s", clusterMax, obstacle)
		}
	}
}

func (c Cluster) unsettled(t testing.TB) (obstacle string) {
	t.Helper()
	views := make([]map[string]Member, len(c))
	for i, n := range c {
		if !strings.Contains(fmt.Sprint(n.Do(t, "CLUSTER", "INFO")), "cluster_state:ok") {
			return n.Addr + " does not serve"
		}
		views[i] = n.Members(t)
		linked := strings.Contains(fmt.Sprint(n.Do(t, "INFO", "replication")), "master_link_status:up")
		if views[i][n.ID].Primary != "-" && !linked {
			return n.Addr + " has no link to its primary"
		}
	}
	for i, n := range c {
		for j, other := range c {
			seen, own := views[i][other.ID], views[j][other.ID]
			ownSlots, _, _ := strings.Cut(own.Slots, " [") // only a node's own line has open slots
			sameRole := seen.Primary == own.Primary && slices.Equal(seen.Flags, own.Flags)
			if i != j && (!sameRole || seen.Slots != ownSlots) {
				return fmt.Sprintf("%s sees %v, which sees itself as %v", n.Addr, seen, own)
			}
		}
	}
	return ""
}

// Owner returns the node that says it owns the slot of a key, or nil. All nodes of c must run.
func (c Cluster) Owner(t testing.TB, key string) *Node {
	t.Helper()
	slot, _ := c[0].Do(t, "CLUSTER", "KEYSLOT", key).(int64)
	for _, n := range c {
		for span := range strings.FieldsSeq(n.Members(t)[n.ID].Slots) {
			from, to, isRange := strings.Cut(span, "-")
			if !isRange {
				to = from
			}
			first, err := strconv.ParseInt(from, 10, 64)
			if last, _ := strconv.ParseInt(to, 10, 64); err == nil && first <= slot && slot <= last {
				return n
			}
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
