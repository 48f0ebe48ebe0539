package clusters

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/cli/client"
	"valkey/cli/clusternodes"
	"valkey/cli/options"
	"valkey/frontend/resp"
)

// node is a connection to a cluster node, with that node's own view of the cluster from CLUSTER NODES.
type node struct {
	conn *client.Conn
	// notes receives messages for the operator.
	notes io.Writer
	host  string
	port  int
	// bus is the port of the cluster bus.
	bus string
	// dbs is the node's number of databases.
	dbs int

	id    string
	flags string
	// primary is the id of the node's primary, or "" if the node is a primary.
	primary string
	epoch   string
	slots   slotSet
	// served holds, for a replica, the slots of its primary.
	served slotSet
	// migrating maps each outgoing slot to the id of its target.
	migrating map[int]string
	// importing maps each incoming slot to the id of its source.
	importing map[int]string
	// view is the node's whole slot map in canonical form, for comparison with other nodes.
	view string
	// assigned holds the slots that have an owner, according to this node.
	assigned slotSet
	// others are the peers that this node can reach. Their conn is nil.
	others []*node
	// lost are the peers that this node knows but cannot reach. Their conn is nil.
	lost []*node
}

func (n *node) addr() string { return n.host + ":" + strconv.Itoa(n.port) }

func (n *node) isPrimary() bool { return n.primary == "" }

// do runs a command like try, but retries for up to syncMax on LOADING and NOREPLICAS. Both occur whenever a primary
// that has given up its last slot becomes a replica.
func (n *node) do(args ...string) (resp.Value, error) {
	for start, said := time.Now(), false; ; time.Sleep(pollEvery) {
		v, err := n.try(args...)
		if !refusedWith(v, "LOADING", "NOREPLICAS") || time.Since(start) > syncMax {
			return v, err
		}
		if !said {
			said = true
			fmt.Fprintf(n.notes, "\nWaiting up to %v for %s: %s\n", syncMax, n.addr(), v.Str)
		}
	}
}

// refusedWith reports whether v is an error reply that begins with one of prefixes.
func refusedWith(v resp.Value, prefixes ...string) bool {
	return v.IsError() && slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(v.Str, p) })
}

// try runs a command once. An error reply is returned both as the value and as an error.
func (n *node) try(args ...string) (resp.Value, error) {
	v, err := n.conn.Do(args...)
	if err != nil {
		return v, options.Sayf("Node %s: %s", n.addr(), client.Explain(err))
	}
	if v.IsError() {
		return v, options.Sayf("Node %s replied with error:\n%s", n.addr(), v.Str)
	}
	return v, nil
}

// open connects to a server at host:port and logs in.
func (m *manager) open(addr string, t client.Target) (*node, error) {
	t.Socket, t.DB = "", 0
	t.Host, t.Port = client.SplitAddress(addr)
	if t.Host == "" || t.Port == 0 {
		return nil, errAddress
	}
	conn, err := client.Dial(&t)
	if err != nil {
		return nil, options.Sayf("Could not connect to Valkey at %s: %s", t.Address(), client.Explain(err))
	}
	n := &node{conn: conn, notes: m.Out, host: t.Host, port: t.Port}
	m.opened = append(m.opened, n)
	conn.SetPatience(t.Timeout)
	defer conn.SetPatience(SilenceMax)
	if err = conn.Greet(&t); err == nil {
		// The kernel accepts connections even for a frozen process, so demand a reply. An error reply will do.
		_, err = conn.Do("PING")
	}
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		return nil, options.Sayf("Node %s does not answer within %v", n.addr(), t.Timeout)
	case err != nil:
		return nil, options.Sayf("%s", client.Explain(err))
	}
	return n, nil
}

// dial connects to a cluster node and reads its view. It fails if the server is not in cluster mode.
func (m *manager) dial(addr string) (*node, error) {
	n, err := m.open(addr, m.target)
	if err != nil {
		return nil, err
	}
	info, err := n.do("INFO", "cluster")
	if err != nil {
		return nil, err
	}
	if err := m.checkStrict(n, info); err != nil {
		return nil, err
	}
	if !strings.Contains(info.Str, "cluster_enabled:1") {
		return nil, options.Sayf("[ERR] Node %s is not configured as a cluster node.", n.addr())
	}
	if n.dbs, err = n.countDatabases(); err != nil {
		return nil, err
	}
	return n, n.look()
}

// countDatabases returns the node's number of databases. It falls back to probing with SELECT, since hardened and
// hosted clusters disable CONFIG.
func (n *node) countDatabases() (int, error) {
	v, err := n.do("CONFIG", "GET", "cluster-databases") // The directive exists since Valkey 9.
	switch {
	case len(v.Elems) == 2:
		return options.Atoi(v.Elems[1].Str), nil
	case !v.IsError():
		return 1, err
	}
	for count := 1; ; count++ {
		switch v, err = n.do("SELECT", strconv.Itoa(count)); {
		case v.IsError() && count == 1:
			return count, nil
		case v.IsError():
			_, err = n.do("SELECT", "0")
			return count, err
		case err != nil:
			return 0, err
		}
	}
}

