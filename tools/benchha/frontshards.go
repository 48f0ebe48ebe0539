package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"valkey/configs"
	"valkey/testenv/ha"
)

// shardedLines turns the append-only file on for both sides.
const shardedLines = "save \"\"\nappendonly yes\nappendfsync everysec\n"

// With --cluster, the generator replaces {tag} so that each key belongs to the node that gets it.
var (
	taggedSet = []string{"SET", "key:{tag}:__rand_int__", "__data__"}
	taggedGet = []string{"GET", "key:{tag}:__rand_int__"}
)

// shardedLoads is in an order in which each GET finds the values that an earlier SET has written.
var shardedLoads = []fleetLoad{
	{"SET, pipeline 16", "-c 50 -P 16 -d 64 -r 100000", taggedSet},
	{"GET, pipeline 16", "-c 50 -P 16 -r 100000", taggedGet},
	{"SET, 50 clients", "-c 50 -d 64 -r 100000", taggedSet},
	{"GET, 50 clients", "-c 50 -r 100000", taggedGet},
}

// The routes of compareOneShard.
const (
	withCluster    route = iota // a front port with --cluster
	withoutCluster              // one without it
)

// The routes of compareShards.
const (
	shardPorts   route = iota // the front port of our strict cluster
	shardServers              // its primaries themselves
	stockNodes                // the primaries of their cluster
)

// compareOneShard prints the rates of a front port with --cluster beside those of one without it, on the same shard.
func compareOneShard(ctx context.Context, r *rig) error {
	byLoad, err := r.onNewShards(ctx, 1, func(c *ha.StrictCluster) ([]rates, error) {
		with, without := r.newProcess(), r.newProcess()
		defer kill(with, without)
		err := errors.Join(r.startFleetFront(with, c.Shards[0], "--cluster"), r.startFleetFront(without, c.Shards[0]),
			await(ctx, watchMax, with.answers), await(ctx, watchMax, without.answers))
		if err != nil {
			return nil, err
		}
		return r.shardedRates(ctx, entrances{withCluster: {"-p", with.port}, withoutCluster: {"-p", without.port}})
	})
	if err != nil {
		return err
	}
	fmt.Println("| work | 1,000 requests/s with `--cluster` | ÷ without it |")
	fmt.Println("|---|--:|--:|")
	for i, l := range shardedLoads {
		fmt.Printf("| %s | %s | %s |\n", l.name, byLoad[i].thousands(withCluster),
			byLoad[i].ratio(withCluster, withoutCluster))
	}
	return nil
}

// compareShards prints the rates of our strict cluster through its front port, beside those of a cluster of -theirs
// with as many shards and servers.
func compareShards(ctx context.Context, r *rig) error {
	if r.theirs == "" {
		fmt.Printf("%-20s SKIPPED: it needs -theirs\n", r.title)
		return nil
	}
	byLoad, err := r.onNewShards(ctx, benchShards, func(c *ha.StrictCluster) ([]rates, error) {
		return r.ratesBesideStock(ctx, c)
	})
	if err != nil {
		return err
	}
	fmt.Println("| work | 1,000 requests/s | ÷ Valkey Cluster | the same without the front port |")
	fmt.Println("|---|--:|--:|--:|")
	for i, l := range shardedLoads {
		fmt.Printf("| %s | %s | %s | %s |\n", l.name, byLoad[i].thousands(shardPorts),
			byLoad[i].ratio(shardPorts, stockNodes), byLoad[i].ratio(shardServers, stockNodes))
	}
	return nil
}

// ratesBesideStock starts a front port for c and a cluster of -theirs, and measures each of shardedLoads.
func (r *rig) ratesBesideStock(ctx context.Context, c *ha.StrictCluster) ([]rates, error) {
	dir, err := os.MkdirTemp(r.dir, "theirs")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // the rig's folder goes in the end
	theirs, err := ha.CreateCluster(dir, ha.Options{Servers: r.theirs, Port: r.clusterPort, Lines: shardedLines},
		len(c.Servers()))
	if err != nil {
		return nil, err
	}
	defer theirs.Kill(syscall.SIGKILL, theirs.Servers...) //nolint:errcheck // they may have ended
	nodes := ha.Cluster(theirs.Servers)
	if err := errors.Join(theirs.Start(nodes...), nodes.FormShards(ctx, len(c.Shards))); err != nil {
		return nil, err
	}
	if _, err := nodes.AwaitWhole(ctx); err != nil {
		return nil, err
	}
	ports := r.newShardPorts(len(c.Shards))
	front := ports[0]
	defer kill(front)
	if err := r.startFleetFront(front, c.Shards[0], "--cluster"); err != nil {
		return nil, err
	}
	for _, p := range ports {
		if err := await(ctx, watchMax, p.answers); err != nil {
			return nil, err
		}
	}
	at := func(n *ha.Node) []string { return []string{"--cluster", "-p", strconv.Itoa(n.Port())} }
	return r.shardedRates(ctx, entrances{
		shardPorts: at(&front.Node), shardServers: at(c.Servers()[0]), stockNodes: at(nodes[0]),
	})
}

// onNewShards calls measure for each of fleetRuns new clusters with exactly once, and groups the rates by load.
func (r *rig) onNewShards(
	ctx context.Context, shards int, measure func(*ha.StrictCluster) ([]rates, error),
) ([]runRates, error) {
	const downAfter = 5 * time.Second // as in the role and the chart
	each := ha.Options{
		Servers: r.ours, Sentinels: r.ours, DownAfter: downAfter, Shipped: true, NoFront: true,
		Lines: configs.ExactlyOnceServer + shardedLines, SentinelLines: configs.ExactlyOnceSentinel,
	}
	byLoad := make([]runRates, len(shardedLoads))
	for range fleetRuns {
		err := withShards(ctx, each, shards, func(c *ha.StrictCluster) error {
			run, err := measure(c)
			for i, measured := range run {
				byLoad[i] = append(byLoad[i], measured)
			}
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return byLoad, nil
}

func (r *rig) shardedRates(ctx context.Context, to entrances) (all []rates, err error) {
	// With --cluster, Valkey's generator rounds the time of a run up to a quarter of a second.
	generator := filepath.Join(r.ours, "valkey-benchmark")
	for _, l := range shardedLoads {
		measured, err := l.measure(ctx, r, generator, to)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", l.name, err)
		}
		all = append(all, measured)
	}
	return all, nil
}

// newShardPorts returns consecutive ports, one for each shard. Only the first one's process is to be started.
func (r *rig) newShardPorts(shards int) (ports []*process) {
	for range shards {
		ports = append(ports, r.newProcess())
	}
	return ports
}

// startFleetFront starts a further front port that keeps sessions, for a fleet or a shard.
func (r *rig) startFleetFront(p *process, f *ha.Fleet, more ...string) error {
	// Linux divides the CPU among sessions first. As in a fleet, the front port has a part of its own.
	p.child.Detached = true
	// The fleet may reuse the sentinel ports of a fleet that has stopped.
	p.env = []string{"STATE_DIRECTORY=" + f.Dir}
	arguments := []string{
		"front", "--keep-sessions", "--name", ha.Name, "--port", p.port,
		"--sentinels", strings.Join(f.SentinelAddrs(), ","),
	}
	return p.start(r.dir, filepath.Join(r.ours, "valkey-sentinel"), append(arguments, more...)...)
}
