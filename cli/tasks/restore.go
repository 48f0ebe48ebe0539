package tasks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"valkey/cli/client"
	"valkey/cli/remote"
	"valkey/cli/report"
	"valkey/cli/retry"
)

const (
	restoreOptions = "--yes --save-to --no-save --in-place --max-stall --keys --database --delete-extra --set-aside"
	// pauseSeconds is the duration of the failover pause. The task keeps renewing it, so it bounds how long failovers stay
	// paused if the task is killed.
	pauseSeconds = 60
	pauseRenewal = pauseSeconds * time.Second / 3
	pauseReason  = "valkey-cli restore"
	tendEvery    = time.Second
	// electionMax is how long sentinels get to find their majority, as in a fleet that has just been started.
	electionMax = 10 * time.Second
)

var restorePolicy = policy{majoritySuffices: true, needsNoFailover: true}

// restore is the state of the restore task. Each step completes on all primaries before the next begins, so that a
// cluster's data changes only once every shard has its file.
type restore struct {
	*runner
	// uploads has one entry for each primary.
	uploads []*upload
	// replaced is the file, or for a cluster the folder, to which the current data is saved. It is "" with --no-save.
	replaced string
	// scratch is the folder for the uncompressed copy of a compressed file or a pipe.
	scratch string
	// hold is nil except while the task makes the primaries refuse writes.
	hold *hold

	// loadsInOneStep loads all shards in a single step. Every step checks the health of all shards, so a step per shard
	// would take quadratic time.
	loadsInOneStep bool

	// pauses names the primaries whose failovers the task pauses. It omits those whose sentinels have no majority.
	pauses []string
	// pausedAt is when the pause was last requested or renewed. It is zero without a pause.
	pausedAt time.Time
	tendedAt time.Time
	saved    bool
	// committed is set once LOADRDB COMMIT may have reached a primary.
	committed bool
}

func planRestore(ctx context.Context, r *runner, args []string) (*plan, error) {
	if r.dir.seed != "" {
		return planClusterRestore(ctx, r, args)
	}
	if r.dir.group == nil {
		return planKeyRestore(ctx, r, args[0], (*keyRestore).findAlone)
	}
	if r.opts.restoresKeys() {
		return planKeyRestore(ctx, r, args[0], (*keyRestore).findWatched)
	}
	s, name := &restore{runner: r}, args[0]
	if err := checkAnswerable(r, name); err != nil {
		return nil, err
	}
	if exists(filepath.Join(name, layoutFile)) {
		return s.planFolder(ctx, name)
	}
	if err := s.nameReplaced(name, ".rdb"); err != nil {
		return nil, err
	}
	in, err := r.files.openWhole(ctx, name, s.scratch)
	if err != nil {
		return nil, err
	}
	within, err := s.lockData(ctx)
	if err != nil {
		return nil, err
	}
	if within.cluster == nil {
		return s.planFleet(ctx, within.names[0], in)
	}
	b, err := r.files.backupOf(ctx, in, s.scratch)
	if err != nil {
		return nil, err
	}
	return s.planShards(ctx, within, b, in.name)
}

// planFolder restores a strict cluster from a folder of --cluster backup.
func (s *restore) planFolder(ctx context.Context, folder string) (*plan, error) {
	if err := s.nameReplaced(filepath.Join(folder, layoutFile), ".rdb"); err != nil {
		return nil, err
	}
	within, err := s.lockData(ctx)
	if err != nil {
		return nil, err
	}
	if within.cluster == nil {
		return nil, fmt.Errorf("%s is a folder with the backup of a cluster, but %s is no cluster", folder, within)
	}
	b, err := s.files.openClusterBackup(ctx, folder, s.scratch)
	if err != nil {
		return nil, err
	}
	return s.planShards(ctx, within, b, folder)
}

