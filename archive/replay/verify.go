package replay

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"

	"valkey/archive/catalog"
	"valkey/cli/report"
	"valkey/protocol/archival"
	"valkey/server/aof"
)

// Verify loads every base, replays the segments up to the next, reads all users, and judges the newest second of each
// fleet. After faults it lists what is left, and returns them all. A cluster needs a folder for some small files.
func (r *Reader) Verify(ctx context.Context, want Request, scratch string) error {
	lines, err := r.lines(want)
	if err != nil {
		return err
	}
	chosen := slices.Concat(lines...)
	var faults []error
	for _, c := range r.Catalog.Chains {
		if slices.Contains(chosen, c) {
			found, err := r.verifyBesideRetention(ctx, c)
			if err != nil {
				return err
			}
			faults = append(faults, found...)
		}
	}
	for _, fleet := range fleets(lines) {
		if len(faults) > 0 { // They explain whatever else would be found.
			break
		}
		if faults, err = r.judge(ctx, fleet, want, scratch); err != nil {
			return err
		}
	}
	if len(faults) == 0 {
		r.warnOfBaseless(latest(lines))
		for _, t := range latest(lines) {
			r.UI.Say("%s ends at %s.", t.chain.Name, aof.FormatTime(t.goal.Second))
		}
		if len(fleets(lines)) > 1 || len(lastOfEachName(lines)) < len(latest(lines)) {
			r.UI.Say("Note: the place has several histories, so a restore may ask you to choose one.")
		}
		r.UI.Say("The archive is sound.")
		return nil
	}
	r.UI.Say("If a damaged object keeps the present from being restored, the archiver takes a base once it has read " +
		"that back, which it does first after a restart.")
	r.UI.Say("These times can still be restored:")
	return errors.Join(append(faults, r.List(ctx, want))...)
}

// judge returns why a restore of a fleet's newest second would fail, although all objects are sound.
func (r *Reader) judge(ctx context.Context, fleet []catalog.Line, want Request, scratch string) ([]error, error) {
	ends := lastOfEachName(fleet)
	var faults []error
	for _, t := range recent(ends) {
		_, found, err := t.chain.Judge(ctx, catalog.Expected{})
		if err != nil {
			return nil, err
		}
		for _, f := range found {
			if f.Fault != archival.Unreplayable { // The replays have known better.
				faults = append(faults, f.Err)
			}
		}
	}
	if cluster := recent(ends)[0].line.Cluster(); cluster != "" && want.Shard == "" {
		isOutside := func(l catalog.Line) bool { return l.Cluster() != cluster }
		faults = append(faults, r.checkSlots(ctx, &Choice{
			Second: lastSecond(ends), isLatest: true, shards: slices.DeleteFunc(slices.Clone(fleet), isOutside),
			targets: slices.DeleteFunc(ends, func(t target) bool { return isOutside(t.line) }),
		}, scratch)...)
	}
	return faults, ctx.Err()
}

// checkSlots makes the dump of a cluster without its keys, which fails as the real one would if a slot is missing.
func (r *Reader) checkSlots(ctx context.Context, c *Choice, scratch string) []error {
	folder, err := makeSmallFolder(scratch)
	if err != nil {
		return []error{fmt.Errorf("cannot check the slots without a folder for temporary files: see --spool: %w", err)}
	}
	defer func() { _ = os.RemoveAll(folder) }() // It has only copies.
	r.UI.Say("Checking that the shards have each slot.")
	if _, err := r.quiet().Dump(ctx, c, []byte{}, filepath.Join(folder, "dump.rdb")); err != nil {
		return []error{err}
	}
	for _, t := range c.targets {
		if t.isStale(c.Second) { // It is no fault, since the clocks may differ, and the chains were not listed at once.
			r.UI.Say("Warning: %v. Unless status shows that it is archived, a restore gives its keys as they were then.",
				t.errStale(c.Second))
		}
	}
	return nil
}

// makeSmallFolder falls back on shared memory, which is writable even in a container with a read-only root.
func makeSmallFolder(parent string) (string, error) {
	const pattern = "valkey-archive-*"
	folder, err := os.MkdirTemp(parent, pattern)
	if err != nil {
		if inMemory, failure := os.MkdirTemp("/dev/shm", pattern); failure == nil {
			return inMemory, nil
		}
	}
	return folder, err
}

// verifyBesideRetention begins again if faults may be objects that have expired meanwhile.
func (r *Reader) verifyBesideRetention(ctx context.Context, c *catalog.Chain) ([]error, error) {
	const attemptsMax = 3
	for attempt := 1; ; attempt++ {
		faults, err := r.verifyChain(ctx, c)
		if len(faults) == 0 && err == nil || attempt == attemptsMax || !c.HasShrunk(ctx) {
			return faults, err
		}
		r.UI.Say("%s: objects have expired meanwhile, so it is read again.", c.Name)
		if err := c.Relist(ctx); err != nil || len(c.Bases)+len(c.Faults) == 0 {
			return nil, err
		}
	}
}

func (r *Reader) verifyChain(ctx context.Context, c *catalog.Chain) (faults []error, err error) {
	survey, err := c.Survey(ctx, 0)
	if err != nil {
		return nil, err
	}
	faults = faultsOf(c, survey)
	for _, span := range survey.Spans {
		end := span.End
		for _, b := range slices.Backward(span.Bases) {
			err := r.verifyFrom(ctx, c, b, end)
			if err := c.Exclude(ctx, err); err != nil {
				return nil, fmt.Errorf("replaying %s from %s: %w", c.Name, aof.FormatTime(b.Second), err)
			}
			if err != nil {
				faults = append(faults, err)
			}
			if slices.Contains(c.Bases, b) { // Otherwise the base before it has to lead to the same end.
				end = b.Offset
			}
		}
	}
	ofUsers, err := r.verifyUsers(ctx, c)
	return append(faults, ofUsers...), err
}

func (r *Reader) verifyFrom(ctx context.Context, c *catalog.Chain, b *catalog.Base, end int64) error {
	p, err := c.PlanFrom(ctx, b, catalog.Goal{Second: math.MaxInt64, Offset: end})
	if gap, isGap := errors.AsType[*catalog.GapError](err); isGap && len(c.Faults) > 0 {
		// The segment that has the next base was found damaged on the way from there.
		p, err = c.PlanFrom(ctx, b, catalog.Goal{Second: math.MaxInt64, Offset: gap.Offset})
	}
	if err != nil {
		return err
	}
	got, err := r.replay(ctx, p, nil, "")
	if err == nil {
		r.UI.Say("%s: the base of %s and %s replay to %s.", c.Name, aof.FormatTime(b.Second),
			report.Count(len(p.Pieces), "segment"), report.Count(got.Keys, "key"))
	}
	return err
}

func (r *Reader) verifyUsers(ctx context.Context, c *catalog.Chain) (faults []error, err error) {
	all, err := c.Users(ctx)
	if err == nil && len(all) == 0 {
		_, err := c.UsersAt(ctx, 0)
		return []error{err}, nil
	}
	for _, u := range all {
		if _, err := r.readUsers(ctx, c, u); err != nil {
			faults = append(faults, err)
		}
	}
	return faults, err
}
