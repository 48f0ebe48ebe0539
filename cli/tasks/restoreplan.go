package tasks

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"valkey/cli/dumps"
	"valkey/cli/keyrestore"
	"valkey/cli/preflight"
	"valkey/cli/remote"
	"valkey/cli/report"
	"valkey/internal/slot"
)

func planRestore(ctx context.Context, r *runner, args []string) (_ *plan, err error) {
	name := args[0]
	if r.opts.restoresKeys() || r.dir.group == nil && !r.dir.onBus() {
		return planKeyRestore(ctx, r, name)
	}
	s, extension := &restore{runner: r}, ".rdb"
	if r.dir.onBus() {
		extension = ""
	}
	if s.places, err = choosePlaces(r, name, extension); err != nil {
		return nil, err
	}
	b, err := r.openBackup(ctx, name, s.scratch)
	if err != nil {
		return nil, err
	}
	if b.Parts[0].Partial {
		return nil, keyrestore.ErrPartial(b.Name)
	}
	if s.restoreTarget, err = findRestoreTarget(ctx, r); err != nil {
		return nil, err
	}
	if err := s.matchSlots(ctx, b); err != nil {
		return nil, err
	}
	contents, err := s.prepareUploads(ctx, b)
	if err != nil {
		return nil, err
	}
	subject := s.top.String()
	if s.scope.alone {
		subject = s.scope.String()
	}
	p := s.plan(subject)
	for _, u := range s.uploads {
		p.doubtHistory(u.fleet.servers(), byDump, u.input.Bytes)
	}
	if s.scope.alone {
		libraries, err := b.Libraries(ctx, s.uploads[0].input)
		if err != nil {
			return nil, err
		}
		p.caution(preflight.RestoredFunctions(s.shards[0].primary, libraries))
	}
	p.title = fmt.Sprintf("Restore %s from %s (%s, taken at %s)", subject, b.Name, contents, b.Parts[0].Taken())
	p.healthy = func() error {
		return every(those(s.uploads, func(u *upload) bool { return p.covers(u.fleet.name) }), s.checkShard)
	}
	s.guard(subject, func() error { return p.checkWrites(s.shards) })
	if !r.dir.onBus() && len(s.pauses) < len(s.uploads) {
		p.doubt(noMajority + ", so failovers are not paused, and a newer primary would undo the restore")
	}
	if r.shell.Archived.Users != "" {
		err = s.planUsers(p)
	}
	return p, err
}

// matchSlots checks that the backup suits the shards. It narrows the restore to the shard that --primary-name names, if
// the backup is that shard's own dump.
func (s *restore) matchSlots(ctx context.Context, b *dumps.Backup) error {
	if s.scope.cluster == nil && !s.dir.onBus() {
		if b.IsFolder() {
			return fmt.Errorf("%s is a folder with the backup of a cluster, but %s is no cluster", b.Name, s.top)
		}
		return nil
	}
	if err := b.Scan(ctx); err != nil {
		return err
	}
	isOwnDump := func(to *shard) bool {
		return s.scope.isSharded() && len(b.Parts) == 1 && b.Owned == to.slots && b.Parts[0].HasMap &&
			to.slots != *slot.Every()
	}
	switch from := cmp.Or(those(s.shards, isOwnDump)...); {
	case (s.dir.onBus() || !b.Parts[0].HasMap) && dumps.IsInBackupFolder(b.Name):
		return fmt.Errorf("%s is one shard of a backup, and would empty the others: name its folder", b.Name)
	case from == nil:
	case from.name == s.dir.group.Name():
		s.shards = []*shard{from}
		s.scope.names, s.scope.alone = []string{from.name}, true
	case slices.ContainsFunc(s.shards, func(other *shard) bool { return other != from && other.hasKeys() }):
		return fmt.Errorf("%s has only keys of the shard %s, and would empty the others: add --shard %s to "+
			"restore that shard alone", b.Name, from.name, from.name)
	}
	if s.scope.alone {
		return s.checkShardCoverage(b)
	}
	// Scripts may name any shard for its whole cluster. Only the name of one that has lost all its keys says otherwise.
	namesEmptiedShard := slices.ContainsFunc(s.shards, func(to *shard) bool {
		return s.scope.isSharded() && to.name == s.dir.group.Name() && !to.hasKeys() && b.Filled().Meets(&to.slots)
	})
	losesByMistake := func(other *shard) bool { return namesEmptiedShard && other.hasKeys() }
	return cmp.Or(s.checkCoverage(b), s.checkIntent(s.runner, losesByMistake))
}

func (s *shard) hasKeys() bool { return keysOf(s.primary) > 0 }

// checkCoverage fails if the backup has keys in slots that no node serves, or if it lacks served slots, which the
// restore would empty. The latter is allowed in a cluster without keys.
func (s *restore) checkCoverage(b *dumps.Backup) error {
	var served slot.Set
	for _, to := range s.shards {
		served.Join(&to.slots)
	}
	if homeless := b.Filled().Without(&served); !homeless.Empty() {
		return fmt.Errorf("the backup has keys in %s that no node serves", report.Count(homeless.Len(), "slot"))
	}
	missing := served.Without(&b.Owned)
	if missing.Empty() {
		return nil
	}
	gap := "the backup lacks the slots " + slot.RangesText(missing.Ranges())
	if slices.ContainsFunc(s.shards, (*shard).hasKeys) {
		advice := ""
		if s.scope.isSharded() {
			advice = "; --shard NAME restores one shard alone"
		}
		return fmt.Errorf("%s, so only an empty cluster takes it%s", gap, advice)
	}
	s.ui.Caveat("%s", gap)
	return nil
}

