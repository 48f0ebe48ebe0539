package replay

import (
	"context"
	"math"
	"slices"

	"valkey/archive/catalog"
	"valkey/archive/object"
	"valkey/server/aof"
)

// A chain's date stands still while the primary's clock is behind it, as after a failover from a primary whose clock
// was fast. Those seconds have then come twice, and the chain's notes say where they have ended the second time.

// repeated returns the state at the end of the second time that a second has come. ok is false if it came only once.
func repeated(ctx context.Context, lines []catalog.Line, second int64) (t target, ok bool, err error) {
	for _, l := range lines {
		for _, c := range l {
			if first, last, _ := c.Period(); second < first-object.JumpSeconds || second > last {
				continue
			}
			notes, err := c.Notes(ctx)
			if err != nil {
				return t, false, err
			}
			notes = slices.DeleteFunc(notes, func(n object.Note) bool { return n.Kind != object.RepeatedSecond })
			for i := len(notes) - 1; i > 0; i-- {
				if notes[i-1].Second == second && notes[i].Second == second+1 {
					return target{l, c, catalog.Goal{Second: math.MaxInt64, Offset: notes[i].Offset, Shown: second}}, true, nil
				}
			}
		}
	}
	return t, false, nil
}

// chooseAmongRepeated returns the targets for want.At, of which first has its first coming. That is the default, since
// an earlier state cannot contain the accident that is to be undone.
func (r *Reader) chooseAmongRepeated(
	ctx context.Context, lines []catalog.Line, first []target, want Request,
) ([]target, error) {
	if lines[0].Cluster() != "" && want.Shard == "" { // Shards have no common clock.
		return first, nil
	}
	t, isRepeated, err := repeated(ctx, lines, want.At)
	switch {
	case !isRepeated:
		return first, err
	case len(first) == 0 || want.Later:
		return []target{t}, nil
	}
	r.UI.Say("Warning: the primary's clock has stepped back, so %s has come twice. This is the first time, and --later "+
		"gives the second.", aof.FormatTime(want.At))
	return first, nil
}
