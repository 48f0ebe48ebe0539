package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"time"

	"valkey/testenv"
	"valkey/testenv/history"
	"valkey/testenv/lab"
	"valkey/testenv/shipped"
)

const (
	// recoveryMax is how long a fleet may take to serve again, or to become healthy. Taking longer counts as a stall.
	recoveryMax = 90 * time.Second
	pollEvery   = 100 * time.Millisecond
	// crashPolls is the number of polls between checks with Docker for a crashed process, which would make waiting futile.
	crashPolls = 50
	// calm is how long requests run undisturbed before each fault.
	calm = time.Second
)

// fleet is a deployment under test.
type fleet interface {
	// create makes the image, the hosts and their files.
	create() error
	// faults returns the faults that the deployment promises to survive, one at a time, without an operator.
	faults() []fault
	// repair starts every process that is down, or all of them the first time.
	repair() error
	// whole returns nil if the fleet has fully recovered and is ready for the next fault, and otherwise the reason why
	// not.
	whole() error
	// crashed returns an error that names any process that has ended by itself.
	crashed() error
	// clients creates the clients, on hosts that partitions put on different sides.
	clients() ([]*client, error)
}

// fault breaks something, and returns when the damage has lasted long enough. The trial then repairs it.
type fault struct {
	name   string
	inject func(context.Context) error
}

// trial is one run of one fleet.
type trial struct {
	options
	lab   *lab.Lab
	fleet fleet
	load  *workload
	rng   *rand.Rand
	began time.Time
	log   io.Writer

	shipped shipped.Files
	// refused has the shipped lines that the programs of -valkey or -from do not accept.
	refused []string
	// recoveryTime is 0 if the sentinels have none.
	recoveryTime time.Duration
}

// runTrial returns an error only if there is nothing to judge. A stall or a crash is part of the result.
func runTrial(ctx context.Context, o options) (r *result, err error) {
	r = &result{title: o.mode}
	if o.valkey != "" {
		r.title = "stock"
	}
	r.dir = filepath.Join(o.dir, fmt.Sprintf("%s-%s-%d", time.Now().Format("20060102-150405"), r.title, o.seed))
	t := &trial{options: o, rng: rand.New(rand.NewPCG(o.seed, 0)), began: time.Now()}
	switch o.mode {
	case cluster:
		t.fleet = &clusterFleet{trial: t}
	case strictCluster:
		t.fleet = &shardedFleet{sentinelFleet: &sentinelFleet{trial: t}}
	case pair:
		two := &pairFleet{sentinelFleet: &sentinelFleet{trial: t}, result: r}
		defer two.unmount() // This runs after the containers are gone.
		t.fleet = two
	default:
		t.fleet = &sentinelFleet{trial: t}
	}
	faults, err := choose(t.fleet.faults(), o.faults)
	if err != nil {
		return nil, err
	}
	if t.lab, err = lab.Open(r.dir); err != nil {
		return nil, err
	}
	defer func() {
		if err := t.lab.Close(); err != nil { // The verdict stands even if the cleanup fails.
			fmt.Fprintln(os.Stderr, "chaos: not everything was removed:", err)
		}
	}()
	if err := t.readShipped(ctx); err != nil {
		return nil, err
	}
	if err := t.fleet.create(); err != nil {
		return nil, err
	}
	log, err := os.Create(filepath.Join(r.dir, "timeline"))
	if err != nil {
		return nil, err
	}
	defer log.Close()
	t.log = io.MultiWriter(log, os.Stdout)
	t.say("starting a fleet: %s, seed %d, logs in %s", r.title, o.seed, r.dir)
	return r, t.run(ctx, faults, r)
}

// chooseImage gives the lab the image that the options ask for.
func (t *trial) chooseImage() error {
	switch {
	case t.image != "":
		return t.lab.UseImage(t.image)
	case t.valkey != "":
		return t.lab.BuildImage()
	}
	return t.lab.BuildImage(filepath.Join(t.bin, serverProgram), filepath.Join(t.bin, sentinelProgram))
}

func (t *trial) run(ctx context.Context, faults []fault, r *result) error {
	if err := t.recover(ctx); err != nil {
		return err
	}
	clients, err := t.fleet.clients()
	if err != nil {
		return err
	}
	t.load = startWorkload(clients, t.options, t.began)
	defer t.load.close()
	sharded, isSharded := t.fleet.(*shardedFleet)
	if isSharded {
		t.load.run(sharded.mover.run)
	}
	r.trouble = t.disturb(ctx, faults, r)
	if r.trouble == nil { // A client that does not work at all must not pass for one that never duplicates a write.
		t.interruptOrphans()
		r.trouble = t.awaitUnchanged(ctx)
	}
	t.load.stop()
	if ctx.Err() != nil {
		return errors.New("interrupted, so nothing was checked")
	}
	t.say("reading the final state")
	final, err := t.readBack(ctx)
	readable := err == nil
	r.trouble = errors.Join(r.trouble, err)
	if isSharded && readable {
		r.slots, err = sharded.auditSlots()
		r.trouble = errors.Join(r.trouble, err)
	}
	t.say("checking the history")
	return r.judge(ctx, t.load, final, readable)
}

