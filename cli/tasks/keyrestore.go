package tasks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"valkey/cli/dumps"
	"valkey/cli/report"
	"valkey/cli/retry"
	"valkey/store"
	"valkey/store/kinds"
)

// keyRestore is the state of a restore of some keys, which works as an ordinary client while the fleet serves.
//
// The plan compares the dump's keys (keysource.go) with those of the primaries (keytarget.go), and lists the
// differences in a scratch file (keycompare.go). Then, batch by batch, the task saves the present values (keysaved.go),
// and replaces each key only if it still has the saved value (keyswap.go).
type keyRestore struct {
	*runner
	restoreTarget
	places
	// before holds the shards as they were at the start.
	before   []shard
	tendedAt time.Time
	source   *dumps.Backup
	targets  []*keyTarget
	// scale is an empty store, in which values are built to learn their size.
	scale *store.Store

	// batches holds the planned changes, except in a dry run.
	batches batchQueue
	former  savedKeys

	planned, done keyCounts
	// same counts the keys that already have the dump's value, and expired those whose deadline in the dump has passed.
	same, expired int
	// extra counts the selected keys that the dump lacks, and that stay.
	extra int
	// busy counts the keys that clients changed faster than they could be saved. busyKey is one of them.
	busy    int
	busyKey string
}

// keyCounts counts changes by their effect.
type keyCounts struct{ added, overwritten, deleted int }

func (n *keyCounts) count(c *keyChange) {
	switch {
	case !c.wanted.exists():
		n.deleted++
	case c.old.exists():
		n.overwritten++
	default:
		n.added++
	}
}

func (n *keyCounts) total() int { return n.added + n.overwritten + n.deleted }

func (n *keyCounts) String() string {
	return fmt.Sprintf("%d added, %d overwritten, %d deleted", n.added, n.overwritten, n.deleted)
}

// restoresKeys reports whether the options are those of a restore of some keys.
func (s *settings) restoresKeys() bool { return s.selection.given() || s.deleteExtra || s.fromSetAside }

// planKeyRestore plans the restore of some keys of the dump name.
func planKeyRestore(ctx context.Context, r *runner, name string) (_ *plan, err error) {
	switch {
	case !r.opts.selection.given():
		return nil, errors.New("--delete-extra and --set-aside need --keys or --database; --keys '*' takes every key")
	case r.shell.Narrowed:
		return nil, errors.New("-n and --pattern do not choose what is restored: use only --database and --keys")
	case r.opts.inPlace:
		return nil, errors.New("--in-place replaces all data, so it excludes --keys and --database")
	}
	k := &keyRestore{runner: r}
	if k.places, err = choosePlaces(r, name, ".rdb"); err != nil {
		return nil, err
	}
	if k.scale, err = store.New(store.Options{Databases: 1, Kinds: kinds.All()}); err != nil {
		return nil, err
	}
	r.files.Hold(k.scale)
	if err := k.findTargets(ctx); err != nil {
		return nil, err
	}
	if err := k.compare(ctx, name); err != nil {
		return nil, err
	}
	if err := k.checkIntent(r, func(s *shard) bool { return k.losesValues(&s.slots) }); err != nil {
		return nil, err
	}
	k.former = savedKeys{runner: r, name: k.replaced, began: k.targets[0].beganMs() / 1000}
	return k.planChanges(), nil
}

