package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"sync"
	"syscall"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
)

// shardsMax keeps a slip of the finger from starting hundreds of servers.
const shardsMax = 16

// isSharded reports whether a strict cluster is asked for, or is in the folder.
func (o options) isSharded() bool {
	f, err := ha.Open(o.dir)
	return o.shards != 0 || err == nil && f.Options.Sharded
}

// createShards creates a strict cluster whose shards have the settings of a strict fleet. Only one with exactly once
// has a front port.
func (o options) createShards() (*ha.StrictCluster, error) {
	if !o.shipped {
		return nil, errors.New("only our programs can be a strict cluster, which needs -shipped")
	}
	o.strict = true
	each := o.fleet()
	if o.exactlyOnce {
		each.FrontShards = o.shards
	} else {
		each.NoFront = true
	}
	return ha.CreateStrictCluster(o.dir, each, o.shards)
}

// bringShards starts the processes that are not running, forms the strict cluster the first time, and waits until it is
// healthy.
func bringShards(ctx context.Context, o options) (*ha.StrictCluster, error) {
	if o.shards < 0 || o.shards > shardsMax {
		return nil, fmt.Errorf("the number of shards must be from 1 to %d, not %d", shardsMax, o.shards)
	}
	c, err := ha.OpenStrictCluster(o.dir)
	if errors.Is(err, fs.ErrNotExist) {
		c, err = o.createShards()
	}
	switch {
	case err != nil:
		return nil, err
	case !c.Shards[0].Options.Sharded:
		return nil, fmt.Errorf("the fleet in %s has no shards; %s", c.Shards[0].Dir, removalHint)
	case o.shards != 0 && o.shards != len(c.Shards):
		return nil, fmt.Errorf("the cluster in %s has %d shards; %s", c.Shards[0].Dir, len(c.Shards), removalHint)
	case o.exactlyOnce && !hasRecoveryTime(c.Shards[0]):
		return nil, fmt.Errorf("the cluster in %s was made without EXACTLY_ONCE; %s", c.Shards[0].Dir, removalHint)
	}
	for _, f := range c.Shards {
		if err := startMissing(f); err != nil {
			return nil, err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, healthyMax)
	defer cancel()
	fmt.Println("waiting until every shard is healthy, and all servers agree on the slots ...")
	if err := c.Form(ctx); err != nil {
		return nil, err
	}
	return c, testenv.Poll(ctx, healthyMax, func() error { return frontServes(c) })
}

// frontServes returns an error unless the cluster's front port, if it has one, answers on the port of each shard.
func frontServes(c *ha.StrictCluster) error {
	first := c.Shards[0]
	for i := range first.Options.FrontShards {
		n := &ha.Node{Addr: fmt.Sprint("127.0.0.1:", first.Front.Port()+i)}
		if _, err := ha.Ask(n, time.Second, "PING"); err != nil {
			return fmt.Errorf("the front port does not serve %s: %w", n.Addr, err)
		}
	}
	return nil
}

func shardsUp(ctx context.Context, o options) error {
	c, err := bringShards(ctx, o)
	if err != nil {
		return err
	}
	if err := bringArchiver(ctx, c.Shards[0], o); err != nil {
		return err
	}
	showShards(c)
	first := c.Shards[0]
	showPage(first)
	if first.Front != nil {
		connectToFront(first, o.bin)
	} else {
		connectToShards(c, o.bin)
	}
	fmt.Println("\nNext: make failover-demo, make status, make down")
	return nil
}

// connectToFront prints how clients connect to a cluster that has a front port.
func connectToFront(first *ha.Fleet, bin string) {
	fmt.Printf(`
Each command runs once for the clients of the front port. Manage the cluster through a sentinel:

  %[1]s -c -p %[2]d incr visits
  %[1]s --sentinel %[3]s status

A cluster client needs only the first port, and sees no failover. Here go-redis:

  redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{"%[4]s"}})
`, cliProgram(bin), first.Front.Port(), first.Sentinels[0].Addr, first.Front.Addr)
}

// connectToShards prints how clients connect to a cluster that has no front port.
func connectToShards(c *ha.StrictCluster, bin string) {
	first := c.Shards[0]
	var seeds []string
	for _, f := range c.Shards {
		seeds = append(seeds, f.Servers[0].Addr)
	}
	fmt.Printf(`
Write to any server, and manage the cluster through a sentinel:

  %[1]s -c -p %[2]d set greeting hello
  %[1]s --sentinel %[3]s status

Cluster clients find each slot's primary by themselves, here go-redis:

  redis.NewClusterClient(&redis.ClusterOptions{
      Addrs: []string{"%[4]s"},
      ClusterStateReloadInterval: time.Second, // or it stays with a dead primary for up to a minute
  })
`, cliProgram(bin), first.Servers[0].Port(), first.Sentinels[0].Addr, strings.Join(seeds, `", "`))
}

func showShards(c *ha.StrictCluster) {
	for _, f := range c.Shards {
		fmt.Printf("\nshard %s, %s\n", f.Name(), describeSlots(f))
		showServers(f)
	}
	fmt.Printf("\nsentinels, on %s\n", c.Shards[0].Name())
	showSentinels(c.Shards[0])
	showArchiver(c.Shards[0])
}

func describeSlots(f *ha.Fleet) string {
	primary, err := f.Leading()
	if err != nil {
		return "no sentinel names its primary"
	}
	info, err := ha.Info(primary, "cluster")
	switch {
	case err != nil:
		return "its primary does not answer"
	case info["shard_slot_ranges"] == "":
		return "no slots"
	}
	return "slots " + info["shard_slot_ranges"]
}

func shardsStatus(c *ha.StrictCluster) error {
	showShards(c)
	if err := c.Whole(); err != nil {
		return fmt.Errorf("the cluster is degraded, or slots are moving: %w", err)
	}
	if err := frontServes(c); err != nil {
		return fmt.Errorf("the cluster is degraded: %w", err)
	}
	fmt.Println("\nthe cluster is healthy")
	return nil
}

// shardsDemo kills the primary of a shard while a client writes to it, and then restarts that server.
func shardsDemo(ctx context.Context, o options) error {
	c, err := bringShards(ctx, o)
	if err != nil {
		return err
	}
	f, err := c.Owner(ha.WriteKey)
	if err != nil {
		return err
	}
	old, err := f.Leading()
	if err != nil {
		return err
	}
	w, err := c.Servers().StartWriter(old)
	if err != nil {
		return err
	}
	stop := sync.OnceFunc(w.Stop)
	defer stop()
	fmt.Printf("\na cluster client writes to %s, the primary of %s, one write after the other\n", old.Name, f.Name())
	if err := testenv.Pause(ctx, warmUp); err != nil {
		return err
	}
	fmt.Printf("\n     0 ms  SIGKILL to %s\n", old.Name)
	killed := time.Now()
	if err := errors.Join(f.Kill(syscall.SIGKILL, old), w.Await(ctx)); err != nil {
		return err
	}
	fmt.Printf("%6d ms  a replica has taken over, and writes are acknowledged\n\n", time.Since(killed).Milliseconds())
	stop()
	if c, err = bringShards(ctx, o); err != nil {
		return err
	}
	successor, err := f.Leading()
	if err != nil {
		return err
	}
	lost, err := w.Lost(successor.Get)
	if err != nil {
		return err
	}
	showShards(c)
	fmt.Printf("\nwrites acknowledged %d, acknowledged and lost %d\n", len(w.Acked()), lost)
	return lossInStrictMode(f, lost)
}
