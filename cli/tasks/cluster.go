package tasks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"valkey/cli/client"
	"valkey/cli/clusternodes"
	"valkey/cli/remote"
	"valkey/cli/retry"
	"valkey/cli/sentinels"
	"valkey/internal/slot"
)

// cluster is a cluster without strict mode, with its shards as of the task's last successful health check.
type cluster struct {
	*runner
	seed   *remote.Node
	shards []*shard
}

// shard is a primary of a cluster with its replicas. The fleet's name is the primary's id.
type shard struct {
	fleet
	slots slot.Set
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
func findCluster(ctx context.Context, r *runner, address string, tolerant bool) (*cluster, error) {
	c := &cluster{runner: r}
	c.seed = c.nodeAt(address)
	if c.seed.Refresh() == nil && c.seed.Info["shard_state"] != "" {
		return nil, fmt.Errorf("%s is a node of a strict cluster, which sentinels lead: run the task with --sentinel "+
			"in the place of --cluster", c.seed)
	}
	members, err := membersOf(c.seed)
	if err != nil {
		return nil, err
	}
	for _, m := range members {
		if n := c.nodeAt(m.Address); tolerant && m.Slots.Empty() && n.IsSilent() {
			r.dir.leaveOut(n, silent)
		}
	}
	if tolerant {
		for _, s := range c.shardsOf(c.present(members)) {
			leaveOutUnlinked(ctx, r, &s.fleet)
		}
	}
	return c, r.wait.settle(ctx, c.healthy)
}

func (c *cluster) nodeAt(address string) *remote.Node {
	if c.dir.servers[address] == nil {
		t := c.shell.Target
		t.Socket, t.DB = "", 0
		t.Host, t.Port = client.SplitAddress(address)
		t.Timeout = cmp.Or(t.Timeout, briefTrouble)
		if t.Host == "" { // A node that has met no other does not know its address.
			t.Host = c.seed.Target.Host
		}
		c.dir.servers[address] = &remote.Node{Kind: "server", Target: t}
	}
	return c.dir.servers[address]
}

// membersOf returns the members of n's cluster as n sees them, sorted by id.
func membersOf(n *remote.Node) ([]clusternodes.Node, error) {
	v, err := n.Repeatable("CLUSTER", "NODES")
	if strings.HasPrefix(remote.Refusal(err), "LOADING") {
		err = retry.Busy(err)
	}
	members := slices.DeleteFunc(clusternodes.Parse(v.Str), func(m clusternodes.Node) bool {
		// An address in a handshake belongs to no member yet, and must not be sent the password.
		return m.Has("handshake") || m.Has("noaddr") && m.Slots.Empty()
	})
	slices.SortFunc(members, func(a, b clusternodes.Node) int { return cmp.Compare(a.ID, b.ID) })
	return members, err
}

func (c *cluster) nodes() (nodes []*remote.Node) {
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
	before := slices.DeleteFunc(c.nodes(), func(n *remote.Node) bool { return slices.Contains(c.dir.absent, n) })
	if found, all := len(now.nodes()), max(len(members), len(before)); found < all {
		return fmt.Errorf("%s sees %d of the %d nodes in their shards", c.seed, found, all)
	}
	if err := remote.Each(now.nodes(), func(n *remote.Node) error { return c.checkNode(n, members) }); err != nil {
		return err
	}
	for _, s := range now.shards {
		if err := s.checkPrimary(); err != nil {
			return err
		}
		if err := remote.Each(s.replicas, s.checkReplica); err != nil {
			return err
		}
	}
	c.shards = now.shards
	return nil
}

func (c *cluster) present(members []clusternodes.Node) []clusternodes.Node {
	return slices.DeleteFunc(members, func(m clusternodes.Node) bool {
		return m.Slots.Empty() && slices.Contains(c.dir.absent, c.dir.servers[m.Address])
	})
}

func (c *cluster) shardsOf(members []clusternodes.Node) (shards []*shard) {
	for _, m := range members {
		if m.Primary != "" {
			continue
		}
		s := &shard{fleet: fleet{name: m.ID, primary: c.nodeAt(m.Address), view: view{asked: c.seed}}, slots: m.Slots}
		for _, replica := range members {
			if replica.Primary == m.ID {
				s.replicas = append(s.replicas, c.nodeAt(replica.Address))
			}
		}
		shards = append(shards, s)
	}
	return shards
}

func (c *cluster) checkNode(n *remote.Node, agreed []clusternodes.Node) error {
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
		case len(m.Migrating)+len(m.Importing) > 0:
			return fmt.Errorf("%s has a slot that is moving; --cluster fix ends a move that was cut short", n)
		case m.Suspected():
			return fmt.Errorf("%s finds %s down", n, m.Address)
		}
	}
	same := func(a, b clusternodes.Node) bool { return a.ID == b.ID && a.Primary == b.Primary && a.Slots == b.Slots }
	if !slices.EqualFunc(seen, agreed, same) {
		return fmt.Errorf("%s and %s see different shards", n, c.seed)
	}
	moves, _ := n.Repeatable("CLUSTER", "GETSLOTMIGRATIONS") // Servers before Valkey 9 lack this command.
	for _, move := range sentinels.Rows(moves) {
		if !slices.Contains([]string{"success", "failed", "cancelled"}, move["state"]) {
			return fmt.Errorf("%s is moving the slots %s", n, move["slot_ranges"])
		}
	}
	v, err := n.Repeatable("CLUSTER", "INFO")
	if err == nil && sentinels.Info(v)["cluster_state"] != "ok" {
		return fmt.Errorf("%s finds the cluster down", n)
	}
	return err
}

// keepOthersOut excludes concurrent tasks. Without sentinels there is no task lease to do that. So a task names its
// connection to each node, and then looks for another task's name in CLIENT LIST. Of two tasks, at least the later one
// stops. The name disappears with the connection.
func (c *cluster) keepOthersOut(n *remote.Node) error {
	const prefix = "valkey-cli-task:"
	if c.opts.dryRun {
		return nil
	}
	own := prefix + url.QueryEscape(c.holder)
	// A task that has already found the cluster healthy (c.shards is set) does not stop for another task.
	if err := n.Order("CLIENT", "SETNAME", own); err != nil || c.shards != nil {
		return err
	}
	clients, err := n.OtherClients()
	for _, other := range clients {
		if name, isTask := strings.CutPrefix(other["name"], prefix); isTask && other["name"] != own {
			holder, _ := url.QueryUnescape(name) // The name is only used in the message.
			return retry.Finalf("another task is running: %q, as the client %s of %s", holder, other["id"], n)
		}
	}
	return err
}

// fromSeed adapts a planner to --cluster, where the first argument is the address of any node.
func fromSeed(planTask planner) planner {
	return func(ctx context.Context, r *runner, args []string) (*plan, error) {
		if host, port := client.SplitAddress(args[0]); host == "" || port == 0 {
			return nil, errors.New("the first argument has to be the HOST:PORT of a node")
		}
		r.dir.seed = args[0]
		return planTask(ctx, r, args[1:])
	}
}
