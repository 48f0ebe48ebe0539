package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"syscall"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
)

const (
	clusterNodes     = 6
	idleClusterNodes = 30
	clusterMax       = 3 * time.Minute // Time limit per round.
)

// clusterRound runs one round on a cluster, and adds one figure to each of its rows.
type clusterRound func(ctx context.Context, s *side, o options, layout ha.Layout) error

// onCluster returns a measurement that runs rounds on a cluster of each side in turn.
func onCluster(kind string, nodes int, lines string, round clusterRound) func(context.Context, options) error {
	return func(ctx context.Context, o options) error {
		if nodes == idleClusterNodes {
			o.rounds = 1
		}
		var sides []*side
		for _, bin := range [][2]string{{"ours", o.ours}, {"theirs", o.theirs}} {
			if bin[1] == "" {
				continue
			}
			s := &side{name: bin[0], figures: map[string][]float64{}}
			if err := s.runCluster(ctx, o, ha.Options{Servers: bin[1], Port: o.clusterPort, Lines: lines}, nodes,
				round); err != nil {
				return fmt.Errorf("%s: %w", s.name, err)
			}
			sides = append(sides, s)
		}
		report(kind, sides)
		return nil
	}
}

func (s *side) runCluster(ctx context.Context, o options, of ha.Options, nodes int, round clusterRound) error {
	dir, err := os.MkdirTemp("", "valkey-ha-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // what stays in a temporary folder does not matter to a measurement
	if s.fleet, err = ha.CreateCluster(dir, of, nodes); err != nil {
		return err
	}
	defer func() { _ = s.fleet.Kill(syscall.SIGKILL, s.fleet.Servers...) }()
	ctx, cancel := context.WithTimeout(ctx, time.Duration(o.rounds)*clusterMax)
	defer cancel()
	cluster := ha.Cluster(s.fleet.Servers)
	if err = s.fleet.Start(cluster...); err == nil {
		err = cluster.Form(ctx)
	}
	for n := 0; n < o.rounds && err == nil; n++ {
		var layout ha.Layout
		if layout, err = cluster.AwaitWhole(ctx); err == nil {
			err = round(ctx, s, o, layout)
		}
	}
	return err
}

// clusterCrash kills the primary that a client writes to.
func clusterCrash(ctx context.Context, s *side, _ options, layout ha.Layout) error {
	shard, _ := layout.Of(ha.WriteKey)
	err := s.underWriter(ctx, shard, func() error { return s.fleet.Kill(syscall.SIGKILL, shard.Primary) })
	return errors.Join(err, s.fleet.Start(shard.Primary))
}

// clusterFailover runs CLUSTER FAILOVER on the replica of the primary that a client writes to.
func clusterFailover(ctx context.Context, s *side, _ options, layout ha.Layout) error {
	shard, _ := layout.Of(ha.WriteKey)
	return s.underWriter(ctx, shard, func() error {
		if _, err := ha.Ask(shard.Replicas[0], time.Second, "CLUSTER", "FAILOVER"); err != nil {
			return err
		}
		return testenv.Pause(ctx, warmUp) // Wait without polling, since a query would wake a node early.
	})
}

// underWriter runs event, which must promote the shard's replica, while a client writes. It records the longest gap
// between writes, and the lost writes.
func (s *side) underWriter(ctx context.Context, shard ha.Shard, event func() error) error {
	w, err := ha.Cluster(s.fleet.Servers).StartWriter(shard.Primary)
	if err != nil {
		return err
	}
	stop := sync.OnceFunc(w.Stop)
	defer stop()
	if err := testenv.Pause(ctx, settle); err != nil {
		return err
	}
	at := time.Now()
	if err := errors.Join(event(), w.Await(ctx)); err != nil {
		return err
	}
	stop()
	lost, err := w.Lost(shard.Replicas[0].Get)
	s.add("1 longest write gap, ms", ms(w.Gap(at)))
	s.add("2 acknowledged writes lost", float64(lost))
	return err
}

// clusterIdle measures the CPU time of idle nodes, which only gossip.
func clusterIdle(ctx context.Context, s *side, o options, _ ha.Layout) error {
	used := func() (sum time.Duration, err error) {
		for _, n := range s.fleet.Servers {
			d, failed := testenv.CPUTime(n.PID)
			sum, err = sum+d, errors.Join(err, failed)
		}
		return sum, err
	}
	waited := testenv.Pause(ctx, idleSettle)
	before, err1 := used()
	waited = errors.Join(waited, testenv.Pause(ctx, o.idle))
	after, err2 := used()
	s.add("CPU of a node, µs a second", float64((after-before).Microseconds())/o.idle.Seconds()/idleClusterNodes)
	return errors.Join(waited, err1, err2)
}
