package replay

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"valkey/archive/catalog"
	"valkey/cli/report"
	"valkey/server/aof"
)

// Verify loads every base, replays the segments up to the next, and reads all users. After faults it lists what is
// left, and returns them all.
func (r *Reader) Verify(ctx context.Context, want Request) error {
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
	if len(faults) == 0 {
		r.warnOfBaseless(latest(lines))
		for _, t := range latest(lines) {
			r.UI.Say("%s ends at %s.", t.chain.Name, aof.FormatTime(t.goal.Second))
		}
		r.UI.Say("The archive is sound.")
		return nil
	}
	r.UI.Say("If a damaged object keeps the present from being restored, move it away and restart the archiver, which " +
		"then takes a base.")
	r.UI.Say("These times can still be restored:")
	return errors.Join(append(faults, r.List(ctx, want))...)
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
		return []error{errNoUsers(c)}, nil
	}
	for _, u := range all {
		if _, err := r.readUsers(ctx, c, u); err != nil {
			faults = append(faults, err)
		}
	}
	return faults, err
}
