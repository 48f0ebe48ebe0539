package main

import (
	"context"
	"errors"

	"valkey/testenv/ha"
)

const shardCount = 3

// shardedFleet is a strict cluster: several shards under the sentinels, between which slots move all the time.
type shardedFleet struct {
	*sentinelFleet
	cluster ha.StrictCluster
	mover   *mover
	formed  bool
}

func (f *shardedFleet) create() error {
	if err := f.createShards(shardCount); err != nil {
		return err
	}
	for _, s := range f.shards {
		f.cluster.Shards = append(f.cluster.Shards, &s.view)
	}
	f.mover = &mover{shards: f.cluster.Shards, seed: f.seed, began: f.began}
	return nil
}

func (f *shardedFleet) repair() error {
	if err := f.sentinelFleet.repair(); err != nil || f.formed {
		return err
	}
	f.formed = true
	ctx, cancel := context.WithTimeout(context.Background(), recoveryMax)
	defer cancel()
	return f.cluster.Form(ctx)
}

// whole returns an error until the cluster is fully healthy. Slots keep moving while the shards recover. New moves are
// then held back until all moves have ended and every server knows the owners, because a later move could hide
// leftovers of an earlier one.
func (f *shardedFleet) whole() error {
	if err := f.sentinelFleet.whole(); err != nil {
		return err
	}
	f.mover.held.Store(true)
	if err := f.cluster.Whole(); err != nil {
		return err
	}
	f.mover.held.Store(false)
	return nil
}

// awaitMove waits until another slot move has completed, so that every fault strikes while slots are moving.
func (f *shardedFleet) awaitMove(ctx context.Context) error {
	before := f.mover.completed.Load()
	return f.await(ctx, "slots move", func() error {
		if f.mover.completed.Load() == before {
			return errors.New("no move is completed")
		}
		return nil
	})
}
