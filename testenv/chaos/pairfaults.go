package main

import (
	"context"
	"errors"
	"os"
	"slices"
	"time"

	"valkey/testenv"
	"valkey/testenv/history"
	"valkey/testenv/lab"
)

const (
	// unsyncedMax is the age of the oldest write that everysec may not have synced: a second, a slow fsync, and slack.
	unsyncedMax = 3 * time.Second
	// temptation is how long a stale server gets to serve by mistake. It outlasts the sentinels' waits for an absent one.
	temptation = 12 * time.Second
)

// faults returns those of three servers, and the pair's own.
func (f *pairFleet) faults() []fault {
	// A primary whose replica lags goes on alone, and then has no successor. stale-returns-first has that case.
	shared := slices.DeleteFunc(f.sentinelFleet.faults(), func(x fault) bool { return x.name == "lag-then-kill" })
	return append(shared,
		fault{"power-cut-primary", func(ctx context.Context) error { return f.cutPowerAndServe(ctx, f.primary) }},
		fault{"power-cut-replica", func(ctx context.Context) error { return f.cutPowerAndServe(ctx, f.replica()) }},
		fault{"power-cut-tie-breaker", func(ctx context.Context) error { return f.cutPowerAndServe(ctx, f.tieBreaker()) }},
		fault{"power-cut-lone", f.cutPowerOfLone},
		fault{"power-cut-in-join", f.cutPowerInJoin},
		fault{"power-cut-both", f.cutPowerOfBoth},
		fault{"stale-returns-first", func(ctx context.Context) error { return f.staleReturnsFirst(ctx, false) }},
		fault{"stale-meets-new-sentinels", func(ctx context.Context) error { return f.staleReturnsFirst(ctx, true) }},
		fault{"lone-returns-empty", f.loneReturnsEmpty},
		fault{"lone-is-lost", f.loneIsLost},
		fault{"storm", func(ctx context.Context) error { return f.storm(ctx, f.always) }},
		f.syncingAlways("storm-always", func(ctx context.Context) error { return f.storm(ctx, true) }),
	)
}

func (f *pairFleet) cutPowerAndServe(ctx context.Context, h *lab.Host) error {
	return errors.Join(f.cutPower(f.machine(h)...), f.linger(ctx), f.awaitWrites(ctx))
}

// leaveAlone ends a random server, and returns when the other has acknowledged writes without it.
func (f *pairFleet) leaveAlone(ctx context.Context) (lone, stale *lab.Host, err error) {
	stale = f.pick(f.servers)
	if f.rng.IntN(2) == 0 {
		err = f.kill(stale)
	} else {
		err = f.cutPower(f.machine(stale)...)
	}
	return f.other(stale), stale, errors.Join(err, f.awaitWrites(ctx), f.waitUpTo(ctx, 2*time.Second))
}

// cutPowerOfLone requires the lone server to resume while the other is still away.
func (f *pairFleet) cutPowerOfLone(ctx context.Context) error {
	lone, _, err := f.leaveAlone(ctx)
	if err != nil {
		return err
	}
	if err := errors.Join(f.cutPower(f.machine(lone)...), f.linger(ctx), f.start(f.machine(lone)...)); err != nil {
		return err
	}
	return f.awaitWrites(ctx)
}

// cutPowerInJoin strikes the lone server about when the other becomes a member again.
func (f *pairFleet) cutPowerInJoin(ctx context.Context) error {
	lone, stale, err := f.leaveAlone(ctx)
	if err != nil {
		return err
	}
	return errors.Join(f.start(f.machine(stale)...), f.waitUpTo(ctx, 2*time.Second), f.cutPower(f.machine(lone)...),
		f.linger(ctx))
}

// cutPowerOfBoth strikes the second machine at once, or about when it goes on alone. Only writes that both servers had
// acknowledged are at risk, so the wipe ends with the first cut.
func (f *pairFleet) cutPowerOfBoth(ctx context.Context) error {
	first, lag := f.pick(f.servers), time.Duration(f.rng.IntN(2)*f.rng.IntN(int(2*time.Second)))
	atRisk := history.Period{From: time.Since(f.began) - unsyncedMax}
	if err := first.Unplug(); err != nil {
		return err
	}
	atRisk.Until = time.Since(f.began)
	second := make(chan error, 1)
	go func() { second <- errors.Join(testenv.Pause(ctx, lag), f.cutPower(f.machine(f.other(first))...)) }()
	if err := errors.Join(f.cutPower(f.machine(first)...), <-second, f.noteWipe(atRisk, f.servers...)); err != nil {
		return err
	}
	if err := errors.Join(f.start(f.machine(f.pick(f.servers))...), f.linger(ctx)); err != nil {
		return err
	}
	return f.recoverByForce(ctx)
}

// noteWipe records that writes at risk are gone, unless the disk of one of the servers has them.
func (f *pairFleet) noteWipe(atRisk history.Period, servers ...*lab.Host) error {
	var folders []string
	for _, h := range servers {
		folders = append(folders, h.Path(dataFolder))
	}
	w, err := newWipe(atRisk, folders...)
	f.result.wipes = append(f.result.wipes, w)
	return err
}

// tempt starts nodes, none of which has the newest writes, and requires that no write is acknowledged.
func (f *pairFleet) tempt(ctx context.Context, nodes ...*lab.Host) error {
	from := time.Since(f.began)
	if err := errors.Join(f.start(nodes...), testenv.Pause(ctx, temptation)); err != nil {
		return err
	}
	if f.load.wroteSince(from, nil) == nil {
		return errors.New("a stale server has acknowledged a write without FORCE")
	}
	f.say("  no write is acknowledged")
	return nil
}

// staleReturnsFirst can also take the sentinels' log, which alone says that the stale server is no member.
func (f *pairFleet) staleReturnsFirst(ctx context.Context, eraseSentinels bool) error {
	lone, _, err := f.leaveAlone(ctx)
	if err := errors.Join(err, f.cutPower(f.machine(lone)...)); err != nil {
		return err
	}
	if eraseSentinels {
		if err := errors.Join(f.kill(f.sentinels...), lab.Each(f.sentinels, f.configureSentinel)); err != nil {
			return err
		}
	}
	return f.tempt(ctx, without(f.nodes(), lone)...)
}

// loneReturnsEmpty starts the lone server without its disk, and then gives that back.
func (f *pairFleet) loneReturnsEmpty(ctx context.Context) error {
	lone, _, err := f.leaveAlone(ctx)
	if err := errors.Join(err, f.cutPower(lone)); err != nil {
		return err
	}
	disk := f.disks[lone]
	own, spare := disk.Image, disk.Image+".spare"
	disk.Image = spare
	if err := errors.Join(disk.Unmount(), disk.Format(diskBytes)); err != nil {
		return err
	}
	err = errors.Join(f.tempt(ctx, f.nodes()...), f.kill(lone))
	disk.Image = own
	return errors.Join(err, disk.Remount(), os.Remove(spare))
}

// loneIsLost destroys the only copy of the newest writes. All that the other disk has must outlast FORCE.
func (f *pairFleet) loneIsLost(ctx context.Context) error {
	from := time.Since(f.began) - unsyncedMax
	lone, stale, err := f.leaveAlone(ctx)
	if err := errors.Join(err, f.erase(lone, eraseData)); err != nil {
		return err
	}
	if err := f.noteWipe(history.Period{From: from, Until: time.Since(f.began)}, stale); err != nil {
		return err
	}
	if err := f.tempt(ctx, f.nodes()...); err != nil {
		return err
	}
	return f.recoverByForce(ctx)
}
