package follow

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"valkey/archive/catalog"
	"valkey/archive/object"
	"valkey/cli/remote"
	"valkey/cli/sentinels"
)

const (
	reconnectPause = 250 * time.Millisecond
	// pollPeriod is how often the primary's INFO is read.
	pollPeriod = 500 * time.Millisecond
	// takeOverAfter lets the active archiver reconnect first after a failover, since it may have more than the place.
	takeOverAfter = 3 * time.Second
	// refusalPause spares the place the listings of an archiver that may not take over.
	refusalPause = 30 * time.Second
	// farewellMax is how long uploads go on after the order to stop.
	farewellMax = 10 * time.Second
)

// follower archives one primary, through its failovers.
type follower struct {
	*archiver
	group   *sentinels.Group
	log     zerolog.Logger
	outbox  *outbox
	trouble trouble
	sums    checksums
	// keepSeconds is the retention in force, which may be longer than Options.Keep.
	keepSeconds int64

	// chain is nil while the follower has none to extend.
	chain *chain
	// beginsAnew is set if no chain in the place can be continued.
	beginsAnew bool
	// standsBy is set from when another archiver is seen at work, until this one follows.
	standsBy bool
}

func newFollower(a *archiver, primary string) *follower {
	log := a.Log.With().Str("primary", primary).Logger()
	return &follower{
		archiver: a, group: a.Group.For(primary), log: log, outbox: &outbox{added: make(chan struct{}, 1)},
		trouble: trouble{log: log, what: "Following the primary"},
	}
}

func (f *follower) run(ctx context.Context) {
	uploading, giveUp := context.WithCancel(context.WithoutCancel(ctx))
	defer giveUp()
	left := make(chan int)
	u := &uploader{to: f.Place, trouble: trouble{log: f.log, what: "An upload"}}
	if f.Merges {
		u.spool = f.spool
	}
	go func() { left <- u.run(uploading, f.outbox) }() // The goroutine ends with the outbox, below.
	for ctx.Err() == nil {
		err := cmp.Or(f.attempt(ctx), ctx.Err())
		f.trouble.note(err)
		if errors.Is(err, errWouldBePlain) {
			pause(ctx, refusalPause)
		}
		pause(ctx, min(reconnectPause+time.Since(f.trouble.since)/100, 2*time.Second))
	}
	defer time.AfterFunc(farewellMax, giveUp).Stop()
	f.setChain(nil)
	close(f.outbox.added)
	if n := <-left; n > 0 {
		f.log.Warn().Int("objects", n).Msg("The archiver stops before all is uploaded. The next one fetches that again, " +
			"if the fleet still has it")
	}
}

func (f *follower) setChain(c *chain) {
	if f.chain != nil {
		f.chain.close()
	}
	f.chain = c
}

func (f *follower) newChain(name string, tail object.Segment) *chain {
	return &chain{
		archiver: f.archiver, name: name, log: f.log.With().Str("chain", name).Logger(), outbox: f.outbox,
		progress: newProgress(tail), health: newHealth(), sums: &f.sums, last: tail, sum: object.NewChecksum(),
	}
}

// attempt is the life of one link. It returns why that has ended, or could not begin.
func (f *follower) attempt(ctx context.Context) error {
	primary, err := Primary(f.group)
	if err != nil {
		return err
	}
	defer primary.Close()
	if err := cmp.Or(f.awaitTurn(ctx, primary), f.spool.checkLimit(), f.spool.checkSpace()); err != nil {
		return err
	}
	isAhead := func(a sentinels.Archive) bool { return a.Place == f.placeID && a.Offset > f.chain.last.End }
	if f.chain != nil && slices.ContainsFunc(primary.Info.Archives(), isAhead) { // Another has worked meanwhile.
		f.setChain(nil)
		f.noteStandingBy(ctx)
	}
	if f.chain == nil && !f.beginsAnew {
		if err := f.findChain(ctx, primary); err != nil {
			return err
		}
	}
	second := primary.Another()
	defer second.Close()
	histories, err := f.introduce(second, primary.Info)
	if err != nil {
		return err
	}
	var last object.Segment
	if f.chain != nil {
		last = f.chain.last
	}
	l, err := openLink(second, last)
	if err != nil {
		return err
	}
	f.trouble.note(nil)
	f.standsBy, f.beginsAnew = false, false
	if !l.continues {
		f.beginChain(l.offset)
	}
	f.log.Info().Str("server", primary.Target.Address()).Str("chain", f.chain.name).Int64("offset", l.offset).
		Msg("Following the primary")
	histories[l.history] = l.offset
	f.startKeeper(ctx, catalog.Descent{
		History: l.history, Includes: histories, Second: primary.Info.Int("server_time_usec") / 1e6, End: math.MaxInt64,
	})
	err = f.follow(ctx, primary, l)
	if errors.Is(err, errJump) {
		f.setChain(nil)
		f.beginsAnew = true
	}
	return cmp.Or(ctx.Err(), fmt.Errorf("the stream from %s has ended: %w", primary.Target.Address(), err))
}

