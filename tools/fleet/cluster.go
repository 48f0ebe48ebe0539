package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sync"
	"syscall"
	"time"

	"valkey/internal/slot"
	"valkey/testenv"
	"valkey/testenv/ha"
)

const (
	clusterNodes = 6
	demoSlots    = 1000 // Number of slots that the demo moves.
)

// bringCluster starts the nodes that are not running, forms the cluster the first time, and waits until the nodes agree
// on the shards.
func bringCluster(ctx context.Context, o options) (*ha.Fleet, ha.Layout, error) {
	f, err := ha.Open(o.dir)
	isNew := errors.Is(err, fs.ErrNotExist)
	if isNew {
		f, err = ha.CreateCluster(o.dir, ha.Options{Servers: o.bin, Port: o.port}, clusterNodes)
	}
	if err == nil {
		err = startMissing(f)
	}
	if err != nil {
		return nil, nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, healthyMax)
	defer cancel()
	fmt.Println("waiting until the nodes agree on the shards ...")
	if isNew {
		if err := ha.Cluster(f.Servers).Form(ctx); err != nil {
			return nil, nil, err
		}
	}
	layout, err := ha.Cluster(f.Servers).AwaitWhole(ctx)
	for _, s := range layout {
		fmt.Printf("  %-7s %s  slots %s; replica %s\n", s.Primary.Name, s.Primary.Addr, s.Slots, s.Replicas[0].Name)
	}
	return f, layout, err
}

func clusterUp(ctx context.Context, o options) error {
	f, _, err := bringCluster(ctx, o)
	if err == nil {
		fmt.Printf("\nWrite to any node:\n\n  %s/valkey-cli -c -u redis://%s set greeting hello\n\n"+
			"Next: make cluster-demo, make cluster-down\n", o.bin, f.Servers[0].Addr)
	}
	return err
}

// clusterDemo kills a primary and then moves slots, while a client keeps writing to the affected slot.
func clusterDemo(ctx context.Context, o options) error {
	f, layout, err := bringCluster(ctx, o)
	if err != nil {
		return err
	}
	owner, _ := layout.Of(ha.WriteKey)
	w, err := ha.Cluster(f.Servers).StartWriter(owner.Primary)
	if err != nil {
		return err
	}
	stop := sync.OnceFunc(w.Stop)
	defer stop()
	ctx, cancel := context.WithTimeout(ctx, failureMax)
	defer cancel()
	fmt.Printf("\na client writes to %s, one write after the other\n", owner.Primary.Name)
	if err := testenv.Pause(ctx, warmUp); err != nil {
		return err
	}
	fmt.Printf("\n     0 ms  SIGKILL to %s\n", owner.Primary.Name)
	killed := time.Now()
	if err := errors.Join(f.Kill(syscall.SIGKILL, owner.Primary), w.Await(ctx)); err != nil {
		return err
	}
	fmt.Printf("%6d ms  a replica has taken over, and writes are acknowledged\n\n", time.Since(killed).Milliseconds())
	if _, layout, err = bringCluster(ctx, o); err != nil {
		return err
	}
	moved := time.Now()
	target, err := moveWrittenSlots(ctx, layout)
	if err == nil {
		err = w.Await(ctx)
	}
	if err != nil {
		return err
	}
	fmt.Printf("%6d ms  the target acknowledges writes\n", time.Since(moved).Milliseconds())
	stop()
	lost, err := w.Lost(target.Get)
	if err != nil {
		return err
	}
	fmt.Printf("\nwrites acknowledged %d, acknowledged and lost %d; longest gap while the slots moved %v\n\n",
		len(w.Acked()), lost, w.Gap(moved).Round(100*time.Microsecond))
	_, _, err = bringCluster(ctx, o)
	return err
}

// moveWrittenSlots moves the slot that the client writes to, and those around it, to another shard.
func moveWrittenSlots(ctx context.Context, layout ha.Layout) (target *ha.Node, err error) {
	from, to := layout.Of(ha.WriteKey)
	var slots []int
	for i := range demoSlots {
		slots = append(slots, slot.Of([]byte(ha.WriteKey))-demoSlots/2+i)
	}
	slots = slices.DeleteFunc(slots, func(n int) bool { return !from.Owns(n) })
	fmt.Printf("\n     0 ms  %d slots begin to move from %s to %s\n", len(slots), from.Primary.Name, to.Primary.Name)
	return to.Primary, ha.MoveSlots(ctx, from, to, slots...)
}
