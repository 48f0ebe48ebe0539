package follow

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"time"

	"valkey/archive/catalog"
	"valkey/archive/object"
	"valkey/archive/place"
	"valkey/cli/report"
	"valkey/cli/sentinels"
)

// This file finds what an archiver takes over from its predecessor: the chain, the encryption and the retention.

// Shortening says when Options.Keep may replace a longer retention that the archive has.
type Shortening uint8

const (
	// NeverShortens is for a Keep that the operator has not clearly asked for.
	NeverShortens Shortening = iota
	// ShortensAlone is for one that applies unless an archiver with that Keep has stood by for another, whose options
	// may be newer.
	ShortensAlone
	// AlwaysShortens is for one that the operator insists on.
	AlwaysShortens
)

var errWouldBePlain = errors.New("the archive is encrypted, and this archiver has no --recipient. Add that, or add " +
	"--no-encryption to store the data in the clear from now on")

// takeOver continues the longest chain whose end the primary's data includes, if there is one. histories is as
// object.Description.Includes.
func (f *follower) takeOver(ctx context.Context, primary sentinels.Row, histories map[string]int64) error {
	all, former, err := f.findFormer(ctx, primary, histories)
	if err != nil {
		return err
	}
	var longest *catalog.Chain
	for _, c := range all {
		end, isIncluded := histories[c.Tail.History]
		if isIncluded && c.Tail.End <= end && (longest == nil || c.Tail.End > longest.Tail.End) {
			longest = c
		}
	}
	if longest != nil && longest.WithheldSettings() != nil {
		return fmt.Errorf("cannot tell the archive's encryption and retention: %w", longest.WithheldSettings())
	}
	if longest != nil { // An earlier chain may have later dates, if the clock has stepped back.
		former = cmp.Or(longest.LastBase(), former)
	}
	if f.keepSeconds, err = f.inherit(ctx, former); err != nil {
		return err
	}
	if longest != nil {
		return f.resume(ctx, longest)
	}
	if len(all) > 0 {
		f.log.Warn().Int("chains", len(all)).Msg("The primary continues no chain in the archive, so a new one " +
			"begins beside them. Those of other fleets never expire")
	}
	return nil
}

func (f *follower) resume(ctx context.Context, c *catalog.Chain) error {
	users, err := c.Users(ctx)
	if err != nil {
		return err
	}
	f.setChain(f.newChain(c.Name, c.Tail))
	if len(users) > 0 { // The names order them, and the clock may have stepped back since.
		f.chain.users.micros = users[len(users)-1].Micros
	}
	return nil
}

// findFormer returns the primary's chains, and the base whose settings are in force, or nil. That is the last of the
// fleet's own past, or else of its cluster, or else of its name, as after the loss of all machines.
func (f *follower) findFormer(
	ctx context.Context, primary sentinels.Row, histories map[string]int64,
) (named []*catalog.Chain, former *catalog.Base, err error) {
	all, err := catalog.Open(ctx, f.Place, f.group.Name())
	if err != nil {
		return nil, nil, err
	}
	named = slices.Clone(all.Chains)
	former = lastBase(named, func(c *catalog.Chain) bool {
		_, hasTail := histories[c.Tail.History]
		_, hasBase := histories[c.LastBase().History]
		return hasTail || hasBase
	})
	if cluster := primary["shard_cluster"]; former == nil && cluster != "" {
		if err := all.Add(ctx, func(label string) bool { return slices.Contains(f.living(), label) }); err != nil {
			return nil, nil, err
		}
		former = lastBase(all.Chains, func(c *catalog.Chain) bool { return c.LastBase().Cluster == cluster })
	}
	return named, cmp.Or(former, lastBase(named, func(*catalog.Chain) bool { return true })), nil
}

func lastBase(chains []*catalog.Chain, counts func(*catalog.Chain) bool) (last *catalog.Base) {
	for _, c := range chains {
		if b := c.LastBase(); b != nil && counts(c) && (last == nil || b.Second > last.Second) {
			last = b
		}
	}
	return last
}

// inherit holds the options against the settings of the former base, and returns the retention that applies.
func (f *follower) inherit(ctx context.Context, former *catalog.Base) (keepSeconds int64, err error) {
	keepSeconds = seconds(f.Keep)
	if former == nil {
		return keepSeconds, nil
	}
	switch own := f.Recipients.Fingerprint(); {
	case former.Recipients == "" || former.Recipients == own:
	case own != "":
		f.log.Warn().Msg("This archiver encrypts to other recipients than the last. Earlier times still need the old key")
	case f.AllowsPlain:
		f.log.Warn().Msg("The archive was encrypted. This archiver stores the data in the clear, as --no-encryption asks")
	default:
		return 0, errWouldBePlain
	}
	if former.KeepSeconds <= keepSeconds {
		return keepSeconds, nil
	}
	log := f.log.With().Str("archive", sayDuration(time.Duration(former.KeepSeconds)*time.Second)).
		Str("archiver", sayDuration(f.Keep)).Logger()
	mayShorten, err := f.mayShorten(ctx)
	if err != nil {
		return 0, err
	}
	if mayShorten {
		log.Warn().Msg("This archiver shortens the retention, as --keep asks")
		return keepSeconds, nil
	}
	log.Warn().Msg("The archive has a longer retention than this archiver, and keeps it. To shorten it, give --keep " +
		"together with --shorten")
	return former.KeepSeconds, nil
}

func (a *archiver) mayShorten(ctx context.Context) (bool, error) {
	if a.Shortening != ShortensAlone || a.hasStoodBy.Load() {
		return a.Shortening == AlwaysShortens, nil
	}
	isMarked, err := a.hasStandbyMark(ctx)
	return !isMarked, err
}

func (a *archiver) hasStandbyMark(ctx context.Context) (bool, error) {
	marks, err := a.Place.List(ctx, object.StandbysFolder)
	isOwn := func(e place.Entry) bool { return e.Name == path.Base(object.StandbyMark(seconds(a.Keep))) }
	return slices.ContainsFunc(marks, isOwn), err
}

// noteStandingBy remembers that another archiver was at work. The place remembers it too, since a restarted archiver
// may be the first to reach the primary.
func (a *archiver) noteStandingBy(ctx context.Context) {
	if a.hasStoodBy.Swap(true) || a.Shortening != ShortensAlone {
		return
	}
	a.beside.Go(func() { // The goroutine ends with ctx at the latest.
		marking := trouble{log: a.Log, what: "Noting that this archiver stands by"}
		_ = marking.retry(ctx, func() error { // That fails only if ctx ends.
			if isMarked, err := a.hasStandbyMark(ctx); err != nil || isMarked {
				return err
			}
			return a.Place.Put(ctx, object.StandbyMark(seconds(a.Keep)), object.Section(nil))
		})
	})
}

// sayDuration names the unit, since 6m may have been meant as months.
func sayDuration(d time.Duration) string {
	for _, u := range []struct {
		name string
		size time.Duration
	}{{"day", 24 * time.Hour}, {"hour", time.Hour}, {"minute", time.Minute}} {
		if d%u.size == 0 {
			return report.Count(int64(d/u.size), u.name)
		}
	}
	return report.Count(seconds(d), "second")
}
