package clusters

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"valkey/cli/client"
	"valkey/cli/options"
	"valkey/cli/reply"
	"valkey/frontend/resp"
)

// addNode takes a new node into a cluster, with the functions that the others have.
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
	if of != nil {
		m.print("Waiting for the cluster to join\n")
		if err := m.replicate(n, of.id); err != nil {
			return err
		}
		m.say(info, ">>> Configure node as replica of %s.", of.addr())
	}
	m.say(good, "[OK] New node added correctly.")
	return nil
}

// least is the primary with the fewest replicas.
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

// deleteNode takes a node without slots out of a cluster.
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
		if _, err := n.do("CLUSTER", "FORGET", gone.id); err != nil && !strings.Contains(err.Error(), unknownNode) {
			return err
		}
	}
	m.say(info, ">>> Sending CLUSTER RESET SOFT to the deleted node.")
	if err := m.reset(gone); err != nil {
		fmt.Fprintf(m.Errs, "The node was removed, but unable to send CLUSTER RESET: %v\n", err)
	}
	m.say(good, "[OK] Node %s removed from the cluster.", gone.id)
	return nil
}

// reset has a node forget its cluster.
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
	for _, n := range m.nodes {
		if m.onlyPrimaries && !n.isPrimary() || m.onlyReplicas && n.isPrimary() {
			continue
		}
		n.conn.SetPatience(0) // The operator's command may take any time, as SAVE does.
		v, err := n.conn.Do(args[1:]...)
		if err != nil {
			m.print("%s: Failed!\n", n.addr())
			continue
		}
		m.print("%s: %s", n.addr(), style.Append(nil, v, false))
	}
	return nil
}

// setTimeout changes cluster-node-timeout everywhere, also in the files.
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
	m.say(info, ">>> New node timeout set. %d OK, %d ERR.", set, len(m.nodes)-set)
	if set < len(m.nodes) {
		return errSaid
	}
	return nil
}

// importKeys copies or moves all keys of a server that belongs to no cluster.
func (m *manager) importKeys(args []string) error {
	if m.from == "" {
		return options.Message("[ERR] Option '--cluster-from' is required for subcommand 'import'.")
	}
	m.say(info, ">>> Importing data from %s to cluster %s", m.from, args[0])
	if err := m.prepare(args[0], false); err != nil {
		return err
	}
	source, err := m.openSource()
	if err != nil {
		return err
	}
	for cursor := "0"; ; {
		v, err := source.do("SCAN", cursor, "COUNT", "1000")
		if err != nil {
			return err
		}
		if len(v.Elems) != 2 {
			return options.Message("[ERR] Unexpected reply to SCAN.")
		}
		if err := m.importBatch(source, v.Elems[1].Elems); err != nil {
			return err
		}
		if cursor = v.Elems[0].Str; cursor == "0" {
			return nil
		}
	}
}

func (m *manager) openSource() (*node, error) {
	t := m.target
	if m.askPassword {
		var err error
		if m.password, err = m.AskPassword("Please input import source node password: "); err != nil {
			return nil, err
		}
	}
	t.User = m.user
	t.Password = m.password
	t.Auth = m.password != ""
	return m.open(m.from, t)
}

// importBatch sends each key to the owner of its slot.
func (m *manager) importBatch(source *node, keys []resp.Value) error {
	first := m.nodes[0].conn
	for _, k := range keys {
		first.Queue("CLUSTER", "KEYSLOT", k.Str)
	}
	if err := first.Flush(); err != nil {
		return err
	}
	byOwner := map[*node][]resp.Value{}
	for _, k := range keys {
		v, err := first.Reply()
		if err != nil {
			return err
		}
		if owners := m.owners(int(v.Int) % slotCount); len(owners) > 0 {
			byOwner[owners[0]] = append(byOwner[owners[0]], k)
		}
	}
	for to, all := range byOwner {
		for batch := range slices.Chunk(all, max(m.pipeline, 1)) {
			m.print("Migrating %d keys to %s\n", len(batch), to.addr())
			if err := m.migrate(source, to, "0", batch, transfer{m.copy, m.replace}); isDuplicate(err) {
				return options.Sayf("%v\n*** The target has some of the keys. --cluster-replace overwrites them.", err)
			} else if err != nil {
				return err
			}
		}
	}
	return nil
}