func (s *restore) planFleet(ctx context.Context, name string, in *input) (_ *plan, err error) {
	u := &upload{runner: s.runner, input: in, replaced: s.replaced}
	s.uploads = []*upload{u}
	if u.fleet, err = s.findFleet(ctx, name); err != nil {
		return nil, err
	}
	if u.fleet.primary.Info["shard_id"] != "" {
		return nil, errLateShard(name)
	}
	if err := cmp.Or(u.prepare(), s.preparePause(u.fleet)); err != nil {
		return nil, err
	}
	if err := s.checkOwnDisk(ctx, 1); err != nil {
		return nil, err
	}
	p := s.plan(name, s.saveReplaced)
	s.guard(name, func() error { return u.fleet.checkWrites(probeKey) })
	p.title = fmt.Sprintf("Restore %s from %s (%s, taken at %s)", name, in.name, in, in.taken())
	p.healthy = func() error { return s.keepsPrimary(u) }
	s.doubtMajority(p)
	return p, nil
}

func (s *restore) doubtMajority(p *plan) {
	if len(s.pauses) < len(s.uploads) {
		p.doubt(noMajority + ", so failovers are not paused, and a newer primary would undo the restore")
	}
}

// plan builds the steps that the restores of a fleet and of a cluster have in common. save is the step that saves the
// replaced data.
func (s *restore) plan(subject string, save func(context.Context) error) *plan {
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
		if !s.loadsInOneStep {
			p.add(u.load, text, primary.Target.Address())
		}
		if note := noteSetAside(u.fleet.servers()); note != "" {
			p.note("%s", note)
		}
		if limit := primary.Info.Int("maxmemory"); limit > 0 && u.input.memory() > limit+limit/2 {
			p.note("%s may refuse the file, which takes about %s: raise maxmemory", primary, report.Size(u.input.memory()))
		}
	}
	if s.loadsInOneStep {
		p.add(s.onAll((*upload).load), "bring each shard's keys to its primary, beside its data")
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
		p.add(save, "refuse writes, and save the present data (%s) to %s", report.Count(keys, "key"), s.replaced)
	}
	p.add(s.commit, "switch to the file's data%s", way)
	p.addRecovery(s.onAll((*upload).awaitCopies), "wait until the replicas and the primary's files have it")
	p.addRecovery(s.release, release)
	p.add(s.onAll((*upload).saveOnReplicas), "have the replicas write their files")
	s.dir.noteAbsent(p, "it takes a full sync when it returns")
	return p
}

// onAll returns a step that calls do for each upload in turn.
func (s *restore) onAll(do func(*upload, context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		for _, u := range s.uploads {
			if err := do(u, ctx); err != nil {
				return err
			}
		}
		return nil
	}
}

// guard keeps checking that clients can write, except while the task itself makes the primaries refuse writes. An OOM
// error after LOADRDB COMMIT is accepted, since a dump that fills maxmemory has still been restored correctly.
func (s *restore) guard(subject string, check func() error) {
	s.wait.guardWrites(subject, func() error {
		if s.hold != nil {
			return nil
		}
		for _, u := range s.uploads {
			if err := u.checkStranded(); err != nil {
				return err
			}
		}
		err := check()
		if s.committed && client.Code("OOM").In(remote.Refusal(err)) {
			return nil
		}
		return err
	})
}

// lockData determines which primaries the task restores, and takes the task lease on them, which keeps other tasks out.
func (s *restore) lockData(ctx context.Context) (scope, error) {
	within, err := wholeScope(ctx, s.runner)
	if err != nil {
		return within, err
	}
	_ = s.wait.within(ctx, electionMax, func() error { // If no majority appears, the plan warns of that.
		if v, err := s.dir.latestView(within.names[0]); err != nil || v.confirmed {
			return err
		}
		return errors.New(noMajority)
	})
	return lockScope(ctx, s.runner, settleMax, within)
}

