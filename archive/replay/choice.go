package replay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/archive/catalog"
	"valkey/archive/object"
	"valkey/server/aof"
)

// Request says which state of which fleet is wanted.
type Request struct {
	// At is a Unix time, and Flush is "last" or the id of a flush. Without either, the newest state is wanted.
	At    int64
	Flush string
	// Later chooses the second time that At has come, if the clock has stepped back.
	Later bool
	// Chains chooses among unrelated fleets, by names or their ends. Fleet chooses by the name of a primary, with its
	// cluster, and Shard without.
	Chains       []string
	Fleet, Shard string
	// Foreign names primaries that are known to be of other fleets. Their chains count only if they are asked for.
	Foreign []string
	// Own, unless empty, names the primaries of the fleet to be restored, which is known to have an archive.
	Own []string
}

// target is the state of one primary.
type target struct {
	line  catalog.Line
	chain *catalog.Chain
	goal  catalog.Goal
}

// Choice is the fleet and the state that a request has led to.
type Choice struct {
	// Second is the time of the state.
	Second  int64
	targets []target
	// shards has all lines of the cluster, also those without a target. It is nil if one dump is the whole result.
	shards   []catalog.Line
	isLatest bool
	// isLater chooses the last of several chains that have a second.
	isLater bool
}

// Choose finds the state that is asked for. It never picks among unrelated fleets, as the newest may be an empty one.
func (r *Reader) Choose(ctx context.Context, want Request) (*Choice, error) {
	lines, err := r.lines(want)
	if err != nil {
		return nil, err
	}
	lines = r.withoutOutlived(lines, want.At)
	if err := checkOneHistory(lines); err != nil {
		return nil, err
	}
	isOwn := func(name string) bool { return hasLabel(lines, object.Label(name)) }
	if len(want.Own) > 0 && !want.isExplicit() && !slices.ContainsFunc(want.Own, isOwn) {
		return nil, fmt.Errorf("%s has an archive, but %s has only that of %s. To restore that here, add --fleet %[3]s",
			want.Own[0], r.Catalog, lines[0][0].Label)
	}
	c := &Choice{Second: want.At, isLatest: want.At == 0, isLater: want.Later || want.namesChainWith(lines, want.At)}
	if c.isLatest {
		c.targets = r.withoutRemoved(ctx, latest(lines))
	} else if c.targets, err = r.chooseAmongRepeated(ctx, lines, want, c.isLater); err != nil {
		return nil, err
	} else if len(c.targets) == 0 {
		return nil, r.unreachable(ctx, slices.Concat(lines...), want.At, whyNot(lines, want.At, time.Now()))
	}
	if err := checkOneEach(c.targets); err != nil {
		return nil, err
	}
	if cluster := c.targets[0].line.Cluster(); cluster != "" && want.Shard == "" {
		c.shards = slices.DeleteFunc(lines, func(l catalog.Line) bool { return l.Cluster() != cluster })
	}
	if want.Flush != "" {
		if c.targets = recent(c.targets); len(c.targets) > 1 {
			return nil, errors.New("each shard has its own flushes: add --shard, or use --at with the second before them")
		}
		c.shards = nil
		err = c.targets[0].goBeforeFlush(ctx, want.Flush)
	} else if c.isLatest {
		r.warnOfBaseless(c.targets)
	}
	if c.isLatest {
		c.Second = lastSecond(c.targets)
	}
	return c, err
}

func lastSecond(targets []target) int64 {
	return slices.MaxFunc(targets, func(a, b target) int { return cmp.Compare(a.goal.Second, b.goal.Second) }).goal.Second
}

// whyNot says why no line has a second.
func whyNot(lines []catalog.Line, second int64, now time.Time) string {
	var hasEarlier, hasLater bool
	for _, l := range lines {
		first, last := period(l)
		hasEarlier = hasEarlier || first < second
		hasLater = hasLater || last > second
	}
	switch {
	case !hasEarlier:
		return "the archive begins later"
	case !hasLater && second > now.Unix():
		return fmt.Sprintf("that is in the future. This machine's clock shows %s; add a zone to the time if you mean another",
			aof.FormatTime(now.Unix()))
	case !hasLater:
		return fmt.Sprintf("the archive ends before that. Without writes it trails by up to %d s; leave out --at to get "+
			"all that it has", object.IdleSeconds)
	}
	return "it is in a gap of the archive"
}

