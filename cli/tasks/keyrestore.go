package tasks

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"time"

	"valkey/cli/dumps"
	"valkey/cli/keyrestore"
	"valkey/cli/report"
	"valkey/cli/retry"
)

// keyRestore is the state of a restore of some keys, while the fleet serves.
type keyRestore struct {
	*runner
	restoreTarget
	places
	job *keyrestore.Job
	// before holds the shards as they were at the start.
	before         []shard
	leaseCheckedAt time.Time
}

// restoresKeys reports whether the options are those of a restore of some keys.
func (s *settings) restoresKeys() bool { return s.selection.Given() || s.deleteExtra || s.fromSetAside }

// planKeyRestore plans the restore of some keys of the dump name.
func planKeyRestore(ctx context.Context, r *runner, name string) (_ *plan, err error) {
	switch {
	case !r.opts.selection.Given():
		return nil, errors.New("--delete-extra and --set-aside need --keys or --database; --keys '*' takes every key")
	case r.shell.Narrowed:
		return nil, errors.New("-n and --pattern do not choose what is restored: use only --database and --keys")
	case r.opts.inPlace:
		return nil, errors.New("--in-place replaces all data, so it excludes --keys, --database and --slots")
	}
	k := &keyRestore{runner: r}
	if k.places, err = choosePlaces(r, name, ".rdb"); err != nil {
		return nil, err
	}
	if k.restoreTarget, err = findRestoreTarget(ctx, r); err != nil {
		return nil, err
	}
	if k.job, err = keyrestore.New(r.ui, r.files, keyrestore.Options{
		Selection: r.opts.selection, DeleteExtra: r.opts.deleteExtra, DryRun: r.opts.dryRun, OneShard: k.scope.alone,
		SaveTo: k.replaced, Scratch: k.scratch,
	}); err != nil {
		return nil, err
	}
	r.files.Hold(k.job)
	if err := k.addPrimaries(); err != nil {
		return nil, err
	}
	open := func() (*dumps.Backup, error) {
		if r.opts.fromSetAside {
			return k.openSetAside(ctx, name)
		}
		return r.openBackup(ctx, name, k.scratch)
	}
	if err := k.job.Compare(ctx, open); err != nil {
		return nil, err
	}
	if err := k.checkIntent(r, func(s *shard) bool { return k.job.LosesValues(&s.slots) }); err != nil {
		return nil, err
	}
	return k.planChanges(), nil
}

func (k *keyRestore) addPrimaries() error {
	for _, s := range k.shards {
		k.before = append(k.before, *s)
		if k.dir.group != nil && !s.confirmed {
			k.ui.Caveat("%s of %s, so a newer primary would undo the restore", noMajority, s.name)
		}
		if s.slots.Empty() {
			continue
		}
		if err := checkModules(s.primary, s.replicas); err != nil {
			return err
		}
		evictable, _ := evictableAt(s.primary) // If it is unknown, no database counts as spared.
		k.job.AddPrimary(s.primary, &s.slots, evictable.Has)
	}
	return nil
}

// openSetAside makes a dump of a set-aside item, which lasts only as an open file.
func (k *keyRestore) openSetAside(ctx context.Context, name string) (_ *dumps.Backup, err error) {
	d := &setAsideDump{runner: k.runner, destination: filepath.Join(k.scratch, "dump.rdb")}
	if d.item, err = findSetAsideItem(k.runner, name); err != nil {
		return nil, err
	}
	form := d.item.Row["form"]
	if d.salvager, err = findSalvager(); err != nil && form != "dump" {
		return nil, err
	}
	defer d.dropScratch()
	if err = d.download(ctx); err == nil && form != "dump" {
		err = d.salvage(ctx)
	}
	if err != nil {
		return nil, err
	}
	in, err := k.files.OpenInput(ctx, d.made, k.scratch)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", d.item.id(), err)
	}
	in.Name = d.item.id()
	in.Partial = in.Partial || form == "tail"
	if kept, err := time.Parse(time.RFC3339, d.item.Row["time"]); err == nil && form != "dump" {
		in.Head["ctime"] = strconv.FormatInt(kept.Unix(), 10) // The dump itself has only just been made.
	}
	return k.files.BackupOf(in, k.scratch), nil
}

func (k *keyRestore) planChanges() *plan {
	p := &plan{
		title: fmt.Sprintf("Restore %s of %s from %s (taken at %s)", k.opts.selection, k.top, k.job.Source.Name,
			k.job.Source.Parts[0].Taken()),
		healthy: k.healthy,
		abort: func() string {
			return fmt.Sprintf("Confirmed so far: %s.%s\nRun the task again to restore the rest", &k.job.Done,
				k.job.WhereSaved())
		},
		result: func() string {
			return fmt.Sprintf("Restored %s: %s.%s", report.Count(k.job.Done.Total(), "key"), &k.job.Done, k.job.WhereSaved())
		},
	}
	p.notes = k.job.Notes()
	changes := fmt.Sprintf("add %s, overwrite %d and delete %d", report.Count(k.job.Planned.Added, "key"),
		k.job.Planned.Overwritten, k.job.Planned.Deleted)
	saving := "saving each present value to " + k.replaced + " first"
	if k.opts.noSave {
		saving = "without saving the present values"
	}
	p.add(func(ctx context.Context) error { return k.job.Apply(ctx, k.checkLease) }, "%s, %s", changes, saving)
	p.addRecovery(k.awaitReplicas, "wait until the replicas have the changes")
	if k.job.Planned.Total() > 0 {
		p.question = fmt.Sprintf("In %s, %s?", k.top, changes)
	}
	for _, s := range k.shards {
		if bytes := k.job.LoggedBytes(&s.slots); bytes > 0 {
			p.doubtHistory(s.servers(), byWrites, bytes)
		}
	}
	k.dir.noteAbsent(p, "it catches up when it returns")
	return p
}

func (k *keyRestore) healthy() error {
	for i, s := range k.shards {
		if err := k.top.check(s); err != nil {
			return err
		}
		if s.primary != k.before[i].primary {
			return retry.Finalf("%s has become the primary", s.primary)
		}
		if err := s.checkUnmoved(&k.before[i].slots); err != nil {
			return err
		}
	}
	return nil
}

func (k *keyRestore) checkLease() error {
	if time.Since(k.leaseCheckedAt) < tendEvery {
		return nil
	}
	k.leaseCheckedAt = time.Now()
	return k.lease.check()
}

// awaitReplicas fails after a failover, since the new primary may lack some changes.
func (k *keyRestore) awaitReplicas(ctx context.Context) error {
	if err := k.wait.settle(ctx, k.healthy); err != nil {
		return err
	}
	return k.job.Finish()
}
