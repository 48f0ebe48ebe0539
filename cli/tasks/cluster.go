package tasks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"valkey/cli/client"
	"valkey/cli/sentinels"
	"valkey/internal/slot"
)

// cluster is a cluster without strict mode, with its shards as of the task's last successful health check.
type cluster struct {
	*runner
	seed   *node
	shards []*shard
}

// shard is a primary of a cluster with its replicas. The fleet's name is the primary's id.
type shard struct {
	fleet
	slots slot.Set
}

// member is a line of CLUSTER NODES.
type member struct {
	id, address string
	// primary is the id of the node that this one replicates, or "-".
	primary   string
	slots     slot.Set
	suspected bool
	// moving is set if the node has an importing or migrating slot.
	moving bool
}

func parseMembers(text string) (members []member) {
	const id, address, flags, primary, slots = 0, 1, 2, 3, 8 // column indexes
	for line := range strings.Lines(text) {
		f := strings.Fields(line)
		// An address in a handshake belongs to no member yet, and must not be sent the password.
		if len(f) < slots || strings.Contains(f[flags], "handshake") {
			continue
		}
		m := member{id: f[id], primary: f[primary]}
		m.address, _, _ = strings.Cut(f[address], "@")
		m.suspected = slices.ContainsFunc(strings.Split(f[flags], ","), func(flag string) bool {
			return flag == "fail" || flag == "fail?"
		})
		for _, span := range f[slots:] {
			from, to, _ := strings.Cut(span, "-")
			first, err := strconv.Atoi(from)
			last, _ := strconv.Atoi(cmp.Or(to, from)) // An invalid number becomes 0, which addRange normally rejects.
			if err != nil || !addRange(&m.slots, first, last) {
				m.moving = true
			}
		}
		if !strings.Contains(f[flags], "noaddr") || !m.slots.Empty() {
			members = append(members, m)
		}
	}
	slices.SortFunc(members, func(a, b member) int { return cmp.Compare(a.id, b.id) })
	return members
}

func addRange(s *slot.Set, first, last int) (valid bool) {
	if first < 0 || first > last || last >= slot.Count {
		return false
	}
	s.Join(slot.SetOf(slot.Range{First: first, Last: last}))
	return true
}

// findCluster discovers the cluster of the node at address, and waits until it is healthy. If tolerant is set, it
// leaves out unreachable nodes that have no slots, and replicas without a link to their primary.
func (r *runner) findCluster(ctx context.Context, address string, tolerant bool) (*cluster, error) {
	if host, port := client.SplitAddress(address); host == "" || port == 0 {
		return nil, errors.New("the first argument has to be the HOST:PORT of a node")
	}
	c := &cluster{runner: r}
	c.seed = c.nodeAt(address)
	if c.seed.refresh() == nil && c.seed.info["shard_state"] != "" {
		return nil, fmt.Errorf("%s is a node of a strict cluster, which sentinels lead: run the task with --sentinel "+
			"in the place of --cluster", c.seed)
	}
	members, err := membersOf(c.seed)
	if err != nil {
		return nil, err
	}
	for _, m := range members {
		if n := c.nodeAt(m.address); tolerant && m.slots.Empty() && n.isSilent() {
			r.leaveOut(n, silent)
		}
	}
	if tolerant {
		for _, s := range c.shardsOf(c.present(members)) {
			r.leaveOutUnlinked(ctx, &s.fleet)
		}
	}
	return c, r.settle(ctx, c.healthy)
}

func (c *cluster) nodeAt(address string) *node {
	if c.servers[address] == nil {
		t := c.Target
		t.Socket, t.DB = "", 0
		t.Host, t.Port = client.SplitAddress(address)
		t.Timeout = cmp.Or(t.Timeout, briefTrouble)
		if t.Host == "" { // A node that has met no other does not know its address.
			t.Host = c.seed.target.Host
		}
		c.servers[address] = &node{kind: "server", target: t}
	}
	return c.servers[address]
}

func membersOf(n *node) ([]member, error) {
	v, err := n.repeatable("CLUSTER", "NODES")
	if strings.HasPrefix(refusal(err), "LOADING") {
		err = busyError{err}
	}
	return parseMembers(v.Str), err
}