func (k *keyRestore) planChanges() *plan {
	p := &plan{
		title: fmt.Sprintf("Restore %s of %s from %s (taken at %s)", k.opts.selection, k.top, k.source.Name,
			k.source.Parts[0].Taken()),
		healthy: k.healthy,
		abort: func() string {
			return fmt.Sprintf("Confirmed so far: %s.%s\nRun the task again to restore the rest", &k.done, k.former.where())
		},
		result: func() string {
			return fmt.Sprintf("Restored %s: %s.%s", report.Count(k.done.total(), "key"), &k.done, k.former.where())
		},
	}
	if k.same > 0 {
		p.note("already as in the file: %s", report.Count(k.same, "key"))
	}
	if k.expired > 0 {
		p.note("expired in the file, and not restored: %s", report.Count(k.expired, "key"))
	}
	if k.extra > 0 {
		p.note("deleted, missing or expired in the file, and kept unless you add --delete-extra: %s",
			report.Count(k.extra, "key"))
	} else if !k.opts.dryRun && !k.opts.deleteExtra && !k.source.Owned.Empty() {
		p.note("chosen keys that the file lacks stay, unless you add --delete-extra; --dry-run counts them")
	}
	changes := fmt.Sprintf("add %s, overwrite %d and delete %d", report.Count(k.planned.added, "key"),
		k.planned.overwritten, k.planned.deleted)
	saving := "saving each present value to " + k.replaced + " first"
	if k.opts.noSave {
		saving = "without saving the present values"
	}
	p.add(k.apply, "%s, %s", changes, saving)
	p.addRecovery(k.awaitReplicas, "wait until the replicas have the changes")
	if k.planned.total() > 0 {
		p.question = fmt.Sprintf("In %s, %s?", k.top, changes)
	}
	k.dir.noteAbsent(p, "it catches up when it returns")
	return p
}

// apply makes the planned changes. Whatever happens, it leaves the saved values in an ordinary dump.
func (k *keyRestore) apply(ctx context.Context) (err error) {
	defer func() { err = errors.Join(err, k.former.finish(k.scale.Kinds())) }()
	for len(k.batches.waiting) > 0 {
		b, err := k.batches.pop()
		if err != nil {
			return err
		}
		if err := k.applyBatch(ctx, &b); err != nil {
			return err
		}
		k.ui.Progress("restored %d of %s", k.done.total(), report.Count(k.planned.total(), "key"))
	}
	if k.busy > 0 {
		return fmt.Errorf("clients change %s, such as %.200q, faster than the task can save the value: stop them, or "+
			"restore just those with --no-save", report.Count(k.busy, "key"), k.busyKey)
	}
	return nil
}

// futileRoundsMax is how many times in a row clients may change all keys that are left of a batch, before the task
// gives up on those.
const futileRoundsMax = 20

// applyBatch saves and replaces the keys of b, and repeats both for those that clients have changed in between.
func (k *keyRestore) applyBatch(ctx context.Context, b *keyBatch) error {
	t, left := k.targets[b.target], b.changes
	var grows growth
	grows.add(left)
	if err := cmp.Or(k.checkLease(), t.enter(b.db), t.checkRoom(grows.peak)); err != nil {
		return err
	}
	for futile := 0; len(left) > 0; futile++ {
		if ctx.Err() != nil {
			return report.ErrInterrupted
		}
		if futile > futileRoundsMax {
			k.busy += len(left)
			k.busyKey = string(left[0].key)
			break
		}
		if err := k.former.add(b.db, left); err != nil {
			return err
		}
		if futile == 0 { // The replicas have worked on the previous batch while this one was saved.
			if err := t.pace(); err != nil {
				return err
			}
		}
		missed, err := t.swap(left, !k.opts.noSave, &k.done)
		k.former.withdraw(missed)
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

func (k *keyRestore) checkLease() error {
	if time.Since(k.tendedAt) < tendEvery {
		return nil
	}
	k.tendedAt = time.Now()
	return k.lease.check()
}

// awaitReplicas fails after a failover, since the new primary may lack some changes.
func (k *keyRestore) awaitReplicas(ctx context.Context) error {
	if err := k.wait.settle(ctx, k.healthy); err != nil {
		return err
	}
	var evictions []string
	for _, t := range k.targets {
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
		k.ui.Say("Warning: while the task ran, %s", strings.Join(evictions, ", and "))
	}
	return nil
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
