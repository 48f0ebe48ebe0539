package tasks

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"valkey/cli/dumps"
	"valkey/cli/remote"
	"valkey/cli/report"
	"valkey/cli/retry"
	"valkey/internal/datafile"
	"valkey/internal/vfs"
	"valkey/store/rdb"
)

// backup is the state of the backup task.
type backup struct {
	*runner
	scope scope
	began time.Time
	// picks holds the choice of a source server for the fleet, or for each shard that has slots.
	picks []*pick
	dump  *dumps.Dump

	destination string
	// series is the folder of dated backups. It is nil without --keep.
	series *dumps.Series
	draft  *dumps.Draft
	// larger names an earlier backup that may have data which the new dump lacks, and so must be kept. The empty string
	// means that no such backup exists.
	larger string
	// surplus describes that data in the note for the operator.
	surplus string
}

// planBackup plans the backup task. Unlike other tasks it needs only one server with data, since a fleet in trouble
// needs its backups most.
func planBackup(ctx context.Context, r *runner, args []string) (_ *plan, err error) {
	b := &backup{runner: r, destination: args[0]}
	out := r.ui.Out
	if b.destination == dumps.StandardStream {
		r.ui.Out = r.ui.Errs
	}
	if err := r.wait.settle(ctx, b.findFleets); err != nil {
		return nil, err
	}
	b.began = time.Now()
	if err := b.checkDestination(); err != nil {
		return nil, err
	}
	if err := r.wait.settle(ctx, b.chooseSources); err != nil {
		return nil, err
	}
	p := &plan{
		title:   fmt.Sprintf("Back up %s to %s", b.scope, b.destination),
		healthy: b.chooseSources, result: b.result,
	}
	if args[0] == dumps.StandardStream {
		p.add(func(ctx context.Context) error { return b.stream(ctx, out) }, "fetch a dump from %s, and verify it on its way",
			b.origin())
		p.abort = func() string { return "The output is incomplete: discard it" }
	} else {
		b.planFile(p)
	}
	if b.opts.command != "" {
		p.addRecovery(b.runCommand, "run the command of --then")
	}
	for _, from := range b.picks {
		if _, err := survey(r.dir, from.name, policy{}); err != nil {
			p.note("the fleet is not healthy: %v", err)
		}
		if from.source.mayBeStale {
			p.doubt("%s", from.source.caveat)
		}
	}
	return p, nil
}

// findFleets finds the fleet or the shards to back up. Its error is retryable while no sentinel has answered, because a
// scheduled backup often starts in a new container that gets network access only after some seconds. Once a sentinel
// has answered, a failure to find the fleets is final. Slots that are being moved also cause a retry.
func (b *backup) findFleets() (err error) {
	b.scope, err = findScope(b.dir)
	answered := slices.ContainsFunc(b.dir.sentinels, func(s *remote.Node) bool { return !s.Suspect })
	switch {
	case err != nil && answered:
		return retry.Final(err)
	case err != nil:
		return err
	case b.scope.isSharded():
		if err := b.scope.cluster.checkOwners(); err != nil {
			return err
		}
	}
	for _, name := range b.scope.names {
		if c := b.scope.cluster; c != nil && c.named(name).speaker.Info.Int("shard_superseded_slots") > 0 {
			b.ui.Caveat("%s hides superseded keys, which the backup leaves out: status says how to save them", name)
		}
		if !b.scope.isSharded() || !b.scope.cluster.named(name).owned().Empty() {
			b.picks = append(b.picks, &pick{backup: b, name: name})
		}
	}
	return nil
}

func (b *backup) chooseSources() error { return every(b.picks, (*pick).chooseSource) }

func (b *backup) sources() (servers []*remote.Node) {
	for _, p := range b.picks {
		servers = append(servers, p.source.Node)
	}
	return servers
}

// origin names the server or shards that are dumped, for the plan shown to the user.
func (b *backup) origin() string {
	if len(b.picks) == 1 {
		return b.picks[0].source.String()
	}
	return "each of " + report.Count(len(b.picks), "shard")
}

// seriesName returns the prefix of dated file names. A cluster uses its id, which stays the same as shards come and go.
func (b *backup) seriesName() string {
	switch {
	case b.scope.alone: // The bare name would continue, and prune, the series from before shard adopt.
		return "cluster-" + b.scope.cluster.id + "-" + b.scope.names[0]
	case b.scope.cluster != nil:
		return "cluster-" + b.scope.cluster.id
	}
	return b.scope.names[0]
}

func (b *backup) checkDestination() (err error) {
	switch info, _ := os.Stat(b.destination); {
	case b.destination == dumps.StandardStream && b.opts.command != "":
		err = errors.New("--then needs a file: name one in place of -")
	case b.opts.keep > 0:
		b.series, err = dumps.NewSeries(b.destination, b.seriesName())
	case b.destination == dumps.StandardStream && b.shell.Screen:
		err = errors.New("standard output is a terminal: redirect it, or name a file")
	case b.destination == dumps.StandardStream:
		b.destination = "standard output"
	case info != nil && info.IsDir():
		err = fmt.Errorf("%s is a folder: add --keep N for dated files in it", b.destination)
	default:
		b.destination, err = dumps.CheckDestination(b.destination)
	}
	return err
}

func (b *backup) planFile(p *plan) {
	p.add(b.receive, "fetch a dump from %s", b.origin())
	p.addRecovery(b.check, "verify it")
	p.abort = func() string {
		b.draft.Drop()
		if b.draft != nil && b.draft.Installed {
			return "The new backup is in " + b.draft.Final
		}
		return b.destination + " is as it was"
	}
	if b.series == nil {
		p.addRecovery(b.install, "sync it to disk, and rename it to "+b.destination)
		return
	}
	p.addRecovery(b.install, "sync it to disk, and name it after the time")
	p.addRecovery(func(context.Context) error { return b.series.Prune(b.opts.keep, b.draft.Final) },
		"keep the newest "+report.Count(b.opts.keep, "backup")+", and delete older ones")
}

