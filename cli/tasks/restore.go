package tasks

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"valkey/cli/client"
	"valkey/cli/remote"
	"valkey/cli/report"
	"valkey/cli/retry"
)

const (
	restoreOptions = "--yes --save-to --no-save --in-place --max-stall --keys --database --slots " +
		"--delete-extra --set-aside"
	// pauseSeconds is the duration of the failover pause. The task keeps renewing it, so it bounds how long failovers stay
	// paused if the task is killed.
	pauseSeconds = 60
	pauseRenewal = pauseSeconds * time.Second / 3
	pauseReason  = "valkey-cli restore"
	tendEvery    = time.Second
	// electionMax is how long sentinels get to find their majority, as in a fleet that has just been started.
	electionMax = 10 * time.Second
)

// restore is the state of the restore task. Each step completes on all primaries before the next begins, so that a
// cluster's data changes only once every shard has its file.
type restore struct {
	*runner
	restoreTarget
	places
	// uploads has one entry for each primary.
	uploads []*upload
	// hold is nil except while the task makes the primaries refuse writes.
	hold *hold

	// pauses names the primaries whose failovers the task pauses. It omits those whose sentinels have no majority.
	pauses []string
	// pausedAt is when the pause was last requested or renewed. It is zero without a pause.
	pausedAt time.Time
	tendedAt time.Time
	saved    bool
	// committed is set once LOADRDB COMMIT may have reached a primary.
	committed bool
}

// onAll returns a step that calls do for each upload in turn.
func (s *restore) onAll(do func(*upload, context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error { return every(s.uploads, func(u *upload) error { return do(u, ctx) }) }
}

// guard keeps checking that clients can write, except while the task itself makes the primaries refuse writes. An OOM
// error after LOADRDB COMMIT is accepted, since a dump that fills maxmemory has still been restored correctly.
func (s *restore) guard(subject string, check func() error) {
	s.wait.guardWrites(subject, func() error {
		if s.hold != nil {
			return nil
		}
		if err := every(s.uploads, (*upload).checkStranded); err != nil {
			return err
		}
		err := check()
		if s.committed && client.Code("OOM").In(remote.Refusal(err)) {
			return nil
		}
		return err
	})
}

// checkShard is the restore's health check. It fails, with no retry, if the slots change, or if the primary does while
// the upload is open.
func (s *restore) checkShard(u *upload) error {
	// Keep the uploads alive, since checking many shards could exceed their idle timeout.
	if err := cmp.Or(s.tend(), s.top.check(u.shard)); err != nil {
		return err
	}
	switch err := u.shard.checkNoneJoined(u.fleet); {
	case err != nil && !s.dir.onBus(): // On the bus, replicas migrate between shards by themselves.
		return err
	case u.owner == nil:
		u.fleet = u.shard.fleet
	case u.shard.primary != u.fleet.primary:
		return retry.Finalf("%s has become the primary", u.shard.primary)
	}
	return u.shard.checkUnmoved(&u.slots)
}

// tend is the restore's heartbeat. It keeps the uploads and the failover pause alive, and checks for progress.
func (s *restore) tend() error {
	if time.Since(s.tendedAt) < tendEvery {
		return nil
	}
	s.tendedAt = time.Now()
	if err := every(s.uploads, (*upload).refresh); err != nil {
		return err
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
	if err := every(s.uploads, (*upload).checkDisks); err != nil {
		return err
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
