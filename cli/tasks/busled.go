package tasks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"valkey/cli/client"
	"valkey/cli/clusternodes"
	"valkey/cli/remote"
	"valkey/cli/retry"
	"valkey/cli/sentinels"
	"valkey/internal/slot"
)

const (
	// takeOverAgain is how long to wait before repeating CLUSTER FAILOVER. By default the nodes abandon a manual failover
	// after 5 s.
	takeOverAgain = 7 * time.Second
	takeOversMax  = 3
)

// busLed is the topology of a cluster without sentinels, whose nodes decide failovers on the cluster bus.
type busLed struct {
	*runner
	seed *remote.Node
	list []*shard
	// hasBegun is set once the whole cluster has been found healthy.
	hasBegun bool
	// orders holds the times of the CLUSTER FAILOVER commands that each replica has yet to carry out.
	orders map[*remote.Node][]time.Time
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

// findOnBus discovers the cluster of the seed node, and waits until it is healthy. If the task needs no failover, it
// leaves out unreachable nodes that have no slots, and replicas without a link to their primary.
func findOnBus(ctx context.Context, r *runner, rules policy) (*busLed, error) {
	c := &busLed{runner: r, orders: map[*remote.Node][]time.Time{}}
	c.seed = c.nodeAt(r.dir.seed)
	r.shell.Target = c.seed.Target // Set-aside items are looked up there.
	if c.seed.Refresh() == nil && c.seed.Info["shard_state"] != "" {
		return nil, fmt.Errorf("%s is a node of a strict cluster, which sentinels lead: run the task with --sentinel "+
			"in the place of --cluster", c.seed)
	}
	members, err := membersOf(c.seed)
	if err != nil {
		return nil, err
	}
	if rules.needsNoFailover {
		for _, m := range members {
			if n := c.nodeAt(m.Address); m.Slots.Empty() && n.IsSilent() {
				r.dir.leaveOut(n, silent)
			}
		}
		for _, s := range c.shardsOf(c.present(members)) {
			leaveOutUnlinked(ctx, r, s.fleet)
		}
	}
	err = r.wait.settle(ctx, func() error {
		c.list = nil
		if _, err := c.read(); err != nil {
			return err
		}
		return every(c.list, c.check)
	})
	c.hasBegun = true
	return c, err
}

func (c *busLed) String() string { return "the cluster" }

func (c *busLed) shards() []*shard { return c.list }

func (c *busLed) nodeAt(address string) *remote.Node {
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

func (c *busLed) present(members []clusternodes.Node) []clusternodes.Node {
	return slices.DeleteFunc(members, func(m clusternodes.Node) bool {
		return m.Slots.Empty() && slices.Contains(c.dir.absent, c.dir.servers[m.Address])
	})
}

func (c *busLed) shardsOf(members []clusternodes.Node) (shards []*shard) {
	for _, m := range members {
		if m.Primary != "" {
			continue
		}
		f := &fleet{name: "the shard of " + m.Address, primary: c.nodeAt(m.Address), view: view{asked: c.seed}}
		for _, replica := range members {
			if replica.Primary == m.ID {
				f.replicas = append(f.replicas, c.nodeAt(replica.Address))
			}
		}
		shards = append(shards, &shard{fleet: f, slots: m.Slots, nodeID: m.ID, idle: m.Slots.Empty()})
	}
	return shards
}

// read updates all shards from the seed's view, and returns that view. A shard keeps its name through failovers.
func (c *busLed) read() ([]clusternodes.Node, error) {
	members, err := membersOf(c.seed)
	if err != nil {
		return nil, err
	}
	members = c.present(members)
	list := c.shardsOf(members)
	before := those(serversOf(c.list), func(n *remote.Node) bool { return !slices.Contains(c.dir.absent, n) })
	if found, all := len(serversOf(list)), max(len(members), len(before)); found < all {
		return nil, fmt.Errorf("%s sees %d of the %d nodes in their shards", c.seed, found, all)
	}
	for _, s := range c.list {
		i := slices.IndexFunc(list, func(now *shard) bool {
			hasFailedOver := !s.idle && now.slots == s.slots
			return (now.primary == s.primary || hasFailedOver) && !slices.Contains(c.list, now)
		})
		if i < 0 { // The shard has joined another.
			s.slots, s.idle = slot.Set{}, true
			continue
		}
		list[i].name = s.name
		*s = *list[i]
		list[i] = s
	}
	c.list = list
	return members, nil
}

// check requires that the nodes of s agree with the seed, find no node of the cluster down and move no slot, and that
// the replicas are up to date.
func (c *busLed) check(s *shard) error {
	members, err := c.read()
	if err != nil {
		return err
	}
	if err := remote.Each(s.servers(), func(n *remote.Node) error { return c.checkNode(n, members) }); err != nil {
		return err
	}
	if err := s.checkPrimary(); err != nil {
		return err
	}
	return remote.Each(s.replicas, s.checkReplica)
}

func (c *busLed) checkNode(n *remote.Node, agreed []clusternodes.Node) error {
	seen, err := membersOf(n)
	if err != nil {
		return err
	}
	if err := keepOthersOut(c.runner, n, c.hasBegun); err != nil {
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

func (c *busLed) successors(s *shard) []*remote.Node { return s.replicas }

func (c *busLed) handOver(s *shard, to *remote.Node) error {
	return c.handBack(s, cmp.Or(to, s.replicas[0]))
}

func (c *busLed) handBack(_ *shard, to *remote.Node) error {
	if err := to.Refresh(); err != nil {
		return err
	}
	waiting := fmt.Errorf("%s has not taken over; see its log", to)
	switch orders := c.orders[to]; {
	case to.Info["role"] == "master":
		delete(c.orders, to)
		return nil
	case len(orders) > 0 && time.Since(orders[len(orders)-1]) < takeOverAgain:
		return retry.Busy(waiting)
	case len(orders) == takeOversMax:
		return retry.Final(waiting)
	}
	c.orders[to] = append(c.orders[to], time.Now())
	return retry.Busy(cmp.Or(to.Order("CLUSTER", "FAILOVER"), waiting))
}