// runCommand has no time limit, since an upload takes as long as the dump is large.
func (b *backup) runCommand(ctx context.Context) error {
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", b.opts.command, "sh", b.draft.Final)
	cmd.Stdout, cmd.Stderr = b.ui.Out, b.ui.Errs
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("the command has failed, so the sentinels do not record this backup: %w", err)
	}
	return nil
}

func (b *backup) result() string {
	if b.draft != nil {
		b.destination = b.draft.Final
	}
	mayBeStale := false
	for _, p := range b.picks {
		mayBeStale = mayBeStale || p.source.mayBeStale
		if p.source.caveat != "" {
			b.ui.Say("Note: %s", p.source.caveat)
		}
	}
	if !mayBeStale {
		recordBackup(b.runner, b.scope.names, b.dump)
	}
	return fmt.Sprintf("Saved %s from %s to %s.", b.dump, remote.Addresses(b.sources()), b.destination)
}

func (b *backup) stream(ctx context.Context, out io.Writer) error {
	return dumps.Stream(out, func(to io.Writer) error { return b.fetchDump(ctx, to) }, func(d *dumps.Dump) error {
		b.dump = d
		return b.checkContents()
	})
}

func (b *backup) receive(ctx context.Context) (err error) {
	if b.series != nil {
		b.draft, err = b.series.NewDraft()
	} else {
		b.draft, err = dumps.NewDraft(b.destination)
	}
	if err != nil {
		return err
	}
	return b.fetchDump(ctx, b.draft)
}

// fetchDump writes one dump with the keys of all shards. It retries if a slot move completed between two shards'
// snapshots. The snapshots begin within moments of each other, so the next try may well fall between two moves.
func (b *backup) fetchDump(ctx context.Context, to io.Writer) error {
	const triesMax = 3
	if !b.scope.isSharded() {
		return b.picks[0].fetchFromAny(ctx, to)
	}
	scratch := os.TempDir()
	if b.draft != nil {
		scratch = filepath.Dir(b.draft.Name())
	}
	for try := 1; ; try++ {
		err := b.files.FetchMerged(ctx, b.sources(), scratch, to, func(i int, part *dumps.Fetched) error {
			if err := b.picks[i].complete(ctx, part); err != nil {
				return fmt.Errorf("%s: %w", b.picks[i].name, err)
			}
			return nil
		})
		if !errors.Is(err, dumps.ErrMoved) || try == triesMax {
			return err
		}
		b.ui.Say("      slots have moved, so the shards are copied again")
	}
}

// checkContents fails if the dump, though well-formed, may lack data. A cluster's shard dumps were already checked
// before they were merged.
func (b *backup) checkContents() error {
	switch {
	case b.scope.isSharded():
		return nil
	case b.scope.alone && b.dump.Head[rdb.AuxSlotMap] == "":
		return fmt.Errorf("the dump has no slot map: %s has lost its data", b.picks[0].source.Node)
	case !b.scope.alone && b.dump.Head[rdb.AuxSlotMap] != "":
		return errLateShard(b.scope.names[0])
	}
	return b.picks[0].source.vouchesFor(b.dump)
}

func (b *backup) check(ctx context.Context) (err error) {
	if b.dump, err = b.files.Verify(ctx, b.draft.Name(), b.draft); err != nil {
		return err
	}
	if err := b.checkContents(); err != nil {
		return err
	}
	return b.compare(ctx)
}

// compare records the latest readable backup in b.larger if the new dump is much smaller, so that the backup is kept.
// Otherwise a scheduled backup after a FLUSHALL could destroy the file that can undo it. The same goes for a dump
// that may lack what one server of a pair took alone. Damaged files are skipped.
func (b *backup) compare(ctx context.Context) (err error) {
	const muchMore = "much more data than this one"
	earlier := []string{b.destination}
	if b.series != nil {
		if earlier, err = b.series.Files(); err != nil {
			return err
		}
	}
	for _, name := range earlier {
		switch former, err := b.files.VerifyFile(ctx, name); {
		case errors.Is(err, os.ErrPermission) && b.series != nil:
			b.larger, b.surplus = name, muchMore // Keep another user's file, which may be the last good backup.
		case err != nil:
			continue
		case b.series == nil && b.dump.Keys() == 0 && former.Keys() > 0:
			return fmt.Errorf("the fleet has no keys, and %s has %d: choose another name", name, former.Keys())
		case b.dump.HasShrunkFrom(former):
			b.larger, b.surplus = name, muchMore
		case b.dump.MayLackLoneWrites(former):
			b.larger, b.surplus = name, "the only copy of writes that one server took alone"
		}
		break
	}
	return nil
}

func (b *backup) install(ctx context.Context) error {
	if ctx.Err() != nil {
		return report.ErrInterrupted
	}
	defer b.draft.Drop()
	if b.larger != "" {
		kept := b.larger + b.began.Format(".until-20060102-150405.000")
		if b.series != nil {
			kept = dumps.KeptName(b.larger)
		}
		if os.Link(b.larger, kept) != nil { // Some file systems have no hard links.
			if err := datafile.Rename(vfs.OS{}, b.larger, kept, datafile.CopiedTo(vfs.OS{}, b.larger)); err != nil {
				return err
			}
		}
		b.ui.Say("Note: the former backup may have %s, so it is kept as %s", b.surplus, kept)
	}
	return b.draft.Install()
}