// eachDatabase selects each database in turn and calls work with its number. It counts down, so that database 0 ends up
// selected.
func (n *node) eachDatabase(work func(db string) error) error {
	if n.dbs == 1 {
		return work("0")
	}
	for db := n.dbs - 1; db >= 0; db-- {
		if _, err := n.do("SELECT", strconv.Itoa(db)); err != nil {
			return err
		}
		if err := work(strconv.Itoa(db)); err != nil {
			return err
		}
	}
	return nil
}

// look refreshes n's view of the cluster from CLUSTER NODES.
func (n *node) look() error {
	v, err := n.do("CLUSTER", "NODES")
	if err != nil {
		return err
	}
	n.read(v.Str)
	return nil
}

// read sets n's view from the output of CLUSTER NODES.
func (n *node) read(text string) {
	var views []string
	owned := map[string]slotSet{}
	n.slots = slotSet{}
	n.assigned = slotSet{}
	n.others = nil
	n.lost = nil
	n.migrating, n.importing = map[int]string{}, map[int]string{}
	for _, line := range clusternodes.Parse(text) {
		var slots slotSet
		for i := range line.Slots.All() {
			slots[i], n.assigned[i] = true, true
		}
		if c := slots.String(); c != "" {
			views = append(views, line.ID+":"+c)
			owned[line.ID] = slots
		}
		other := &node{id: line.ID, primary: line.Primary, slots: slots}
		other.host, other.port = client.SplitAddress(line.Address)
		switch {
		case line.Has("myself"):
			n.id = line.ID
			n.epoch = line.Epoch
			n.slots = slots
			n.bus = line.BusPort
			n.flags = strings.TrimPrefix(strings.Join(line.Flags, ","), "myself,")
			n.primary = line.Primary
			n.migrating, n.importing = line.Migrating, line.Importing
		case !line.Connected, line.Suspected(), line.Has("noaddr"), line.Has("handshake"):
			// An address in a handshake belongs to no member yet, and must not be sent the password.
			n.lost = append(n.lost, other)
		default:
			n.others = append(n.others, other)
		}
	}
	n.served = owned[n.primary]
	slices.Sort(views)
	n.view = strings.Join(views, "|")
}

// load connects to the node at addr and to all peers that it can reach. The node at addr becomes m.nodes[0].
func (m *manager) load(addr string) error {
	first, err := m.dial(addr)
	if err != nil {
		return err
	}
	m.nodes = []*node{first}
	for _, other := range first.others {
		n, err := m.dial(other.addr())
		if err != nil {
			fmt.Fprintln(m.Errs, err)
			// Its slots still have an owner, though the cluster has not yet noticed the failure.
			first.lost = append(first.lost, other)
			continue
		}
		m.nodes = append(m.nodes, n)
	}
	return nil
}

// wantAllShards fails if a primary with slots was unreachable, since a command's result then covers only some of the
// keys.
func (m *manager) wantAllShards() error {
	for _, n := range m.nodes[0].lost {
		if n.slots.count() > 0 {
			return options.Sayf("[ERR] %s cannot be reached, so its %d slots were left out.", n.addr(), n.slots.count())
		}
	}
	return nil
}

// reload refreshes every node's view of the cluster.
func (m *manager) reload() error {
	for _, n := range m.nodes {
		if err := n.look(); err != nil {
			return err
		}
	}
	return nil
}

func (m *manager) primaries() []*node {
	return slices.DeleteFunc(slices.Clone(m.nodes), func(n *node) bool { return !n.isPrimary() })
}

func (m *manager) replicasOf(id string) (count int) {
	for _, n := range m.nodes {
		if n.primary == id {
			count++
		}
	}
	return count
}

// find returns the node whose id begins with the given prefix, or nil if there is none or more than one.
func (m *manager) find(id string) *node { return find(m.nodes, id) }

func find(nodes []*node, id string) *node {
	var found *node
	for _, n := range nodes {
		if id == "" || !strings.HasPrefix(n.id, strings.ToLower(id)) {
			continue
		}
		if found != nil {
			return nil
		}
		found = n
	}
	return found
}

// show prints a node's id, address, role and slots.
func (m *manager) show(n *node, indent string) {
	letter, role := "M", "master"
	if !n.isPrimary() {
		letter, role = "S", "slave"
	}
	m.print("%s%s: %s %s\n", indent, letter, n.id, n.addr())
	m.print("%s   slots:%s (%d slots) %s\n", indent, n.slots.String(), n.slots.count(), role)
	if !n.isPrimary() {
		m.print("%s   replicates %s\n", indent, n.primary)
	} else if replicas := m.replicasOf(n.id); replicas > 0 {
		m.print("%s   %d additional replica(s)\n", indent, replicas)
	}
}

// wait polls done until it returns true or an error, for up to waitMax. The timeout error names what.
func (m *manager) wait(what string, done func() (bool, error)) error {
	return m.waitUpTo(waitMax, what, done)
}

func (m *manager) waitUpTo(limit time.Duration, what string, done func() (bool, error)) error {
	for start := time.Now(); ; time.Sleep(pollEvery) {
		if ok, err := done(); ok || err != nil {
			return err
		}
		if time.Since(start) > limit {
			return fmt.Errorf("%s did not happen within %v", what, limit)
		}
		m.print(".")
	}
}