// saved is what nodes.json of a backup says of a node.
type saved struct {
	Name      string   `json:"name"`
	Host      string   `json:"host"`
	Port      int      `json:"port"`
	Replicate *string  `json:"replicate"`
	Slots     [][2]int `json:"slots"`
	Count     int      `json:"slots_count"`
	Flags     string   `json:"flags"`
	Epoch     int      `json:"current_epoch"`
}

// standIn saves a replica for each primary that cannot be reached, and lets it pass for that primary. It takes the one
// that has got furthest. One without keys may have lost them, and does not qualify.
func (m *manager) standIn(folder string) (done []*node) {
	best, furthest := map[string]*node{}, map[string]int64{}
	for _, n := range m.nodes {
		if n.isPrimary() || m.find(n.primary) != nil {
			continue
		}
		v, _ := n.try("INFO") // Without an answer it has no keys.
		_, rest, _ := strings.Cut(v.Str, "slave_repl_offset:")
		var offset int64
		_, _ = fmt.Sscan(rest, &offset) // Without one it comes last.
		if strings.Contains(v.Str, ":keys=") && offset >= furthest[n.primary] {
			best[n.primary], furthest[n.primary] = n, offset
		}
	}
	for _, n := range m.nodes {
		if best[n.primary] != n {
			continue
		}
		if err := m.save(n, folder); err != nil { // A replica of Valkey gives no dump without its primary.
			m.say(warn, "[WARNING] The replica %s cannot stand in for its primary. %v", n.addr(), err)
			continue
		}
		m.say(warn, "[WARNING] The replica %s stands in for its primary, and may lack the latest writes.", n.addr())
		n.slots, n.primary = n.served, ""
		n.flags = "master"
		done = append(done, n)
	}
	return done
}

func (m *manager) save(n *node, folder string) error {
	m.say(info, ">>> Node %s -> Saving RDB...", n.addr())
	t := m.target
	t.Socket = ""
	t.Host, t.Port = n.host, n.port
	file := filepath.Join(folder, fmt.Sprintf("valkey-node-%s-%d-%s.rdb", n.host, n.port, n.id))
	draft := file + ".part" // A transfer that breaks off must not destroy an earlier backup's file.
	err := m.Save(t, draft, !n.isPrimary())
	if err == nil {
		err = os.Rename(draft, file)
	}
	if err != nil {
		_ = os.Remove(draft) // It may not have been made.
	}
	return err
}

// coversMore reports whether an earlier backup's nodes.json has more than so many slots.
func coversMore(file string, slots int) bool {
	var earlier []saved
	text, err := os.ReadFile(file)
	if err != nil || json.Unmarshal(text, &earlier) != nil {
		return false
	}
	for _, n := range earlier {
		slots -= n.Count
	}
	return slots < 0
}

// backup copies the data of every primary, and the plan of the cluster, to a folder.
func (m *manager) backup(args []string) error {
	if err := m.load(args[0]); err != nil {
		return err
	}
	sound := m.inspect(true)
	file := filepath.Join(args[1], "nodes.json")
	standIns := m.standIn(args[1])
	if gaps := len(m.uncovered()); gaps > 0 && coversMore(file, slotCount-gaps) {
		return options.Sayf("[ERR] No node has the data of %d slots, and the backup in %s has more: choose another folder.",
			gaps, args[1])
	}
	list := make([]saved, len(m.nodes))
	for i, n := range m.nodes {
		s := saved{n.id, n.host, n.port, nil, append([][2]int{}, n.slots.ranges()...), n.slots.count(), n.flags,
			options.Atoi(n.epoch)}
		list[i] = s
		if !n.isPrimary() {
			list[i].Replicate = &n.primary
			continue
		}
		if slices.Contains(standIns, n) {
			continue
		}
		if err := m.save(n, args[1]); err != nil {
			return err
		}
	}
	m.say(info, "Saving cluster configuration to: %s", file)
	text, err := json.MarshalIndent(list, "", "  ")
	if err == nil {
		err = os.WriteFile(file, append(text, '\n'), 0o644)
	}
	if err != nil {
		return options.Sayf("[ERR] The configuration cannot be saved: %s", client.Explain(err))
	}
	if !sound {
		m.say(warn, "[WARNING] The cluster has problems; the backup has them, too.")
	}
	m.say(good, "[OK] Backup created into: %s", args[1])
	return nil
}
