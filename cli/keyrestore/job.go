package keyrestore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"valkey/cli/dumps"
	"valkey/cli/report"
	"valkey/internal/slot"
	"valkey/store"
	"valkey/store/kinds"
)

// Options says what a job restores, and where it writes.
type Options struct {
	Selection Selection
	// DeleteExtra also deletes the selected keys that the backup lacks.
	DeleteExtra bool
	// DryRun only counts the changes.
	DryRun bool
	// OneShard passes over the keys of slots that no primary of the job has, which are otherwise an error.
	OneShard bool
	// SaveTo is the file for the replaced values. If it is "", they are not saved.
	SaveTo string
	// Scratch is the folder for temporary files.
	Scratch string
}

// Job is one restore. Its user calls AddPrimary for each shard, and then Compare, Apply, Finish and Close.
type Job struct {
	opts  Options
	ui    *report.Console
	files *dumps.Workspace

	Source  *dumps.Backup
	targets []*keyTarget
	// scale is an empty store, in which values are built to learn their size.
	scale *store.Store

	// batches holds the planned changes, except in a dry run.
	batches batchQueue
	former  savedKeys

	Planned, Done Counts
	// same counts the keys that already have the dump's value, and expired those whose deadline in the dump has passed.
	same, expired int
	// extra counts the selected keys that the dump lacks, and that stay.
	extra int
	// busy counts the keys that clients changed faster than they could be saved. busyKey is one of them.
	busy    int
	busyKey string
}

// Counts counts changes by their effect.
type Counts struct{ Added, Overwritten, Deleted int }

func (n *Counts) count(c *keyChange) {
	switch {
	case !c.wanted.exists():
		n.Deleted++
	case c.old.exists():
		n.Overwritten++
	default:
		n.Added++
	}
}

// Total returns the number of all changes.
func (n *Counts) Total() int { return n.Added + n.Overwritten + n.Deleted }

func (n *Counts) String() string {
	return fmt.Sprintf("%d added, %d overwritten, %d deleted", n.Added, n.Overwritten, n.Deleted)
}

// New returns a job without primaries.
func New(ui *report.Console, files *dumps.Workspace, opts Options) (*Job, error) {
	scale, err := store.New(store.Options{Databases: 1, Kinds: kinds.All()})
	return &Job{opts: opts, ui: ui, files: files, scale: scale}, err
}

// Close releases the job's connections and memory.
func (j *Job) Close() error {
	for _, t := range j.targets {
		t.Close()
	}
	return j.scale.Close()
}

// Notes describes the keys that Compare has found no need to change.
func (j *Job) Notes() (notes []string) {
	if j.same > 0 {
		notes = append(notes, "already as in the file: "+report.Count(j.same, "key"))
	}
	if j.expired > 0 {
		notes = append(notes, "expired in the file, and not restored: "+report.Count(j.expired, "key"))
	}
	if j.extra > 0 {
		notes = append(notes, "deleted, missing or expired in the file, and kept unless you add --delete-extra: "+
			report.Count(j.extra, "key"))
	} else if !j.opts.DryRun && !j.opts.DeleteExtra && !j.Source.Owned.Empty() {
		notes = append(notes, "chosen keys that the file lacks stay, unless you add --delete-extra; --dry-run counts them")
	}
	return notes
}

// Apply makes the planned changes. Whatever happens, it leaves the saved values in an ordinary dump. Before each batch,
// it stops if mayGoOn fails.
func (j *Job) Apply(ctx context.Context, mayGoOn func() error) (err error) {
	j.former = savedKeys{ui: j.ui, name: j.opts.SaveTo, began: j.targets[0].beganMs() / 1000}
	defer func() { err = errors.Join(err, j.former.finish(j.scale.Kinds())) }()
	for len(j.batches.waiting) > 0 {
		if err := mayGoOn(); err != nil {
			return err
		}
		b, err := j.batches.pop()
		if err != nil {
			return err
		}
		if err := j.applyBatch(ctx, &b); err != nil {
			return err
		}
		j.ui.Progress("restored %d of %s", j.Done.Total(), report.Count(j.Planned.Total(), "key"))
	}
	if j.busy > 0 {
		return fmt.Errorf("clients change %s, such as %.200q, faster than the task can save the value: stop them, or "+
			"restore just those with --no-save", report.Count(j.busy, "key"), j.busyKey)
	}
	return nil
}

// futileRoundsMax is how many times in a row clients may change all keys that are left of a batch, before the task
// gives up on those.
const futileRoundsMax = 20

// applyBatch saves and replaces the keys of b, and repeats both for those that clients have changed in between.
func (j *Job) applyBatch(ctx context.Context, b *keyBatch) error {
	t, left := j.targets[b.target], b.changes
	var grows growth
	grows.add(left)
	if err := cmp.Or(t.enter(b.db), t.checkRoom(grows.peak)); err != nil {
		return err
	}
	for futile := 0; len(left) > 0; futile++ {
		if ctx.Err() != nil {
			return report.ErrInterrupted
		}
		if futile > futileRoundsMax {
			j.busy += len(left)
			j.busyKey = string(left[0].key)
			break
		}
		if err := j.former.add(b.db, left); err != nil {
			return err
		}
		if futile == 0 { // The replicas have worked on the previous batch while this one was saved.
			if err := t.pace(); err != nil {
				return err
			}
		}
		missed, err := t.swap(left, j.opts.SaveTo != "", &j.Done)
		j.former.withdraw(missed)
		if err != nil {
			return err
		}
		if len(missed) < len(left) {
			futile = 0
		}
		if err := t.read(missed); err != nil {
			return err
		}
		left = differing(missed)
	}
	return nil
}

// Finish lets the replicas catch up, and warns of evicted keys. It fails if a primary has been replaced.
func (j *Job) Finish() error {
	var evictions []string
	for _, t := range j.targets {
		if err := t.enter(0); err != nil {
			return err
		}
		if err := t.pace(); err != nil {
			return err
		}
		if n := t.Info.Int("evicted_keys") - t.before.Int("evicted_keys"); n > 0 {
			evictions = append(evictions, fmt.Sprintf("%s has evicted %s", t.Node, report.Count(n, "key")))
		}
	}
	if evictions != nil {
		j.ui.Say("Warning: while the task ran, %s", strings.Join(evictions, ", and "))
	}
	return nil
}

// LoggedBytes estimates what the planned changes add to the AOF of the primary of slots.
func (j *Job) LoggedBytes(slots *slot.Set) int64 {
	for _, t := range j.targets {
		if t.slots == *slots {
			return t.loggedBytes
		}
	}
	return 0
}
