package catalog

import (
	"context"
	"errors"
	"io"
	"math"
	"slices"

	"valkey/archive/object"
	"valkey/archive/place"
)

// Expiry is what may go, because a later base leads to every second that has to be kept.
type Expiry struct {
	// Anchor is that base, and chain has it.
	Anchor *Base
	chain  *Chain
	// ancestors of chain go altogether. None is the past of another fleet too.
	ancestors []*Chain
	// spared is the last base from before the data shrank by half, or zero.
	spared object.Base
	// Deleted counts the objects that Delete has come to.
	Deleted int
}

// Expiry finds what has expired of c and its ancestors, or returns nil. It reads no clock: it keeps the given number of
// archived seconds. So neither a wrong date nor a long outage makes anything old.
func (c *Chain) Expiry(ctx context.Context, keepSeconds int64) (*Expiry, error) {
	kept, isFull := c.Window(keepSeconds)
	if !isFull {
		return nil, nil //nolint:nilnil // Nothing has expired.
	}
	oldest := kept[len(kept)-1]
	return oldest.Chain.expiryBefore(ctx, oldest.Base, append(Line{c}, c.Ancestors()...))
}

// Stretch is a base with the segments up to the next base, or to the end of the chain.
type Stretch struct {
	Chain *Chain
	Base  *Base
	End   int64
}

// Window returns the stretches of c and its ancestors that have the given number of archived seconds, the newest first.
// isFull is false if all that belongs to this fleet alone has fewer.
func (c *Chain) Window(keepSeconds int64) (kept []Stretch, isFull bool) {
	var later *Base
	line := append(Line{c}, c.Ancestors()...)
	for _, chain := range line {
		if chain != c && chain.isSharedBeyond(line) {
			break
		}
		if len(chain.Bases) == 0 || len(chain.hours) == 0 {
			continue
		}
		last, end := chain.Tail.Second, chain.Tail.End
		if later != nil && chain.Tail.End > later.Offset { // Two archivers have stored these seconds.
			last = min(last, later.Second)
		}
		for _, b := range slices.Backward(chain.Bases) {
			kept, end = append(kept, Stretch{chain, b, end}), b.Offset
			if last-b.Second >= keepSeconds {
				return kept, true
			}
		}
		later = chain.Bases[0]
		keepSeconds -= max(last-later.Second, 0)
	}
	return kept, false
}

func (c *Chain) expiryBefore(ctx context.Context, anchor *Base, line Line) (*Expiry, error) {
	isShared := func(ancestor *Chain) bool { return ancestor.isSharedBeyond(line) }
	e := &Expiry{Anchor: anchor, chain: c, ancestors: slices.DeleteFunc(c.Ancestors(), isShared)}
	if err := c.Describe(ctx, anchor); err != nil {
		return nil, err
	}
	for _, chain := range append([]*Chain{c}, e.ancestors...) {
		for _, b := range slices.Backward(chain.Bases) {
			if chain == c && b.Offset >= anchor.Offset {
				continue
			}
			if err := chain.Exclude(ctx, chain.Describe(ctx, b)); err != nil {
				return nil, err
			}
			if b.Description != nil && anchor.hasShrunkFrom(b) {
				e.spared = b.Base
				return e, nil
			}
		}
	}
	return e, nil
}

func (b *Base) hasShrunkFrom(former *Base) bool {
	const noiseBytes = 4 << 10 // The size of a nearly empty dump says little.
	return 2*b.Keys < former.Keys || 2*b.Bytes+noiseBytes < former.Bytes
}

// Verify reads the anchor back. It must succeed before Delete.
func (e *Expiry) Verify(ctx context.Context) error {
	return e.chain.ReadDump(ctx, e.Anchor, func(io.Reader) error { return nil })
}

// Delete removes the expired objects, the oldest first, so that an interruption leaves no hole.
func (e *Expiry) Delete(ctx context.Context) error {
	for _, c := range slices.Backward(e.ancestors) {
		if err := e.deleteBefore(ctx, c, math.MaxInt64); err != nil {
			return err
		}
	}
	return e.deleteBefore(ctx, e.chain, e.Anchor.Offset)
}

func (e *Expiry) deleteBefore(ctx context.Context, c *Chain, offset int64) error {
	var names []string
	for _, b := range c.stored {
		// A base that cannot be read, as in cold storage, may be the one to spare.
		fault := c.faultOf(b.DescriptionName(c.Name))
		if b.Offset < offset && b != e.spared && (fault == nil || !errors.Is(fault, place.ErrUnreadable)) {
			names = append(names, b.DescriptionName(c.Name), b.DumpName(c.Name))
		}
	}
	users, err := c.Users(ctx)
	if err != nil {
		return err
	}
	if c == e.chain || slices.Contains(c.stored, e.spared) {
		users = users[:usersAt(users, e.Anchor.Second)]
	}
	for _, u := range users {
		names = append(names, u.Name(c.Name))
	}
	notes, err := c.Notes(ctx)
	if err != nil {
		return err
	}
	for _, n := range notes {
		if n.Offset < offset {
			names = append(names, n.Name(c.Name))
		}
	}
	if err := e.remove(ctx, names); err != nil {
		return err
	}
	return e.deleteSegments(ctx, c, offset)
}

func (e *Expiry) deleteSegments(ctx context.Context, c *Chain, offset int64) error {
	for _, hour := range c.hours {
		all, err := c.readHour(ctx, hour)
		if err != nil {
			return err
		}
		var names []string
		for _, s := range all {
			if s.End < offset {
				names = append(names, s.Name(c.Name))
			}
		}
		if err := e.remove(ctx, names); err != nil || len(names) < len(all) {
			return err
		}
	}
	return nil
}

func (e *Expiry) remove(ctx context.Context, names []string) error {
	e.Deleted += len(names)
	return e.chain.catalog.Delete(ctx, names)
}
