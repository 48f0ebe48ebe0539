package tasks

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
)

// backup is the state of that task.
type backup struct {
	*runner
	primaryName string
	file        string

	source *node
	since  place // the primary's, when the source was chosen
	draft  *draft
	dump   *dump
}

// planBackup asks less of the fleet than other tasks do, as a fleet in trouble needs its backups most: a primary, and
// one replica that is up to date.
func (r *runner) planBackup(ctx context.Context, args []string) (_ *plan, err error) {
	b := &backup{runner: r}
	if b.file, err = checkDestination(args[0]); err != nil {
		return nil, err
	}
	if b.primaryName, err = r.only(); err != nil {
		return nil, err
	}
	if err := r.settle(ctx, b.chooseSource); err != nil {
		return nil, err
	}
	p := &plan{
		title: fmt.Sprintf("Back up %s to %s", b.primaryName, b.file), healthy: b.chooseSource,
		abort: func() string {
			b.draft.drop()
			return b.file + " is as it was"
		},
		result: func() string {
			return fmt.Sprintf("Saved %s from %s to %s.", b.dump, b.source.target.Address(), b.file)
		},
	}
	p.add(b.receive, "fetch a dump from the replica %s", b.source.target.Address())
	p.addRecovery(b.check, "verify it")
	p.addRecovery(b.install, "sync it to disk, and rename it to "+b.file)
	if _, err := r.survey(b.primaryName); err != nil {
		p.note("the fleet is not healthy: %v", err)
	}
	return p, nil
}

func (b *backup) chooseSource() error {
	f, err := b.locate(b.primaryName)
	if err != nil {
		return err
	}
	if err := f.checkPrimary(); err != nil {
		return err
	}
	b.since = placeOf(f.primary)
	if i := slices.Index(f.replicas, b.source); i > 0 { // the one of the plan comes first
		f.replicas[0], f.replicas[i] = f.replicas[i], f.replicas[0]
		f.replicaRows[0], f.replicaRows[i] = f.replicaRows[i], f.replicaRows[0]
	}
	var first error
	for _, n := range f.replicas {
		err := f.checkReplica(n)
		if err == nil {
			b.source = n
			return nil
		}
		first = cmp.Or(first, err)
	}
	return fmt.Errorf("no replica is up to date: %w. --rdb FILE copies the primary instead",
		cmp.Or(first, fmt.Errorf("%s knows none", f.asked)))
}

func (b *backup) receive(ctx context.Context) (err error) {
	if b.draft, err = newDraft(b.file); err != nil {
		return err
	}
	return b.fetch(ctx, b.source, b.draft)
}

func (b *backup) check(ctx context.Context) (err error) {
	if b.dump, err = b.verify(ctx, b.draft.File); err != nil {
		return err
	}
	if err := b.dump.reaches(b.since); err != nil {
		return err
	}
	if b.dump.Keys() > 0 {
		return nil
	}
	// A scheduled backup must not destroy the one that would undo a FLUSHALL.
	if f, err := os.Open(b.file); err == nil {
		defer f.Close()
		if old, err := b.verify(ctx, f); err == nil && old.Keys() > 0 {
			return fmt.Errorf("the fleet has no keys, and %s has %d: choose another name", b.file, old.Keys())
		}
	}
	return nil
}

func (b *backup) install(ctx context.Context) error {
	if ctx.Err() != nil {
		return errInterrupted
	}
	defer b.draft.drop()
	return b.draft.install()
}