func (s *restore) findFleet(ctx context.Context, name string) (*fleet, error) {
	if err := s.dir.leaveOutSilent(name); err != nil {
		return nil, err
	}
	f, err := s.dir.locate(name)
	if err != nil {
		return nil, err
	}
	leaveOutUnlinked(ctx, s.runner, f)
	return settled(ctx, s.runner, name, restorePolicy)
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

// keepsPrimary is the restore's health check for a fleet under sentinels. It fails, with no retry, if the primary
// changes while an upload is open, but accepts a change before or after.
func (s *restore) keepsPrimary(u *upload) error {
	f, err := unchanged(s.dir, u.fleet, restorePolicy)
	switch {
	case err != nil:
		return err
	case u.owner == nil:
		u.fleet = f
	case f.primary != u.fleet.primary:
		return retry.Finalf("%s has become the primary", f.primary)
	}
	return nil
}

// tend is the restore's heartbeat. It keeps the uploads and the failover pause alive, and checks for progress.
func (s *restore) tend() error {
	if time.Since(s.tendedAt) < tendEvery {
		return nil
	}
	s.tendedAt = time.Now()
	for _, u := range s.uploads {
		if err := u.refresh(); err != nil {
			return err
		}
	}
	if err := s.checkProgress(); err != nil {
		return err
	}
	if !s.pausedAt.IsZero() && time.Since(s.pausedAt) > pauseRenewal {
		return s.askForPause()
	}
	return nil
}

// pause pauses failovers. The sentinels refuse that if one of them is down and may be too old to support pauses. The
// restore then continues without a pause, and fails if a failover happens.
func (s *restore) pause(context.Context) error {
	err := s.askForPause()
	if client.OlderMembers.In(remote.Refusal(err)) {
		s.pausedAt = time.Time{}
		s.ui.Say("Note: failovers are not paused: %v", err)
		return nil
	}
	return err
}

func (s *restore) askForPause() error {
	s.pausedAt = time.Now() // Set this first, since the pause may take effect even if the reply is lost.
	return s.orderForPauses("PAUSE", strconv.Itoa(pauseSeconds), pauseReason)
}

// orderForPauses sends a subcommand of SENTINEL for each primary whose failovers are paused, and returns the first
// error.
func (s *restore) orderForPauses(subcommand string, args ...string) (first error) {
	for _, name := range s.pauses {
		command := append([]string{"SENTINEL", subcommand, name}, args...)
		first = cmp.Or(first, s.dir.anySentinel(func(n *remote.Node) error { return n.Order(command...) }))
	}
	return first
}

// commit switches every primary to the uploaded data. It first rechecks the disks, as this is the last moment at which
// giving up changes nothing.
func (s *restore) commit(ctx context.Context) error {
	for _, u := range s.uploads {
		if err := u.checkDisks(); err != nil {
			return err
		}
	}
	for _, u := range s.uploads {
		_, err := u.send("COMMIT")
		s.committed = s.committed || remote.Refusal(err) == ""
		if err != nil {
			return err
		}
	}
	return s.onAll((*upload).awaitCommit)(ctx)
}

func (s *restore) release(context.Context) error {
	for _, u := range s.uploads {
		u.end()
	}
	s.hold = nil
	s.setReplicasPatience(0)
	if s.pausedAt.IsZero() {
		return nil
	}
	err := s.orderForPauses("RESUME")
	if err == nil {
		s.pausedAt = time.Time{}
	}
	return err
}

func (s *restore) result() string {
	var keys, expired int64
	for _, u := range s.uploads {
		keys += u.status.Int("keys")
		expired += u.status.Int("expired")
	}
	text := fmt.Sprintf("Restored %s; %d had expired.", report.Count(keys, "key"), expired)
	if s.saved {
		text += " The replaced data is in " + s.replaced + "."
	}
	return text
}

func (s *restore) abort() string {
	fellBack := s.fallBack(context.Background())
	_ = s.release(context.Background()) // On failure, pausedAt stays set, which is reported below.
	text := "The data is as it was, and the task no longer holds writes back"
	switch {
	case fellBack:
		text = "The fleet has failed over to the former data. Make room on the disks, and run the task again"
	case s.committed:
		text = "A primary may have the file's data, the former data or, after a failed load in place, none. The task no " +
			"longer holds writes back. Remove the cause, and run it again"
	}
	if s.saved {
		text += "\nThe data from before the restore is in " + s.replaced
	}
	if !s.pausedAt.IsZero() {
		text += fmt.Sprintf("\nFailovers may stay paused for up to %d s: SENTINEL RESUME %s ends that", pauseSeconds,
			strings.Join(s.pauses, "|"))
	}
	return text
}
