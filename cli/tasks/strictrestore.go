package tasks

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"valkey/cli/remote"
	"valkey/cli/report"
	"valkey/cli/retry"
	"valkey/internal/slot"
)

// planShards plans the restore of a strict cluster. Every shard gets an upload, since even one without slots needs the
// functions.
func (s *restore) planShards(ctx context.Context, within scope, b *clusterBackup, name string) (*plan, error) {
	shards, err := s.findShards(ctx, within)
	if err != nil {
		return nil, err
	}
	subject, save := within.String(), s.copyShards
	switch alone, err := s.shardOfDump(b, shards); {
	case err != nil:
		return nil, err
	case alone != nil:
		shards = []*shard{alone}
		subject, save = "the shard "+alone.name, s.onAll((*upload).copyPrimary)
		s.ui.Caveat("the file is of this shard alone, and the other shards stay as they are")
	default:
		if err := b.checkCoverage(shards); err != nil {
			return nil, err
		}
	}
	keys, err := s.prepareUploads(ctx, b, shards)
	if err != nil {
		return nil, err
	}
	s.loadsInOneStep = len(shards) > 1
	p := s.plan(subject, func(ctx context.Context) error { return s.saveBy(ctx, save) })
	s.guard(subject, func() error { return checkWritesOf(s.fleets()) })
	p.title = fmt.Sprintf("Restore %s from %s (%s, taken at %s)", subject, name, report.Count(keys, "key"),
		b.dumps[0].taken())
	p.healthy = func() error { return s.keepsShards(shards) }
	s.doubtMajority(p)
	return p, nil
}

// findShards returns the shards of within, once they are healthy. It fails unless they own all slots between them and
// none is moving slots.
func (s *restore) findShards(ctx context.Context, within scope) (shards []*shard, err error) {
	for _, name := range within.names {
		f, err := s.findFleet(ctx, name)
		if err != nil {
			return nil, err
		}
		found := &shard{fleet: *f, slots: *within.cluster.named(name).owned()}
		if err := found.checkUnmoved(f.primary); err != nil {
			return nil, err
		}
		shards = append(shards, found)
	}
	return shards, within.cluster.checkOwners()
}

// checkUnmoved fails if the last INFO of primary shows that slots are moving, or that they differ from s.slots.
func (s *shard) checkUnmoved(primary *remote.Node) error {
	info := primary.Info
	if info.Int("shard_exporting_slots")+info.Int("shard_importing_slots")+info.Int("shard_prepared_slots") > 0 {
		return retry.Finalf("slots of %s are moving: run the task again when that has ended", s.name)
	}
	if now, _ := slot.ParseRanges(info["shard_slot_ranges"]); *now != s.slots { // Garbled ranges count as empty.
		return retry.Finalf("the slots of %s have changed meanwhile", s.name)
	}
	return nil
}

// shardOfDump returns the single shard to restore, or nil to restore all. Restoring one shard's dump to the whole
// cluster would empty the other shards, so it fails if they have keys and --primary-name does not name that shard.
func (s *restore) shardOfDump(b *clusterBackup, shards []*shard) (*shard, error) {
	i := slices.IndexFunc(shards, func(to *shard) bool { return b.dumps[0].isOfShard(&to.slots) })
	if i < 0 || len(b.dumps) > 1 {
		return nil, nil
	}
	from := shards[i]
	if s.dir.group.Name() == from.name {
		return from, nil
	}
	if slices.ContainsFunc(shards, func(other *shard) bool { return other != from && keysOf(other.primary) > 0 }) {
		return nil, fmt.Errorf("%s has only keys of the shard %s, and would empty the others: add --primary-name %s to "+
			"restore that shard alone", b.dumps[0].name, from.name, from.name)
	}
	return nil, nil
}

// isOfShard reports whether d is the dump of the single shard that owns slots, rather than of a whole cluster.
func (d *shardDump) isOfShard(slots *slot.Set) bool {
	return d.hasMap && d.owned == *slots && slots.Len() < slot.Count
}

// prepareUploads splits the backup by the shards' slots, and checks that each shard can take its part. It returns the
// total number of keys.
func (s *restore) prepareUploads(ctx context.Context, b *clusterBackup, shards []*shard) (keys uint64, err error) {
	shares := make([]*slot.Set, len(shards))
	for i, to := range shards {
		if to.primary.Info.Int("shard_superseded_slots") > 0 && !s.opts.noSave {
			return 0, fmt.Errorf("%s hides superseded keys, which the replaced data would lack: status says how to save "+
				"and remove them, and --no-save gives them up", to.name)
		}
		shares[i] = &to.slots
	}
	inputs, err := b.inputsFor(ctx, shares)
	if err != nil {
		return 0, err
	}
	for i, to := range shards {
		u := &upload{runner: s.runner, fleet: &to.fleet, input: inputs[i], replaced: s.replaced}
		if err := cmp.Or(u.prepare(), s.preparePause(u.fleet)); err != nil {
			return 0, err
		}
		keys += u.input.Keys()
		s.uploads = append(s.uploads, u)
	}
	const copies = 2 // The shards' dumps stay on disk beside the file into which they are merged.
	return keys, s.checkOwnDisk(ctx, copies)
}

func (s *restore) fleets() (all []*fleet) {
	for _, u := range s.uploads {
		all = append(all, u.fleet)
	}
	return all
}

// keepsShards is the plan's health check: no shard may have changed its primary or its slots. planned is in the order
// of s.uploads.
func (s *restore) keepsShards(planned []*shard) error {
	for i, u := range s.uploads {
		// Keep the uploads alive as we go, since checking many shards could exceed their idle timeout.
		if err := cmp.Or(s.tend(), s.keepsPrimary(u)); err != nil {
			return err
		}
		if err := planned[i].checkUnmoved(u.fleet.primary); err != nil {
			return err
		}
	}
	return nil
}

// copyShards saves the data of all primaries as one dump, like a backup.
func (s *restore) copyShards(ctx context.Context) error {
	parts, err := s.files.fetchAll(ctx, s.primaries(), filepath.Dir(s.replaced))
	if err != nil {
		return err
	}
	for i, part := range parts {
		if part.err != nil {
			return part.err
		}
		if err := part.reaches(s.uploads[i].heldAt); err != nil {
			return fmt.Errorf("%s: %w", s.uploads[i].fleet.name, err)
		}
	}
	d, err := newDraft(s.replaced)
	if err != nil {
		return err
	}
	defer d.drop()
	if err := s.files.merge(ctx, parts, d); err != nil {
		return err
	}
	if _, err := s.files.verify(ctx, d.Name(), d); err != nil {
		return err
	}
	return d.install()
}
