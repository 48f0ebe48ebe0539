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
// A step of over object.JumpSeconds begins a new chain instead, which has those seconds again.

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

// repeatsSeconds reports whether a chain goes on from the end of an earlier one, but begins with an earlier date.
func repeatsSeconds(c, earlier *catalog.Chain) bool {
	first, _, _ := c.Period()
	_, last, _ := earlier.Period()
	return first < last && len(c.Bases) > 0 && earlier.Tail.End <= c.Bases[0].Offset
}

// namesChainWith reports whether the request names a chain that has a second itself.
func (want Request) namesChainWith(lines []catalog.Line, second int64) bool {
	return slices.ContainsFunc(lines, func(l catalog.Line) bool {
		isNamed := slices.ContainsFunc(want.Chains, func(name string) bool { return isCalled(l[0], name) })
		return isNamed && hasSecond(l[:1], second)
	})
}

// chooseAmongRepeated returns the targets for want.At. Its first coming is the default, since an earlier state cannot
// contain the accident that is to be undone. isLater is as in Choice.
func (r *Reader) chooseAmongRepeated(
	ctx context.Context, lines []catalog.Line, want Request, isLater bool,
) ([]target, error) {
	targets := at(lines, want.At, isLater)
	noted, isNoted, err := repeated(ctx, lines, want.At)
	if err != nil {
		return nil, err
	}
	isCluster := lines[0].Cluster() != "" && want.Shard == "" // Shards have no common clock.
	isSame := func(a, b target) bool { return a.chain == b.chain }
	option := "--later"
	switch {
	case isNoted && !isCluster && (len(targets) == 0 || want.Later):
		return []target{noted}, nil
	case isNoted && isCluster:
		option = "--later with --shard " + noted.chain.Label
	case !isNoted && slices.EqualFunc(targets, at(lines, want.At, true), isSame):
		return targets, nil
	}
	r.UI.Say("Warning: the primary's clock has stepped back, so %s has come twice. This is the first time, and %s "+
		"gives the second.", aof.FormatTime(want.At), option)
	return targets, nil
}
