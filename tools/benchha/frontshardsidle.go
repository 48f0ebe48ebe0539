package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
)

// realShardsMax is how many of the shards are real. The sentinels count that many as a large cluster.
const realShardsMax = 17

// calmLines keeps the bus of dozens of servers quiet enough for one machine. A front port has no part in it.
const calmLines = "save \"\"\ncluster-node-timeout 3600000\nhz 1\n"

// idleShards prints the CPU time and memory of a front port for many shards, without clients and with an idle one on
// each shard.
func idleShards(ctx context.Context, r *rig) error {
	each := ha.Options{Servers: r.ours, Sentinels: r.ours, DownAfter: time.Minute, Lines: calmLines}
	return withShards(ctx, each, min(r.shards, realShardsMax), func(c *ha.StrictCluster) error {
		ctx, stop := context.WithCancel(ctx)
		defer stop()
		if err := r.setRecoveryTime(c); err != nil {
			return err
		}
		ports, err := r.openShardPorts(ctx, c)
		if err != nil {
			return err
		}
		front := ports[0]
		if err := r.printIdleUse(ctx, front, "no client"); err != nil {
			return err
		}
		var idle pool
		defer idle.close()
		for _, p := range ports {
			if err := idle.grow(1, func() (*testenv.Client, error) { return p.Dial(failoverMax) }); err != nil {
				return err
			}
		}
		return errors.Join(r.printIdleUse(ctx, front, "a client on each"), idle.ping(), checkNoFailover(c))
	})
}

// setRecoveryTime comes after the cluster has formed, since that stalls a small machine for longer.
func (r *rig) setRecoveryTime(c *ha.StrictCluster) error {
	for _, f := range c.Shards {
		for _, s := range f.Sentinels {
			_, err := ha.Ask(s, failoverMax, "SENTINEL", "SET", f.Name(), "recover-within-milliseconds",
				r.recoverWithin.Milliseconds())
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// openShardPorts starts a front port with --cluster, and waits until it serves all shards. It asks by HTTP, since a
// client would make it open links.
func (r *rig) openShardPorts(ctx context.Context, c *ha.StrictCluster) ([]*process, error) {
	copies, err := startShardCopies(ctx, c.Shards[0].SentinelAddrs(), r.shards)
	if err != nil {
		return nil, err
	}
	web, ports := r.newProcess(), r.newShardPorts(r.shards)
	relays := strings.Join(slices.Collect(maps.Values(copies.relays)), ",")
	arguments := []string{"--cluster", "--http-port", web.port, "--sentinels", relays}
	if err := r.startFleetFront(ports[0], c.Shards[0], arguments...); err != nil {
		return nil, err
	}
	for _, p := range ports {
		err := await(ctx, watchMax, func() error {
			if status, body := ha.Get("http://" + web.Addr + "/accepting/" + p.port); status != http.StatusOK {
				return fmt.Errorf("port %s is not served: %s", p.port, body)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return ports, nil
}

func (r *rig) printIdleUse(ctx context.Context, front *process, clients string) error {
	if err := testenv.Pause(ctx, idleSettle); err != nil {
		return err
	}
	before, err := testenv.CPUTime(front.PID)
	if err := errors.Join(err, testenv.Pause(ctx, r.idle)); err != nil {
		return err
	}
	after, cpuErr := testenv.CPUTime(front.PID)
	resident, memoryErr := testenv.ResidentBytes(front.PID)
	if err := errors.Join(cpuErr, memoryErr); err != nil {
		return err
	}
	r.print(fmt.Sprintf("%d shards, %s, %% of a core", r.shards, clients), float64(after-before)/float64(r.idle)*100)
	r.print(fmt.Sprintf("%d shards, %s, resident MB", r.shards, clients), float64(resident)/1e6)
	return nil
}

// checkNoFailover returns an error if a shard has changed its primary, since the front port was not idle then.
func checkNoFailover(c *ha.StrictCluster) error {
	for _, f := range c.Shards {
		primary, err := f.Leading()
		if err != nil {
			return err
		}
		if primary != f.Servers[0] {
			return fmt.Errorf("%s has failed over, so the figures are too high; use a longer -recover-within", f.Name())
		}
	}
	return nil
}
