package ha

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"valkey/internal/slot"
	"valkey/testenv"
)

// shardFileSuffix is appended to an additional shard's name to give the name of its state file.
const shardFileSuffix = ".shard.json"

// StrictCluster is several strict fleets, one per shard, under one group of sentinels. The fleets share a folder and
// their Sentinels. The first is an ordinary fleet, and starts the sentinels.
type StrictCluster struct {
	Shards []*Fleet
}

// ShardName returns the sentinels' name for the shard at index i, unless a test has chosen another name.
func ShardName(i int) string {
	if i == 0 {
		return Name
	}
	return "shard" + strconv.Itoa(i+1)
}

// CreateStrictCluster writes the configurations of a new strict cluster into an empty or absent folder.
func CreateStrictCluster(dir string, o Options, shards int) (*StrictCluster, error) {
	o.Strict, o.Sharded = true, true
	first, err := Create(dir, o)
	if err != nil {
		return nil, err
	}
	c := &StrictCluster{Shards: []*Fleet{first}}
	return c, c.Extend(shards)
}

// OpenStrictCluster loads the fleet in dir, together with any additional shards.
func OpenStrictCluster(dir string) (*StrictCluster, error) {
	first, err := Open(dir)
	if err != nil {
		return nil, err
	}
	c := &StrictCluster{Shards: []*Fleet{first}}
	for {
		f, err := open(filepath.Join(dir, ShardName(len(c.Shards))+shardFileSuffix))
		if errors.Is(err, fs.ErrNotExist) {
			return c, nil
		}
		if err != nil {
			return nil, err
		}
		f.Sentinels = first.Sentinels
		c.Shards = append(c.Shards, f)
	}
}

