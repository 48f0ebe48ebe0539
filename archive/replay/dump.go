package replay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/archive/catalog"
	"valkey/archive/object"
	"valkey/cli/dumps"
	"valkey/server/aof"
	"valkey/server/persist"
)

const (
	// stepsBackMax is how many earlier seconds are tried if a cluster's slots were moving.
	stepsBackMax = 10
	// idleSecondsMax is how far the chain of a shard without writes may trail the others.
	idleSecondsMax = object.IdleSeconds + 2
)

// Dump writes the chosen state to a file, with only the keys that match a pattern unless that is nil. For a cluster it
// may move the choice to an earlier second.
func (r *Reader) Dump(ctx context.Context, c *Choice, keys []byte, file string) (persist.Recovered, error) {
	if c.shards == nil {
		return r.recover(ctx, c.targets[0], keys, file)
	}
	if err := r.checkNoShardInGap(ctx, c); err != nil {
		return persist.Recovered{}, err
	}
	for i, attempt := range c.attempts() {
		if i > 0 {
			r.UI.Say("Those shards do not have each slot exactly once, as during a move. Trying %s.",
				aof.FormatTime(attempt.Second))
		}
		got, err := r.merge(ctx, attempt.targets, keys, file)
		if errors.Is(err, dumps.ErrMoved) {
			continue
		}
		if err == nil && c.isLatest {
			r.noteLeftOut(c.targets, attempt.targets)
		}
		c.Second, c.targets = attempt.Second, attempt.targets
		for _, t := range c.targets {
			if err == nil && t.isStale(c.Second) {
				r.UI.Say("Warning: %v, and its keys are as they were then.", t.errStale(c.Second))
			} else if err == nil && t.goal.Second < c.Second {
				r.UI.Say("Note: the archive of %s ends at %s. Without writes, it trails by up to %d s.", t.chain.Label,
					aof.FormatTime(t.goal.Second), object.IdleSeconds)
			}
		}
		return got, err
	}
	return persist.Recovered{}, c.errIncomplete()
}

// noteLeftOut names the shards that have been removed, since one that was removed as dead has taken its keys along.
func (r *Reader) noteLeftOut(all, taken []target) {
	for _, t := range all {
		if !slices.ContainsFunc(taken, func(other target) bool { return other.chain.Label == t.chain.Label }) {
			r.UI.Say("Note: the shard %s is not part of this state. For the keys that it had, give --at a time up to %s.",
				t.chain.Label, aof.FormatTime(t.goal.Second))
		}
	}
}

// isStale reports whether a shard's chain ends longer before a second than one without writes would.
func (t target) isStale(second int64) bool { return t.goal.Second < second-idleSecondsMax }

func (t target) errStale(second int64) error {
	return fmt.Errorf("the archive of the shard %s ends at %s, which is %s before the others", t.chain.Label,
		aof.FormatTime(t.goal.Second), time.Duration(second-t.goal.Second)*time.Second)
}

func (r *Reader) checkNoShardInGap(ctx context.Context, c *Choice) error {
	for _, l := range c.shards {
		if first, last := period(l); first <= c.Second && c.Second <= last && !hasSecond(l, c.Second) {
			return r.unreachable(ctx, l, c.Second, "it is in a gap of the shard "+l[0].Label)
		}
	}
	return nil
}

func hasSecond(l catalog.Line, second int64) bool { return at([]catalog.Line{l}, second, true) != nil }

func period(l catalog.Line) (first, last int64) {
	first, _, _ = l[len(l)-1].Period()
	_, last, _ = l[0].Period()
	return first, last
}

// attempts lists the states of a cluster that may stand for c, the best first. Only their slot maps can tell whether a
// shard whose chain has ended was removed, or has died before the others.
func (c *Choice) attempts() (all []Choice) {
	second := c.Second
	if c.isLatest {
		all = append(all, Choice{Second: second, targets: recent(c.targets)})
		if len(all[0].targets) < len(c.targets) {
			all = append(all, *c)
		}
		second--
	}
	for ; second >= c.Second-stepsBackMax; second-- {
		targets := at(c.shards, second, c.isLater)
		for _, l := range c.shards {
			if _, last := period(l); last < second && second <= last+idleSecondsMax {
				targets = append(targets, target{l, l[0], l[0].Latest()})
			}
		}
		if len(targets) > 0 {
			all = append(all, Choice{Second: second, targets: targets})
		}
	}
	return all
}

func (c *Choice) errIncomplete() error {
	var list strings.Builder
	for _, l := range c.shards {
		first, last := period(l)
		fmt.Fprintf(&list, "\n  %s: %s to %s", l[0].Label, aof.FormatTime(first), aof.FormatTime(last))
	}
	return fmt.Errorf("cannot restore %s: the archived shards do not have each slot exactly once, as when one "+
		"is not archived. Choose a time that all shards have, or one of them with --shard:%s",
		aof.FormatTime(c.Second), &list)
}

// merge replays one shard after the other, and joins their dumps.
func (r *Reader) merge(ctx context.Context, shards []target, keys []byte, file string) (persist.Recovered, error) {
	var sum persist.Recovered
	folder, err := os.MkdirTemp(filepath.Dir(file), ".shards-*")
	if err != nil {
		return sum, err
	}
	defer func() { _ = os.RemoveAll(folder) }() // It has only copies.
	files := dumps.NewWorkspace(r.UI, 0)
	defer files.Close()
	// The merged dump takes its time, its functions and its indexes from the first part.
	slices.SortStableFunc(shards, func(a, b target) int { return cmp.Compare(b.goal.Second, a.goal.Second) })
	parts := make([]dumps.Fetched, len(shards))
	for i, t := range shards {
		name := filepath.Join(folder, strconv.Itoa(i)+".rdb")
		got, err := r.recover(ctx, t, keys, name)
		if err == nil {
			parts[i].Input, err = files.OpenInput(ctx, name, folder)
		}
		if err != nil {
			return sum, err
		}
		sum.Keys += got.Keys
		sum.Expired += got.Expired
	}
	if len(parts) == 1 && !parts[0].HasSlotMap() { // The fleet became a cluster later.
		return sum, os.Rename(parts[0].Name, file)
	}
	return sum, files.Save(ctx, file, func(to io.Writer) error { return files.Merge(ctx, parts, to) }, nil)
}