// checkShardCoverage is checkCoverage for one shard, whose slots may have changed since the backup.
func (s *restore) checkShardCoverage(b *dumps.Backup) error {
	to := s.shards[0]
	switch missing := to.slots.Without(&b.Owned); {
	case !b.Owned.Meets(&to.slots) && b.Owned != to.slots:
		return fmt.Errorf("%s has none of the slots that %s owns now", b.Name, to.name)
	case missing.Empty():
	case to.hasKeys():
		return fmt.Errorf("%s lacks %s that %s owns now, which would be emptied: add --keys '*' --delete-extra to "+
			"restore only the slots that it has", b.Name, describeSlots(missing), to.name)
	default:
		s.ui.Caveat("the backup lacks %s that %s owns now", describeSlots(missing), to.name)
	}
	s.ui.Caveat("only the %s that %s owns now are restored, and the other shards stay as they are",
		describeSlots(&to.slots), to.name)
	return nil
}

// prepareUploads splits the backup by the shards' slots, checks that each shard can take its part, and describes the
// parts. Even a strict shard without slots gets one, since it needs the functions.
func (s *restore) prepareUploads(ctx context.Context, b *dumps.Backup) (contents string, err error) {
	shares := make([]*slot.Set, len(s.shards))
	for i, to := range s.shards {
		if to.primary.Info.Int("shard_superseded_slots") > 0 && !s.opts.noSave {
			return "", fmt.Errorf("%s hides superseded keys, which the replaced data would lack: status says how to save "+
				"and remove them, and --no-save gives them up", to.name)
		}
		shares[i] = &to.slots
	}
	inputs, err := b.InputsFor(ctx, shares)
	if err != nil {
		return "", err
	}
	var keys uint64
	for i, to := range s.shards {
		u := &upload{runner: s.runner, shard: to, fleet: to.fleet, slots: to.slots, input: inputs[i]}
		if err := cmp.Or(u.prepare(), s.preparePause(u.fleet)); err != nil {
			return "", err
		}
		keys += u.input.Keys()
		s.uploads = append(s.uploads, u)
	}
	contents = report.Count(keys, "key")
	if len(inputs) == 1 {
		contents = inputs[0].String()
	}
	return contents, s.checkOwnDisk(ctx)
}

func (s *restore) preparePause(f *fleet) error {
	if f.record["paused-by"] != "" && f.record["pause-reason"] != pauseReason {
		return f.errPaused()
	}
	if f.confirmed {
		s.pauses = append(s.pauses, f.name)
	}
	return s.dir.anySentinel(func(n *remote.Node) error {
		known, err := n.Knows("sentinel|pause")
		if err == nil && !known {
			return fmt.Errorf("%s has no SENTINEL PAUSE, like Valkey's sentinel: upgrade it, or restore by hand", n)
		}
		return err
	})
}

func (s *restore) plan(subject string) *plan {
	p := &plan{abort: s.abort, result: s.result}
	s.wait.heartbeat = s.tend
	if s.shell.Narrowed {
		p.note("-n and --pattern have no effect, and ALL data is replaced: --database and --keys restore a part")
	}
	keys, way := int64(0), ""
	for _, u := range s.uploads {
		primary := u.fleet.primary
		keys += keysOf(primary)
		text := "load the file on the primary %s, beside its data"
		if u.staged {
			way, text = ", in place", "have the primary %s check the file on its disk"
			p.note("the data is replaced in place: %s %s", primary, inPlaceCost)
		}
		p.addFor([]string{u.fleet.name}, u.load, text, primary.Target.Address())
		if note := noteSetAside(u.fleet.servers()); note != "" {
			p.note("%s", note)
		}
		if limit := primary.Info.Int("maxmemory"); limit > 0 && u.input.Memory() > limit+limit/2 {
			p.note("%s may refuse the file, which takes about %s: raise maxmemory", primary, report.Size(u.input.Memory()))
		}
	}
	release := "allow writes"
	if len(s.pauses) > 0 {
		p.add(s.pause, "pause failovers")
		release += ", and resume failovers"
	}
	p.question = fmt.Sprintf("Replace all data of %s (%s)%s?", subject, report.Count(keys, "key"), way)
	if s.opts.noSave {
		p.add(s.holdWrites, "refuse writes")
		p.note("the present data (%s) is not saved, and no server sets it aside", report.Count(keys, "key"))
		p.question = strings.TrimSuffix(p.question, "?") + ", without saving it?"
	} else {
		p.add(s.saveReplaced, "refuse writes, and save the present data (%s) to %s", report.Count(keys, "key"), s.replaced)
	}
	p.add(s.commit, "switch to the file's data%s", way)
	p.addRecovery(s.onAll((*upload).awaitCopies), "wait until the replicas and the primary's files have it")
	p.addRecovery(s.release, release)
	p.add(s.onAll((*upload).saveOnReplicas), "have the replicas write their files")
	s.dir.noteAbsent(p, "it takes a full sync when it returns")
	return p
}
