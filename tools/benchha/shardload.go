package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9"

	"valkey/internal/slot"
	"valkey/testenv"
	"valkey/testenv/ha"
)

const moveWriters = 4

// shardMove moves the slots and keys of migrate.go back and forth between two shards of a strict cluster, while clients
// write to those keys.
func shardMove(ctx context.Context, o options) error {
	s := &side{name: "ours", figures: map[string][]float64{}}
	return withShards(ctx, o.shardOptions(), benchShards, func(c *ha.StrictCluster) error {
		from, to := c.Shards[0], c.Shards[1]
		keys, err := fillShard(from)
		if err != nil {
			return err
		}
		client := redis.NewClusterClient(&redis.ClusterOptions{Addrs: c.Servers().Addrs()})
		defer client.Close() //nolint:errcheck // Nothing is on its way.
		for range o.rounds {
			atRest, err := longestWrite(ctx, client, keys, func() error { return testenv.Pause(ctx, settle) })
			if err != nil {
				return err
			}
			moving, err := longestWrite(ctx, client, keys, func() error {
				began := time.Now()
				err := c.Move(ctx, from, to, slot.Range{Last: migrateSlots - 1})
				s.add("3 the whole move, ms", ms(time.Since(began)))
				return errors.Join(err, testenv.Pause(ctx, warmUp)) // The source may still be dropping the keys.
			})
			if err != nil {
				return err
			}
			s.add("1 longest write in a move, ms", ms(moving))
			s.add("2 longest write at rest, ms", ms(atRest))
			from, to = to, from
		}
		if held, err := client.DBSize(ctx).Result(); err != nil || held != int64(len(keys)) {
			return errors.Join(err, fmt.Errorf("the cluster has %d of %d keys", held, len(keys)))
		}
		report("shard-move", []*side{s})
		return nil
	})
}

func fillShard(f *ha.Fleet) (keys []string, err error) {
	primary, err := f.Leading()
	if err != nil {
		return nil, err
	}
	c, err := testenv.Dial(primary.Addr)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	return fillMovingSlots(c)
}

// longestWrite returns the duration of the slowest SET while event runs, including redirections. Any error of a writer
// is returned.
func longestWrite(
	ctx context.Context, client *redis.ClusterClient, keys []string, event func() error,
) (time.Duration, error) {
	writing, stop := context.WithCancel(ctx)
	longest, failed := make([]time.Duration, moveWriters), make([]error, moveWriters)
	value := strings.Repeat("w", 100)
	var writers sync.WaitGroup
	for i := range moveWriters {
		writers.Go(func() { // The goroutine runs until stop is called.
			for failed[i] == nil && testenv.Pause(writing, time.Millisecond) == nil {
				began := time.Now()
				failed[i] = client.Set(ctx, keys[rand.IntN(len(keys))], value, 0).Err()
				longest[i] = max(longest[i], time.Since(began))
			}
		})
	}
	err := event()
	stop()
	writers.Wait()
	return slices.Max(longest), errors.Join(append(failed, err)...)
}

// shardLoads lists the loads of shardRate. Each takes a second or two.
var shardLoads = []load{
	{clients: 50, pipeline: 1, valueBytes: 64, keys: 100_000, requestsEach: 100_000},
	{clients: 50, pipeline: 16, valueBytes: 64, keys: 100_000, requestsEach: 500_000},
}

// shardRate compares the SET rate of a shard that has all slots with that of a strict fleet, in alternating runs.
func shardRate(ctx context.Context, o options) error {
	dir, err := os.MkdirTemp("", "valkey-ha-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // A temporary folder that stays does no harm.
	fleet, err := ha.Create(dir, o.shardOptions())
	if err != nil {
		return err
	}
	defer fleet.Kill(syscall.SIGKILL, fleet.All()...) //nolint:errcheck // They may have ended.
	if err := errors.Join(fleet.StartServers(ctx), fleet.Start(fleet.Sentinels...)); err != nil {
		return err
	}
	return withShards(ctx, o.shardOptions(), 1, func(c *ha.StrictCluster) error {
		sides := []*side{
			{name: "shard", fleet: c.Shards[0], figures: map[string][]float64{}},
			{name: "fleet", fleet: fleet, figures: map[string][]float64{}},
		}
		for _, l := range shardLoads {
			if err := compareRates(ctx, o, l, sides); err != nil {
				return err
			}
		}
		report("shard-rate", sides)
		return nil
	})
}

// compareRates measures the SET rate of both sides in each round, and prints the median of their ratios. An extra first
// round, which creates the keys, does not count.
func compareRates(ctx context.Context, o options, l load, sides []*side) error {
	row := fmt.Sprintf("pipeline %2d, requests/s", l.pipeline)
	var ratios []float64
	for n := range o.rounds + 1 {
		rates := make([]float64, len(sides))
		for turn := range sides {
			i := (turn + n) % len(sides)
			var err error
			if rates[i], err = l.setRate(ctx, o, sides[i].fleet); err != nil {
				return err
			}
			if n > 0 {
				sides[i].add(row, rates[i])
			}
		}
		if n > 0 {
			ratios = append(ratios, rates[0]/rates[1])
		}
	}
	fmt.Printf("%-20s pipeline %2d, shard to fleet: %.2f (from %.2f to %.2f, n=%d)\n", "shard-rate", l.pipeline,
		median(ratios), slices.Min(ratios), slices.Max(ratios), len(ratios))
	return nil
}

// setRate sends the load's SETs to a fleet's primary, and returns the rate per second.
func (l load) setRate(ctx context.Context, o options, f *ha.Fleet) (float64, error) {
	primary, err := f.AwaitHealthy(ctx)
	if err != nil {
		return 0, err
	}
	generator := exec.CommandContext(ctx, filepath.Join(o.ours, "valkey-benchmark"),
		l.arguments(strconv.Itoa(primary.Port()), "set")...)
	began := time.Now()
	if out, err := generator.CombinedOutput(); err != nil {
		return 0, fmt.Errorf("%w: %s", err, out)
	}
	return float64(l.requestsEach) / time.Since(began).Seconds(), nil
}
