package clusters

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"valkey/cli/client"
	"valkey/cli/options"
	"valkey/cli/reply"
)

// addNode adds an empty node to a cluster. A new primary first gets a copy of the cluster's function libraries.
func (m *manager) addNode(args []string) error {
	m.say(info, ">>> Adding node %s to cluster %s", args[0], args[1])
	if err := m.prepare(args[1], true); err != nil {
		return err
	}
	n, err := m.dial(args[0])
	if err == nil {
		err = n.wantEmpty()
	}
	if err != nil {
		return err
	}
	var of *node
	switch {
	case !m.replica:
		if err := m.copyFunctions(n); err != nil {
			return err
		}
	case m.primary == "":
		of = m.least()
		m.print("Automatically selected primary %s\n", of.addr())
	default:
		if of = m.find(m.primary); of == nil || !of.isPrimary() {
			return options.Sayf("[ERR] No such primary ID %s", m.primary)
		}
	}
	m.say(info, ">>> Send CLUSTER MEET to node %s to make it join the cluster.", n.addr())
	if err := n.meet(m.nodes[0]); err != nil {
		return err
	}
	m.print("Waiting for the cluster to join\n")
	if of != nil {
		if err := m.replicate(n, of.id); err != nil {
			return err
		}
		m.say(info, ">>> Configure node as replica of %s.", of.addr())
	}
	if err := m.awaitMember(n); err != nil {
		return err
	}
	m.awaitSync(n)
	m.say(good, "[OK] New node added correctly.")
	return nil
}

// least returns the primary with the fewest replicas.
func (m *manager) least() *node {
	return slices.MinFunc(m.primaries(), func(a, b *node) int {
		return cmp.Compare(m.replicasOf(a.id), m.replicasOf(b.id))
	})
}

func (m *manager) copyFunctions(to *node) error {
	m.say(info, ">>> Getting functions from cluster")
	v, err := m.nodes[0].do("FUNCTION", "DUMP")
	if err != nil {
		return err
	}
	has, err := to.do("FUNCTION", "LIST")
	if err != nil {
		return err
	}
	if len(has.Elems) > 0 {
		return options.Message("[ERR] New node already contains functions and therefore can not be added to the cluster. " +
			"Remove them with FUNCTION FLUSH.")
	}
	_, err = to.do("FUNCTION", "RESTORE", v.Str)
	return err
}

// deleteNode removes a node that has no slots from a cluster.
func (m *manager) deleteNode(args []string) error {
	m.say(info, ">>> Removing node %s from cluster %s", args[1], args[0])
	if err := m.load(args[0]); err != nil {
		return err
	}
	gone := find(slices.Concat(m.nodes, m.nodes[0].lost), args[1])
	switch {
	case gone == nil:
		return options.Sayf("[ERR] No such node ID %s", args[1])
	case gone.slots.count() > 0:
		return options.Sayf("[ERR] Node %s is not empty! Reshard data away and try again.", gone.addr())
	case gone.isPrimary() && len(gone.importing) > 0:
		return options.Sayf("[ERR] Node %s has keys of a slot that is moving to it. Run --cluster fix first.", gone.addr())
	}
	m.nodes = slices.DeleteFunc(m.nodes, func(n *node) bool { return n == gone })
	m.say(info, ">>> Sending CLUSTER FORGET messages to the cluster...")
	for _, n := range m.nodes {
		if n.primary == gone.id {
			to := m.least()
			m.say(info, ">>> %s as replica of %s", n.addr(), to.addr())
			if err := m.replicate(n, to.id); err != nil {
				return err
			}
			n.primary = to.id
		}
		if _, err := n.do("CLUSTER", "FORGET", gone.id); err != nil && !client.UnknownNode.In(err.Error()) {
			return err
		}
	}
	m.say(info, ">>> Sending CLUSTER RESET SOFT to the deleted node.")
	if err := m.reset(gone); err != nil {
		fmt.Fprintf(m.Errs, "The node was removed, but unable to send CLUSTER RESET: %v\n", err)
	}
	if len(m.nodes) > 0 {
		m.conclude()
	}
	m.say(good, "[OK] Node %s removed from the cluster.", gone.id)
	return nil
}

// reset makes n forget its cluster, connecting to it first if necessary.
func (m *manager) reset(n *node) (err error) {
	if n.conn == nil {
		if n, err = m.dial(n.addr()); err != nil {
			return err
		}
	}
	_, err = n.do("CLUSTER", "RESET", "SOFT")
	return err
}

// call runs a command on every node.
func (m *manager) call(args []string) error {
	if err := m.load(args[0]); err != nil {
		return err
	}
	m.say(info, ">>> Calling %s", strings.Join(args[1:], " "))
	style := reply.Style{Form: reply.Raw, Between: "\n", After: "\n", Terminal: m.Terminal}
	failed := false
	for _, n := range m.nodes {
		if m.onlyPrimaries && !n.isPrimary() || m.onlyReplicas && n.isPrimary() {
			continue
		}
		n.conn.SetPatience(0) // The operator's command may take any time, as SAVE does.
		v, err := n.conn.Do(args[1:]...)
		if err != nil {
			m.print("%s: Failed!\n", n.addr())
			failed = failed || !strings.EqualFold(args[1], "shutdown") // A successful SHUTDOWN has no reply.
			continue
		}
		m.print("%s: %s", n.addr(), style.Append(nil, v, false))
	}
	switch {
	case failed:
		return errSaid
	case m.onlyReplicas:
		return nil
	}
	return m.wantAllShards()
}

// setTimeout sets cluster-node-timeout on every node, and saves it with CONFIG REWRITE.
func (m *manager) setTimeout(args []string) error {
	if options.Atoi(args[1]) < 100 {
		return options.Message("Setting a node timeout of less than 100 milliseconds is a bad idea.")
	}
	if err := m.load(args[0]); err != nil {
		return err
	}
	m.say(info, ">>> Reconfiguring node timeout in every cluster node...")
	set := 0
	for _, n := range m.nodes {
		_, err := n.do("CONFIG", "SET", "cluster-node-timeout", args[1])
		if err == nil {
			_, err = n.do("CONFIG", "REWRITE")
		}
		if err != nil {
			m.say(bad, "ERR setting node-timeout for %s: %v", n.addr(), err)
			continue
		}
		set++
		m.say(warn, "*** New timeout set for %s", n.addr())
	}
	lost := m.nodes[0].lost
	for _, n := range lost {
		m.say(bad, "ERR setting node-timeout for %s: it cannot be reached", n.addr())
	}
	all := len(m.nodes) + len(lost)
	m.say(info, ">>> New node timeout set. %d OK, %d ERR.", set, all-set)
	if set < all {
		return errSaid
	}
	return nil
}
