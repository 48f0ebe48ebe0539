package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"valkey/internal/slot"
	"valkey/testenv"
	"valkey/testenv/ha"
	"valkey/testenv/lab"
)

// This file makes a site's machines a cluster: a strict one of ours, or one of stock without sentinels. Each machine
// has a server of every shard, on ports from serverPort up.

func (s *site) isStockCluster() bool { return s.cell.place.hasShards() && s.subject.isStock() }

// describeShards returns the shards, of which a plain fleet has one. Each one's first server begins as its primary.
func (s *site) describeShards() ha.StrictCluster {
	c := ha.StrictCluster{Shards: []*ha.Fleet{&s.view}}
	if !s.cell.place.hasShards() {
		return c
	}
	for shard := 1; shard < shardCount; shard++ {
		f := &ha.Fleet{Shard: ha.ShardName(shard), Options: s.view.Options, Sentinels: s.view.Sentinels}
		first := shard
		if s.cell.place == allPrimaries {
			first = 0
		}
		for _, m := range slices.Concat(s.fleet[first:], s.fleet[:first]) {
			f.Servers = append(f.Servers, s.node(m.Host, serverPort+shard))
		}
		c.Shards = append(c.Shards, f)
	}
	return c
}

// clusterLines returns what makes a server a node.
func (s *site) clusterLines(m *machine, shard int) string {
	text := s.subject.node + fmt.Sprintln("port", serverPort+shard)
	if s.cell.fault.byName {
		text += fmt.Sprintf("cluster-announce-hostname %s\ncluster-preferred-endpoint-type hostname\n", m.DomainName())
	}
	return text
}

// startStockCluster returns when the nodes serve.
func (s *site) startStockCluster(ctx context.Context) error {
	if err := lab.Each(s.fleet, (*machine).start); err != nil {
		return err
	}
	var primariesFirst ha.Cluster
	for rank := range s.fleet {
		for _, f := range s.cluster.Shards {
			primariesFirst = append(primariesFirst, f.Servers[rank])
		}
	}
	if err := primariesFirst.FormShards(ctx, shardCount); err != nil {
		return err
	}
	return s.awaitSlots(ctx)
}

// grow takes a new fleet to three shards, by the manual's steps.
func (s *site) grow(ctx context.Context) error {
	if _, err := s.view.AwaitHealthy(ctx); err != nil {
		return err
	}
	steps := [][]string{{"shard", "adopt", ha.Name, "--yes"}}
	for _, f := range s.cluster.Shards[1:] {
		steps = append(steps, slices.Concat([]string{"shard", "add", f.Name(), "--yes"}, ha.Cluster(f.Servers).Addrs()))
	}
	if s.cell.place != rebalancing {
		steps = append(steps, rebalance)
	}
	for _, step := range steps {
		if err := s.task(ctx, step...); err != nil {
			return err
		}
	}
	if s.cell.place == rebalancing {
		if err := s.loadCargo(); err != nil {
			return err
		}
	}
	return s.awaitSlots(ctx)
}

// slotsSettled returns an error unless the cluster is whole, no slot moves, and all servers agree on the owners.
func (s *site) slotsSettled() error {
	if s.subject.isStock() {
		_, err := s.cluster.Servers().Whole()
		return err
	}
	return s.cluster.Whole()
}

func (s *site) awaitSlots(ctx context.Context) error {
	return testenv.PollEvery(ctx, testenv.Patience, lookEvery, s.slotsSettled)
}

// shardsInPlace returns an error unless each shard has the primary that it began with.
func (s *site) shardsInPlace() error {
	for _, f := range s.cluster.Shards {
		info, err := ha.Info(f.Servers[0], "replication")
		if err != nil {
			return err
		}
		if info["role"] != "master" {
			return fmt.Errorf("%s has failed over without a fault", f.Name())
		}
	}
	return nil
}

// witness returns a server on the third machine, which only the faults of a sentinel strike.
func (s *site) witness() *ha.Node { return s.view.Servers[len(s.fleet)-1] }

// owners returns the primary of each slot, as the witness tells it to a client.
func (s *site) owners() ([]*ha.Node, error) {
	told, err := ha.Directions(s.witness())
	if err != nil {
		return nil, err
	}
	nodes := map[string]*ha.Node{}
	for _, n := range s.cluster.Servers() {
		nodes[n.Addr] = n
	}
	owners := make([]*ha.Node, len(told))
	for number, addr := range told {
		if owners[number] = nodes[addr]; owners[number] == nil {
			return nil, fmt.Errorf("%s directs slot %d to %q", s.witness().Name, number, addr)
		}
	}
	return owners, nil
}

func (s *site) shardOf(server *ha.Node) int {
	return slices.IndexFunc(s.cluster.Shards, func(f *ha.Fleet) bool { return slices.Contains(f.Servers, server) })
}

// chooseTags returns a hash tag of each shard. While one shard has all slots, it takes one from each third of them.
// Each tag begins with prefix.
func (s *site) chooseTags(prefix string) ([]string, error) {
	owners, err := s.owners()
	if err != nil {
		return nil, err
	}
	var shares [shardCount]slot.Set
	for number, owner := range owners {
		if s.cell.place == rebalancing {
			shares[number*shardCount/slot.Count].Add(number)
		} else {
			shares[s.shardOf(owner)].Add(number)
		}
	}
	var tags []string
	for shard, share := range shares {
		if share.Empty() {
			return nil, fmt.Errorf("%s has no slots", ha.ShardName(shard))
		}
		tags = append(tags, share.Key(prefix))
	}
	return tags, nil
}

// counterReader returns a function that reads a counter from its primary, with no front port or library in between.
func (s *site) counterReader() (func(key string) (int, error), error) {
	owners, err := s.owners()
	return func(key string) (int, error) {
		value, err := ha.Ask(owners[slot.Of([]byte(key))], askMax, "GET", key)
		if err != nil || value == nil {
			return 0, err
		}
		return strconv.Atoi(fmt.Sprint(value))
	}, err
}

// checkSlots is the check of a cluster that has no sentinels.
func (s *site) checkSlots(context.Context) error {
	info, err := ha.Ask(s.witness(), askMax, "CLUSTER", "INFO")
	if err == nil && !strings.Contains(fmt.Sprint(info), fmt.Sprint("cluster_slots_ok:", slot.Count)) {
		return errors.New("not all slots are served")
	}
	return err
}

// promotionsIn counts the failovers of a shard.
func (s *site) promotionsIn(shard int) (n int) {
	for _, m := range s.fleet {
		if s.isStockCluster() {
			n += strings.Count(m.servers()[shard].Log(), "Failover election won")
			continue
		}
		// Only the sentinel that runs a failover logs this event.
		for line := range strings.Lines(m.sentinel.Log()) {
			if strings.Contains(line, "+promoted-slave") && strings.Contains(line, "@ "+ha.ShardName(shard)+" ") {
				n++
			}
		}
	}
	return n
}