// findChain asks for the primary's histories on a connection of its own, since the listings that follow may outlast the
// server's timeout for idle clients.
func (f *follower) findChain(ctx context.Context, primary *remote.Node) error {
	asked := primary.Another()
	histories, err := f.introduce(asked, primary.Info)
	asked.Close()
	if err != nil {
		return err
	}
	return f.takeOver(ctx, primary.Info, histories)
}

// awaitTurn waits while the primary serves another archiver of the same place.
func (f *follower) awaitTurn(ctx context.Context, primary *remote.Node) error {
	isTaken := func(a sentinels.Archive) bool {
		return a.Place == f.placeID && a.Archiver != "" && a.Archiver != fmt.Sprintf("%x", f.id)
	}
	for takenAt := time.Now(); ctx.Err() == nil; pause(ctx, pollPeriod) {
		if err := refresh(primary); err != nil {
			return err
		}
		if slices.ContainsFunc(primary.Info.Archives(), isTaken) {
			takenAt = time.Now()
			f.standBy(ctx, primary.Info)
		} else if !f.standsBy || time.Since(takenAt) >= takeOverAfter {
			return nil
		}
	}
	return ctx.Err()
}

func (f *follower) standBy(ctx context.Context, primary sentinels.Row) {
	f.trouble.note(nil)
	if !f.standsBy {
		f.log.Info().Msg("Another archiver writes to this place, so this one stands by")
		f.warnEarly(ctx, primary)
	}
	f.setChain(nil)
	f.standsBy, f.beginsAnew = true, false
	f.noteStandingBy(ctx)
}

// warnEarly says now, and not only when the active archiver has died, if this one could not take over.
func (f *follower) warnEarly(ctx context.Context, primary sentinels.Row) {
	_, former, _ := f.findFormer(ctx, primary, map[string]int64{primary["master_replid"]: 0}) // takeOver asks again.
	if former != nil && former.Recipients != "" && len(f.Recipients) == 0 && !f.AllowsPlain {
		f.log.Warn().Err(errWouldBePlain).Msg("This archiver will not take over")
	}
}

func (f *follower) beginChain(offset int64) {
	if f.chain != nil && f.chain.last.History != "" {
		f.log.Warn().Str("chain", f.chain.name).Msg("The primary cannot continue the chain, as after a restore, a " +
			"restart of the fleet or a long absence. The archive has a gap until the next base")
	}
	name := object.ChainName(f.group.Name(), time.Now(), rand.Uint32())
	f.setChain(f.newChain(name, object.Segment{End: offset, Written: offset}))
}

func (f *follower) startKeeper(ctx context.Context, descent catalog.Descent) {
	c := f.chain
	if c.stopKeeper != nil {
		return
	}
	ctx, c.stopKeeper = context.WithCancel(ctx)
	k := &keeper{
		archiver: f.archiver, group: f.group, log: c.log, chain: c.name, progress: c.progress, health: c.health,
		sums: c.sums, keepSeconds: f.keepSeconds, descent: descent,
	}
	c.keeper.Go(func() { k.run(ctx) }) // The goroutine ends with the chain.
}

// follow extends the chain until the link breaks.
func (f *follower) follow(ctx context.Context, primary *remote.Node, l *link) error {
	c := f.chain
	c.health.confirmUsers() // The time without a primary does not count.
	ctx, stop := context.WithCancel(ctx)
	var beside sync.WaitGroup
	defer beside.Wait()
	defer stop()
	defer c.releaseFile()
	beside.Go(func() { l.report(ctx, c.progress, c.health) }) // Both goroutines end with ctx.
	beside.Go(func() { f.watch(ctx, primary, c) })
	last := c.last
	last.History, last.Writer = l.history, f.id
	return cutStream(l, last, f.Commands, c)
}

// watch follows what the stream does not carry: the primary's users, and its cluster.
func (f *follower) watch(ctx context.Context, primary *remote.Node, c *chain) {
	if names := libraries(primary); names != nil {
		f.log.Warn().Strs("modules", names).Msg("A restore will fail if the data has commands or values of these modules")
	}
	reading := trouble{log: f.log, what: "Reading the users"}
	for ; ctx.Err() == nil; pause(ctx, pollPeriod) {
		if err := refresh(primary); err != nil {
			if _, isLogin := errors.AsType[remote.LoginError](err); isLogin || remote.Refusal(err) != "" {
				reading.note(err) // The link reports a primary that fails otherwise.
			}
			continue
		}
		c.progress.cluster.Store(new(primary.Info["shard_cluster"]))
		if c.progress.wantsUsers.Swap(false) {
			c.users.digest = ""
		}
		err := c.users.check(primary, c.storeUsers)
		reading.note(err)
		if err == nil {
			c.health.confirmUsers()
		}
	}
}