// Extend writes the configurations of additional shards until there are total. It also adds them to the files of the
// sentinels, which must be down.
func (c *StrictCluster) Extend(total int) error {
	for len(c.Shards) < total {
		f, err := c.addShard(ShardName(len(c.Shards)))
		if err != nil {
			return err
		}
		for _, s := range f.Sentinels {
			if err := f.Configure(s, f.Options.watchShard(f.Name(), f.Servers[0])); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c *StrictCluster) addShard(name string) (*Fleet, error) {
	first := c.Shards[0]
	f := &Fleet{Dir: first.Dir, Shard: name, Options: first.Options, Sentinels: first.Sentinels, test: first.test}
	f.Options.Sharded = true
	ports, err := f.Options.shardPorts(c.Shards[len(c.Shards)-1])
	if err != nil {
		return nil, err
	}
	if err := f.addServers(len(c.Servers()), ports); err != nil {
		return nil, err
	}
	if f.Options.HTTP {
		if err := f.serveHTTP(ports); err != nil {
			return nil, err
		}
	}
	c.Shards = append(c.Shards, f)
	return f, f.save()
}

// ShardConfig reserves a port for the bus of a strict fleet's server, and returns the directives that make the server a
// node of a strict cluster at its next start. The fleet should have had appendonly yes all along.
func (f *Fleet) ShardConfig(n *Node) (string, error) {
	bus, err := f.Options.busConfig(n.Port())
	return shardConfig + bus, err
}

// Servers returns the servers of all shards.
func (c *StrictCluster) Servers() (all Cluster) {
	for _, f := range c.Shards {
		all = append(all, f.Servers...)
	}
	return all
}

// Launch starts a new cluster and forms it.
func (c *StrictCluster) Launch(ctx context.Context) error {
	for _, f := range c.Shards {
		if err := f.StartServers(ctx); err != nil {
			return err
		}
	}
	first := c.Shards[0]
	if err := first.Start(first.All()[len(first.Servers):]...); err != nil {
		return err
	}
	return c.Form(ctx)
}

// Form gives running, empty shards equal ranges of slots, introduces them to each other, and returns when the cluster
// is healthy. It can be repeated after an interruption.
func (c *StrictCluster) Form(ctx context.Context) error {
	for i, f := range c.Shards {
		if _, err := f.AwaitHealthy(ctx); err != nil {
			return err
		}
		share := slot.Range{First: i * slot.Count / len(c.Shards), Last: (i+1)*slot.Count/len(c.Shards) - 1}
		if err := testenv.Poll(ctx, awaitMax, func() error { return c.enlist(f, share) }); err != nil {
			return fmt.Errorf("ha: %s does not become a shard: %w", f.Name(), err)
		}
	}
	if err := testenv.Poll(ctx, awaitMax, c.introduce); err != nil {
		return fmt.Errorf("ha: the shards do not meet: %w", err)
	}
	return c.AwaitWhole(ctx)
}

// enlist gives a shard a slot map in which it owns the slots in share. It returns nil once all of the shard's in-sync
// servers have that map on disk.
func (c *StrictCluster) enlist(f *Fleet, share slot.Range) error {
	primary, info, err := f.leading()
	if err != nil {
		return err
	}
	if info["shard_state"] == "fleet" {
		create := []any{"SLOTMAP", "CREATE"}
		if f != c.Shards[0] {
			_, first, err := c.Shards[0].leading()
			if err != nil {
				return err
			}
			create = append(create, first["shard_cluster"])
		}
		if _, err := Ask(primary, askMax, create...); err != nil {
			return err
		}
	}
	runs, err := SlotMap(primary)
	if err != nil {
		return err
	}
	if len(runs) == 0 {
		if _, err := Ask(primary, askMax, "SLOTMAP", "CLAIM", 1, share.First, share.Last); err != nil {
			return err
		}
	}
	return mapSynced(primary)
}

// introduce makes each primary meet every server of the other shards, which is quicker than gossip.
func (c *StrictCluster) introduce() error {
	primaries := map[*Fleet]*Node{}
	for _, f := range c.Shards {
		primary, err := f.Leading()
		if err != nil {
			return err
		}
		primaries[f] = primary
	}
	for _, n := range c.Servers() {
		info, err := Info(n, "cluster")
		if err != nil {
			return fmt.Errorf("%s: %w", n.Name, err)
		}
		host, port, _ := net.SplitHostPort(n.Addr)
		for f, primary := range primaries {
			if slices.Contains(f.Servers, n) {
				continue
			}
			if _, err := Ask(primary, askMax, "CLUSTER", "MEET", host, port, info["shard_bus_port"]); err != nil {
				return fmt.Errorf("%s: %w", primary.Name, err)
			}
		}
	}
	return nil
}

// Leading returns the primary according to the first sentinel that answers.
func (f *Fleet) Leading() (primary *Node, err error) {
	for _, s := range f.Sentinels {
		if primary, err = f.Primary(s, askMax); err == nil {
			break
		}
	}
	return primary, err
}

// leading is like Leading, but also returns the fields of the primary's INFO cluster.
func (f *Fleet) leading() (*Node, map[string]string, error) {
	primary, err := f.Leading()
	if err != nil {
		return nil, nil, err
	}
	info, err := Info(primary, "cluster")
	return primary, info, err
}

// Whole returns an error unless the cluster is healthy: every shard is healthy, no slot is moving, each slot has one
// owner, that owner's primary serves, and every server directs clients to it.
func (c *StrictCluster) Whole() error {
	var primaries []*Node
	for _, f := range c.Shards {
		primary, err := f.Healthy()
		if err != nil {
			return fmt.Errorf("%s: %w", f.Name(), err)
		}
		primaries = append(primaries, primary)
	}
	owners, err := Owners(primaries)
	if err != nil {
		return err
	}
	for _, n := range primaries {
		if err := servesSlots(n, owners); err != nil {
			return err
		}
	}
	for _, n := range c.Servers() {
		if err := Directs(n, owners); err != nil {
			return err
		}
	}
	return nil
}

// AwaitWhole repeats Whole until it succeeds.
func (c *StrictCluster) AwaitWhole(ctx context.Context) error {
	err := testenv.Poll(ctx, awaitMax, c.Whole)
	if err == nil {
		return nil
	}
	var ended strings.Builder
	for _, f := range c.Shards {
		ended.WriteString(f.lastWords())
	}
	return fmt.Errorf("ha: the cluster did not become whole: %w (logs in %s)%s", err, c.Shards[0].Dir, &ended)
}

// Owner returns the shard that owns the slot of key, according to the primaries' slot maps.
func (c *StrictCluster) Owner(key string) (*Fleet, error) {
	number := slot.Of([]byte(key))
	for _, f := range c.Shards {
		primary, err := f.Leading()
		if err != nil {
			return nil, err
		}
		runs, err := SlotMap(primary)
		if err != nil {
			return nil, err
		}
		if runs.Owns(slot.Range{First: number, Last: number}) {
			return f, nil
		}
	}
	return nil, fmt.Errorf("ha: no shard owns slot %d", number)
}

// Move moves slots from one shard to another, and returns when the target owns them.
func (c *StrictCluster) Move(ctx context.Context, from, to *Fleet, slots slot.Range) error {
	source, err := from.Leading()
	if err != nil {
		return err
	}
	target, err := to.Leading()
	if err != nil {
		return err
	}
	if err := BeginMove(source, target, slots); err != nil {
		return err
	}
	return AwaitMove(ctx, source, target, slots)
}