// disturb injects the faults in shuffled rounds, each fault once per round, so that even a short run has many kinds.
func (t *trial) disturb(ctx context.Context, faults []fault, r *result) error {
	end := time.Now().Add(time.Duration(t.minutes * float64(time.Minute)))
	for {
		for _, i := range t.rng.Perm(len(faults)) {
			if err := testenv.Pause(ctx, calm); err != nil {
				return err
			}
			t.interruptOrphans()
			r.faults++
			t.say("fault %d: %s (%d operations acknowledged so far)", r.faults, faults[i].name, t.load.acknowledged.Load())
			if err := t.suffer(ctx, faults[i], r); err != nil {
				t.say("  %v", err)
				return fmt.Errorf("fault %d, %s: %w", r.faults, faults[i].name, err)
			}
			if t.minutes > 0 && time.Now().After(end) {
				return nil
			}
		}
		if t.minutes == 0 {
			return nil
		}
	}
}

// suffer injects one fault, and repairs it.
func (t *trial) suffer(ctx context.Context, f fault, r *result) error {
	injectAndRepair := func() error {
		from := time.Since(t.began)
		err := cmp.Or(f.inject(ctx), t.fleet.crashed())
		if err == nil {
			err = t.recover(ctx)
		}
		if !slices.Contains(keepReplies, f.name) {
			r.lossy = append(r.lossy, history.Period{From: from, Until: time.Since(t.began)})
		}
		return err
	}
	// A front port's counter cannot tell which of its increments a wipe has taken.
	if fronted, ok := t.fleet.(frontedFleet); ok && t.hasFronts() && !slices.Contains(wiping, f.name) {
		return fronted.behindFronts(ctx, f.name, r, injectAndRepair)
	}
	return injectAndRepair()
}

func (t *trial) interruptOrphans() {
	if n := t.load.interruptOrphans(); n > 0 {
		t.say("  interrupting %d redis-py clients that still wait for a reply from before the repair", n)
	}
}

// recover undoes every fault, and waits until the fleet is healthy and acknowledges writes again.
func (t *trial) recover(ctx context.Context) error {
	if err := errors.Join(t.lab.Heal(), t.fleet.repair()); err != nil {
		return err
	}
	if t.load == nil {
		return t.await(ctx, "the fleet is whole", t.fleet.whole)
	}
	t.say("  repaired")
	if err := t.await(ctx, "the fleet is whole", t.fleet.whole); err != nil {
		return err
	}
	return t.awaitWrites(ctx)
}

// readBack reads the final state. It first repairs any damage that a failed fault has left, since the history up to a
// stall is still worth checking.
func (t *trial) readBack(ctx context.Context) (journal []int64, err error) {
	if err := errors.Join(t.lab.Heal(), t.fleet.repair()); err != nil {
		return nil, err
	}
	err = t.await(ctx, "the final state is read", func() (err error) {
		if err = t.fleet.whole(); err == nil {
			journal, err = t.load.readBack()
		}
		return err
	})
	return journal, err
}

// awaitWrites waits until clients on the given hosts, or on any host if hosts is empty, have had a new write
// acknowledged in every part of the journal. Only writes that begin after the call count.
func (t *trial) awaitWrites(ctx context.Context, hosts ...*lab.Host) error {
	from := time.Since(t.began)
	return t.await(ctx, "writes are acknowledged", func() error { return t.load.wroteSince(from, hosts) })
}

// awaitUnchanged waits until every client that uses a stock library with default settings has had a write acknowledged
// that began after the call.
func (t *trial) awaitUnchanged(ctx context.Context) error {
	from := time.Since(t.began)
	return t.await(ctx, "every unchanged client writes", func() error { return t.load.unchangedWroteSince(from) })
}

// await polls until obstacle returns nil.
func (t *trial) await(ctx context.Context, goal string, obstacle func() error) error {
	waiting, giveUp := context.WithCancel(ctx)
	defer giveUp()
	polls := 0
	err := testenv.PollEvery(waiting, recoveryMax, pollEvery, func() error {
		polls++
		if polls%crashPolls == 0 && t.fleet.crashed() != nil {
			giveUp()
		}
		return obstacle()
	})
	if err == nil {
		t.say("  %s", goal)
		return nil
	}
	return cmp.Or(ctx.Err(), t.fleet.crashed(), fmt.Errorf("stall: waited %v until %s: %w", recoveryMax, goal, err))
}

// say adds a line to the timeline. The line has the wall clock time, for comparison with the logs, and the seconds
// since the start, for comparison with the clients' recorded operations.
func (t *trial) say(format string, args ...any) {
	fmt.Fprintf(t.log, "%s %7.1f s  %s\n", time.Now().UTC().Format("15:04:05.000"), time.Since(t.began).Seconds(),
		fmt.Sprintf(format, args...))
}