// latest returns the end of each line. A base that retention has spared counts only if there is nothing else.
func latest(lines []catalog.Line) (all []target) {
	isWhole := func(l catalog.Line) bool { return !l[0].IsRemnant() }
	for _, l := range lines {
		if isWhole(l) || !slices.ContainsFunc(lines, isWhole) {
			all = append(all, target{l, l[0], l[0].Latest()})
		}
	}
	return all
}

// lastOfEachName is like latest, but leaves out the lines that another of the same name has followed.
func lastOfEachName(lines []catalog.Line) []target {
	ends := latest(lines)
	return slices.DeleteFunc(slices.Clone(ends), func(t target) bool { return slices.ContainsFunc(ends, t.isFollowedBy) })
}

// withoutRemoved leaves out a shard whose name a later one has taken, if it has ended without keys. Otherwise it has
// lost its data, which may be what is wanted.
func (r *Reader) withoutRemoved(ctx context.Context, shards []target) []target {
	return slices.DeleteFunc(slices.Clone(shards), func(t target) bool {
		if t.line.Cluster() == "" || !slices.ContainsFunc(shards, t.isReplacedBy) {
			return false
		}
		r.UI.Say("Checking whether %s, an earlier shard of that name, has ended with keys.", t.chain.Name)
		got, err := r.quiet().recover(ctx, t, nil, "")
		return err == nil && got.Keys == 0
	})
}

// isFollowedBy reports whether later is a later state of a primary with the same name.
func (t target) isFollowedBy(later target) bool {
	first, last := period(t.line)
	laterFirst, laterLast := period(later.line)
	// A new chain ends in its first second for a while, which may be the other's last.
	return later.chain.Label == t.chain.Label && cmp.Or(laterLast-last, laterFirst-first) > 0
}

func (t target) isReplacedBy(later target) bool {
	return t.isFollowedBy(later) && !later.line.IsKinOf(t.line)
}

// recent leaves out the shards whose chains have ended before the others.
func recent(shards []target) []target {
	last := lastSecond(shards)
	return slices.DeleteFunc(slices.Clone(shards), func(t target) bool { return t.isStale(last) })
}

// at returns the chain of each line that has a second. If that has come in several chains, later chooses the last.
func at(lines []catalog.Line, second int64, later bool) (all []target) {
	for _, l := range lines {
		var found *catalog.Chain
		for _, c := range l {
			first, last, _ := c.Period()
			if first <= second && second <= last && (found == nil || !later && repeatsSeconds(found, c)) {
				found = c
			}
		}
		if found != nil && !slices.ContainsFunc(all, func(t target) bool { return t.chain == found }) {
			all = append(all, target{l, found, catalog.EndOf(second)})
		}
	}
	return all
}

// checkOneEach fails if a primary has several states, as when FORCE has passed over some writes.
func checkOneEach(targets []target) error {
	var chains []*catalog.Chain
	isOne := true
	for _, t := range targets {
		isOne = isOne && t.line.Cluster() == targets[0].line.Cluster() &&
			!slices.ContainsFunc(chains, func(c *catalog.Chain) bool { return c.Label == t.chain.Label })
		chains = append(chains, t.chain)
	}
	if isOne {
		return nil
	}
	return errSeveral(chains)
}

// warnOfBaseless names the chains that have later writes than the targets, but cannot be replayed.
func (r *Reader) warnOfBaseless(targets []target) {
	for _, c := range r.Catalog.Chains {
		isOlder := func(t target) bool { return t.chain.Label == c.Label && t.goal.Second < c.Tail.Second }
		if _, _, hasBase := c.Period(); !hasBase && slices.ContainsFunc(targets, isOlder) {
			r.UI.Say("Warning: the chain %s goes on to %s, but has no base.", c.Name, aof.FormatTime(c.Tail.Second))
		}
	}
}

func (t *target) goBeforeFlush(ctx context.Context, which string) error {
	for _, c := range t.line {
		survey, err := c.Survey(ctx, 0)
		if err != nil {
			return err
		}
		isLast := strings.EqualFold(which, "last")
		if isLast && len(survey.Holes) > 0 {
			return fmt.Errorf("the last flush is unknown, so name one from valkey-archive list: %w", survey.Holes[0])
		}
		for _, flush := range slices.Backward(survey.Flushes) {
			if isLast || which == strconv.FormatInt(flush.Offset, 10) {
				t.chain, t.goal = c, flush
				return nil
			}
		}
	}
	return errors.New("the archive has no such flush: see valkey-archive list. A renamed one is noted only if run has " +
		"--rename-command; otherwise use --at")
}
