package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"

	"valkey/testenv"
	"valkey/testenv/lab"
)

const (
	busPort = serverPort + 10000
	// clockStepMax bounds a step of a wall clock, in either direction.
	clockStepMax = time.Hour
	// exitMax is how long a server that exits over a full disk may take to do so.
	exitMax = time.Second
)

// faults returns the faults of a single fleet, each aimed at a random shard, plus the faults that need several shards.
func (f *shardedFleet) faults() []fault {
	faults := append(f.sentinelFleet.faults(),
		fault{"moves-alone", f.linger},
		fault{"kill-two-primaries", f.killTwoPrimaries},
		fault{"cut-bus", f.cutBus},
		fault{"cut-bus-then-kill", f.cutBusThenKill},
		fault{"cut-shards", f.cutShards},
		fault{"cut-shard-calls", f.cutShardCalls},
		fault{"isolate-shard", f.isolateShard},
		fault{"step-clocks", f.stepClocks},
		// Under everysec a replica panics over a full disk, which would end the run before the other faults.
		f.syncingAlways("full-disk", f.fillDisk),
		f.syncingAlways("kill-shard", f.killShard), // Under everysec, the files may lack acknowledged writes.
	)
	for i, plain := range faults {
		faults[i].inject = func(ctx context.Context) error {
			if err := f.awaitMove(ctx); err != nil {
				return err
			}
			f.shard = f.shards[f.rng.IntN(len(f.shards))]
			f.say("  the shard is %s, of %s", f.view.Name(), names(f.servers))
			return plain.inject(ctx)
		}
	}
	return faults
}

// otherShard returns a random shard other than the one that the fault targets.
func (f *shardedFleet) otherShard() *shard {
	for {
		if s := f.shards[f.rng.IntN(len(f.shards))]; s != f.shard {
			return s
		}
	}
}

// killTwoPrimaries kills the primaries of two shards, which may be the source and the target of a slot move.
func (f *shardedFleet) killTwoPrimaries(ctx context.Context) error {
	if err := f.kill(f.primary, f.otherShard().primary); err != nil {
		return err
	}
	return f.awaitFailover(ctx)
}

func (f *shardedFleet) killShard(ctx context.Context) error {
	return errors.Join(f.kill(f.servers...), f.linger(ctx))
}

func (f *shardedFleet) isolateShard(ctx context.Context) error {
	return f.split(ctx, append(hosts{f.near}, f.servers...)...)
}

func (f *shardedFleet) dropBus() error {
	f.say("  losing every packet of the bus")
	return lab.DropCalls(f.allServers(), f.allServers(), busPort)
}

// cutBus drops all cluster bus traffic, and requires writes to keep succeeding.
func (f *shardedFleet) cutBus(ctx context.Context) error {
	if err := errors.Join(f.dropBus(), f.linger(ctx)); err != nil {
		return err
	}
	return f.awaitWrites(ctx)
}

// cutBusThenKill blocks the cluster bus and kills a primary, which must still be replaced. The other shards cannot
// learn of the failover until the bus is repaired.
func (f *shardedFleet) cutBusThenKill(ctx context.Context) error {
	if err := errors.Join(f.dropBus(), f.kill(f.primary)); err != nil {
		return err
	}
	return errors.Join(f.awaitSuccessor(ctx), f.linger(ctx))
}

// cutShards separates two shards, which sentinels and clients still reach.
func (f *shardedFleet) cutShards(ctx context.Context) error {
	other := f.otherShard()
	f.say("  cutting it from %s", other.view.Name())
	return errors.Join(lab.Partition(f.servers, other.servers), f.linger(ctx))
}

// cutShardCalls stops a shard from connecting to the other shards. It can then neither migrate slots to them nor ask
// them about slots, but can still import slots.
func (f *shardedFleet) cutShardCalls(ctx context.Context) error {
	f.say("  it cannot call the other shards")
	return errors.Join(lab.DropCalls(f.servers, without(f.allServers(), f.servers...), serverPort), f.linger(ctx))
}

// stepClocks shifts the wall clocks of the shard's servers and of one sentinel by a random amount each, and requires
// writes to keep succeeding. No key has a TTL, so the servers' clocks need not agree.
func (f *shardedFleet) stepClocks(ctx context.Context) error {
	if err := testenv.CanShiftClocks(); err != nil {
		f.say("!!! SKIPPED this fault: %v", err)
		return nil
	}
	for _, h := range append(hosts{f.pick(f.sentinels)}, f.servers...) {
		shift := (time.Duration(f.rng.Int64N(int64(2*clockStepMax))) - clockStepMax).Truncate(time.Second)
		f.say("  the clock of %s is off by %v", h.Name, shift)
		if err := testenv.ShiftClockOf(h.Name, h.PID(), shift); err != nil {
			return err
		}
		// The clock steps back afterwards, so that the logs match the timeline again.
		// If the process has ended, the crash check reports that.
		defer func() { _ = testenv.ShiftClockOf(h.Name, h.PID(), 0) }()
	}
	if err := f.linger(ctx); err != nil {
		return err
	}
	return f.awaitWrites(ctx)
}

// fillDisk makes all file writes of one server fail for a while. The server is allowed to exit as a result, as Valkey
// does.
func (f *shardedFleet) fillDisk(ctx context.Context) error {
	victim := f.pick(hosts{f.primary, f.replica()})
	f.say("  the files of %s cannot grow; the primary is %s", victim.Name, f.primary.Name)
	if err := f.afflict(ctx, victim, lab.RefuseWrites); err != nil {
		return err
	}
	if err := testenv.Pause(ctx, exitMax); err != nil || victim.Crashed() == nil {
		return err
	}
	f.say("  %s has exited", victim.Name)
	output, err := os.ReadFile(filepath.Join(victim.Dir, lab.CrashFile))
	return errors.Join(err, testenv.FindCrash(victim.Name, string(output)), victim.Kill())
}
