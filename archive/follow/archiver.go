// Package follow is valkey-archive run: it follows the primaries of a fleet or cluster, and stores what they commit.
// Start reading at follower.
package follow

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"valkey/archive/object"
	"valkey/archive/place"
	"valkey/cli/sentinels"
)

// Options say what is archived, and how.
type Options struct {
	Group      *sentinels.Group
	Place      place.Place
	Recipients object.Recipients
	// Keep is how much of the past stays restorable, and BaseEvery the longest time between two bases.
	Keep, BaseEvery time.Duration
	Shortening      Shortening
	// AllowsPlain lets an archiver without Recipients continue an encrypted archive.
	AllowsPlain bool
	// CheckEvery is the longest time between two readings of an object.
	CheckEvery time.Duration
	// Merges allows bundles, which release 0.8.0 cannot read.
	Merges bool
	// SpoolFolder holds what has yet to be uploaded: one base, and up to SpoolMax bytes of segments.
	SpoolFolder string
	SpoolMax    int64
	Commands    Commands
	Log         zerolog.Logger
}

// archiver is what the followers of all primaries share.
type archiver struct {
	Options
	// id identifies this process. It is never 0.
	id      uint64
	placeID string
	spool   *spool
	// pace is [pacer.wait] for all chains.
	pace func(ctx context.Context, bytes int)
	// hasStoodBy is set once another archiver of the place was seen at work, for any primary.
	hasStoodBy atomic.Bool
	// labels are those of the primaries that are followed, in order. They are nil until the sentinels have answered.
	labels atomic.Pointer[[]string]
	// beside has the goroutines that followAll waits for.
	beside sync.WaitGroup
	// baseTurn lets one base be taken at a time.
	baseTurn chan struct{}
}

const (
	discoveryPeriod = 2 * time.Second
	// forgetAfter is how long a primary is followed after a sentinel has last named it.
	forgetAfter = time.Minute
)

// Run archives until ctx ends. It waits out every failure of the fleet and of the place.
func Run(ctx context.Context, o Options) error {
	a := &archiver{Options: o, id: rand.Uint64() | 1, baseTurn: make(chan struct{}, 1), pace: new(pacer).wait}
	a.spool = &spool{folder: o.SpoolFolder, limit: o.SpoolMax}
	if err := a.spool.check(); err != nil {
		return err
	}
	preparing := trouble{log: o.Log, what: "Opening the archive"}
	for preparing.retry(ctx, func() (err error) {
		a.placeID, err = o.Place.Prepare(ctx)
		return err
	}) == nil {
		o.Log.Info().Stringer("place", o.Place).Str("id", a.placeID).Bool("encrypted", len(o.Recipients) > 0).
			Str("keep", sayDuration(o.Keep)).Str("base-every", sayDuration(o.BaseEvery)).Msg("The archive is open")
		whileSame, stop := context.WithCancel(ctx)
		a.Place = watchedPlace{o.Place, stop}
		a.followAll(whileSame)
		stop()
	}
	return nil
}

// watchedPlace calls onReplaced if another archive has taken the place of its own, as when a mount has come late.
type watchedPlace struct {
	place.Place
	onReplaced func()
}

func (w watchedPlace) Put(ctx context.Context, name string, content *io.SectionReader) error {
	err := w.Place.Put(ctx, name, content)
	if errors.Is(err, place.ErrReplaced) {
		w.onReplaced()
	}
	return err
}

// followAll keeps a follower running for each primary, as shards come and go.
func (a *archiver) followAll(ctx context.Context) {
	defer a.beside.Wait()
	stops, namedAt := map[string]context.CancelFunc{}, map[string]time.Time{}
	asking := trouble{log: a.Log, what: "Asking the sentinels"}
	for ; ctx.Err() == nil; pause(ctx, discoveryPeriod) {
		names, err := Primaries(a.Group)
		asking.note(err)
		for _, name := range names {
			namedAt[name] = time.Now()
		}
		a.setLiving(slices.Collect(maps.Keys(namedAt)))
		for _, name := range names {
			if stops[name] == nil {
				own, stop := context.WithCancel(ctx)
				stops[name] = stop
				a.beside.Go(func() { newFollower(a, name).run(own) }) // The goroutine ends with own.
			}
		}
		for name, stop := range stops {
			if err == nil && time.Since(namedAt[name]) > forgetAfter {
				stop()
				delete(stops, name)
				delete(namedAt, name)
			}
		}
	}
}

func (a *archiver) setLiving(names []string) {
	labels := make([]string, len(names))
	for i, name := range names {
		labels[i] = object.Label(name)
	}
	slices.Sort(labels)
	a.labels.Store(&labels)
}

func (a *archiver) living() []string {
	if labels := a.labels.Load(); labels != nil {
		return *labels
	}
	return nil
}

// Primaries names the primaries that the sentinels watch. If the group has a name, it leaves out all but that one and
// the other shards of its cluster.
func Primaries(g *sentinels.Group) ([]string, error) {
	all, err := g.Watched()
	if err != nil {
		return nil, err
	}
	return PrimariesAmong(all, g.Name())
}

// PrimariesAmong is [Primaries] for the records that the sentinels have given.
func PrimariesAmong(all []sentinels.Row, name string) (names []string, err error) {
	chosen := slices.IndexFunc(all, func(p sentinels.Row) bool { return p["name"] == name })
	isOutside := func(p sentinels.Row) bool {
		return p["shard-cluster"] == "" || p["shard-cluster"] != all[0]["shard-cluster"]
	}
	// The only cluster stays archived when the named shard is removed from it.
	if chosen < 0 && name != "" && slices.ContainsFunc(all, isOutside) {
		return nil, fmt.Errorf("no primary is called %q: without --primary-name, all are archived", name)
	}
	for i, p := range all {
		if chosen < 0 || i == chosen || p["shard-cluster"] != "" && p["shard-cluster"] == all[chosen]["shard-cluster"] {
			names = append(names, p["name"])
		}
	}
	return names, nil
}