func (c *cluster) nodes() (nodes []*node) {
	for _, s := range c.shards {
		nodes = append(nodes, s.servers()...)
	}
	return nodes
}

// healthy checks that all nodes answer and agree, no slot is moving, and every replica is up to date. On success it
// updates c.shards.
func (c *cluster) healthy() error {
	members, err := membersOf(c.seed)
	if err != nil {
		return err
	}
	members = c.present(members)
	now := &cluster{shards: c.shardsOf(members)}
	before := slices.DeleteFunc(c.nodes(), func(n *node) bool { return slices.Contains(c.absent, n) })
	if found, all := len(now.nodes()), max(len(members), len(before)); found < all {
		return fmt.Errorf("%s sees %d of the %d nodes in their shards", c.seed, found, all)
	}
	if err := each(now.nodes(), func(n *node) error { return c.checkNode(n, members) }); err != nil {
		return err
	}
	for _, s := range now.shards {
		if err := s.checkPrimary(); err != nil {
			return err
		}
		if err := each(s.replicas, s.checkReplica); err != nil {
			return err
		}
	}
	c.shards = now.shards
	return nil
}

func (c *cluster) present(members []member) []member {
	return slices.DeleteFunc(members, func(m member) bool {
		return m.slots.Empty() && slices.Contains(c.absent, c.servers[m.address])
	})
}

func (c *cluster) shardsOf(members []member) (shards []*shard) {
	for _, m := range members {
		if m.primary != "-" {
			continue
		}
		s := &shard{fleet: fleet{name: m.id, primary: c.nodeAt(m.address), view: view{asked: c.seed}}, slots: m.slots}
		for _, replica := range members {
			if replica.primary == m.id {
				s.replicas = append(s.replicas, c.nodeAt(replica.address))
			}
		}
		shards = append(shards, s)
	}
	return shards
}

func (c *cluster) checkNode(n *node, agreed []member) error {
	seen, err := membersOf(n)
	if err != nil {
		return err
	}
	if err := c.keepOthersOut(n); err != nil {
		return err
	}
	seen = c.present(seen)
	for _, m := range seen {
		switch {
		case m.moving:
			return fmt.Errorf("%s has a slot that is moving; --cluster fix ends a move that was cut short", n)
		case m.suspected:
			return fmt.Errorf("%s finds %s down", n, m.address)
		}
	}
	same := func(a, b member) bool { return a.id == b.id && a.primary == b.primary && a.slots == b.slots }
	if !slices.EqualFunc(seen, agreed, same) {
		return fmt.Errorf("%s and %s see different shards", n, c.seed)
	}
	moves, _ := n.repeatable("CLUSTER", "GETSLOTMIGRATIONS") // Servers before Valkey 9 lack this command.
	for _, move := range sentinels.Rows(moves) {
		if !slices.Contains([]string{"success", "failed", "cancelled"}, move["state"]) {
			return fmt.Errorf("%s is moving the slots %s", n, move["slot_ranges"])
		}
	}
	v, err := n.repeatable("CLUSTER", "INFO")
	if err == nil && sentinels.Info(v)["cluster_state"] != "ok" {
		return fmt.Errorf("%s finds the cluster down", n)
	}
	return err
}

// keepOthersOut excludes concurrent tasks. Without sentinels there is no task lease to do that. So a task names its
// connection to each node, and then looks for another task's name in CLIENT LIST. Of two tasks, at least the later one
// stops. The name disappears with the connection.
func (c *cluster) keepOthersOut(n *node) error {
	const prefix = "valkey-cli-task:"
	if c.dryRun {
		return nil
	}
	own := prefix + url.QueryEscape(c.holder)
	// A task that has already found the cluster healthy (c.shards is set) does not stop for another task.
	if err := n.order("CLIENT", "SETNAME", own); err != nil || c.shards != nil {
		return err
	}
	clients, err := n.otherClients()
	for _, other := range clients {
		if name, isTask := strings.CutPrefix(other["name"], prefix); isTask && other["name"] != own {
			holder, _ := url.QueryUnescape(name) // The name is only used in the message.
			return final("another task is running: %q, as the client %s of %s", holder, other["id"], n)
		}
	}
	return err
}
