package catalog

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"valkey/archive/object"
	"valkey/protocol/archival"
	"valkey/server/aof"
)

// Finding is a reason why a restore would fail.
type Finding struct {
	Fault archival.Fault
	Err   error
}

// Expected is what an archiver knows beyond the place. Each field may be 0.
type Expected struct {
	// End is the offset that its uploads have reached, and UsersMicros the time of the last users that it has stored.
	End, UsersMicros int64
	// EverySeconds stands in for that of a description which has none.
	EverySeconds int64
}

// Judge answers whether a restore of the chain's newest second would work, by planning it. It goes by the listing and
// by c.Faults, so damage counts once a reader has excluded the object. The findings are in the order of
// [archival.Fault]. The plan is nil if none leads there.
//
// For a cluster the answer holds for one shard. The sentinels expect it of every shard, and verify joins their slots.
func (c *Chain) Judge(ctx context.Context, want Expected) (p *Plan, found []Finding, err error) {
	p, err = c.Plan(ctx, c.Latest())
	if gap, isGap := errors.AsType[*GapError](err); isGap {
		return nil, []Finding{{archival.Broken, gap}}, nil
	} else if err != nil {
		return nil, nil, err
	}
	if p.End < want.End {
		return nil, []Finding{{archival.Broken, fmt.Errorf("%s lacks its last segments", c.Name)}}, nil
	}
	notes, err := c.Notes(ctx)
	if err != nil {
		return nil, nil, err
	}
	add := func(f archival.Fault, format string, args ...any) {
		found = append(found, Finding{f, fmt.Errorf(format, args...)})
	}
	b := p.Base
	isAhead := func(n object.Note) bool { return n.Kind == object.UnknownCommand && n.Offset > b.Offset }
	if b.Unloadable {
		add(archival.Unreplayable, "the last base of %s has values of a C module", c.Name)
	} else if i := slices.IndexFunc(notes, isAhead); i >= 0 {
		add(archival.Unreplayable, "%s has a command at %s that its archiver did not know", c.Name,
			aof.FormatTime(notes[i].Second))
	}
	switch users, err := c.UsersAt(ctx, math.MaxInt64); {
	case errors.Is(err, ErrNoUsers):
		add(archival.NoUsers, "%w", err)
	case err != nil:
		return nil, nil, err
	case users.Micros < want.UsersMicros:
		add(archival.NoUsers, "%s lacks its last users", c.Name)
	case c.faultOf(users.Name(c.Name)) != nil:
		add(archival.NoUsers, "%w", c.faultOf(users.Name(c.Name)))
	}
	if b.isOverdue(c.Tail.Second, want.EverySeconds) {
		add(archival.OldBase, "%s has had no base since %s, although it goes on to %s", c.Name, aof.FormatTime(b.Second),
			aof.FormatTime(c.Tail.Second))
	}
	return p, found, nil
}

// isOverdue reports whether the next base should be there by the given second, even if it has had to be repeated.
func (b *Base) isOverdue(second, everySeconds int64) bool {
	if b.EverySeconds != 0 {
		everySeconds = b.EverySeconds
	}
	return everySeconds != 0 && second-b.Second > everySeconds+max(everySeconds/4, archival.AgeMax)+2*b.TookSeconds
}
