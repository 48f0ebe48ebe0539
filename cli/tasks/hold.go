package tasks

import (
	"context"
	"strconv"
	"strings"
	"time"

	"valkey/cli/remote"
	"valkey/cli/retry"
)

// hold tracks the period in which a restore makes the primaries refuse writes. The period may last as long as the
// servers make progress.
type hold struct {
	// limit is the longest time allowed without progress.
	limit time.Duration
	// progress is a fingerprint of the progress counters, which last changed at movedAt.
	progress string
	movedAt  time.Time
}

// progressFields are the fields of INFO that change while a server saves, receives or loads data.
var progressFields = []string{
	"current_save_keys_processed", "master_sync_read_bytes", "loading_loaded_bytes", "rdb_saves", "aof_rewrites",
	"master_replid", "master_link_status",
}

func (s *restore) primaries() (all []*remote.Node) {
	for _, u := range s.uploads {
		all = append(all, u.fleet.primary)
	}
	return all
}

// holdWrites makes the primaries refuse writes, and starts tracking progress. The stall limit is --max-stall plus
// repl-diskless-sync-delay, for which a primary deliberately waits before a full sync.
func (s *restore) holdWrites(ctx context.Context) error {
	s.hold = &hold{limit: s.wait.maxStall, movedAt: time.Now()}
	for _, n := range s.primaries() {
		settings, _ := n.Record("CONFIG", "GET", "repl-diskless-sync-delay") // CONFIG may be switched off.
		s.hold.limit = max(s.hold.limit, s.wait.maxStall+time.Duration(settings.Int("repl-diskless-sync-delay"))*time.Second)
	}
	s.setReplicasPatience(min(remote.AnswerMax, max(s.wait.maxStall/2, time.Second)))
	return s.onAll((*upload).holdWrites)(ctx)
}

// setReplicasPatience sets the replicas' command timeout, so that one query to a frozen replica cannot outlast a short
// --max-stall. 0 restores the default.
func (s *restore) setReplicasPatience(patience time.Duration) {
	for _, u := range s.uploads {
		for _, n := range u.fleet.replicas {
			n.Patience = patience
		}
	}
}

// checkProgress fails if nothing has advanced for s.hold.limit while writes are held. It refreshes only the primaries'
// INFO, since the waiting steps refresh the replicas'.
func (s *restore) checkProgress() error {
	if s.hold == nil {
		return nil
	}
	if err := remote.Each(s.primaries(), (*remote.Node).Refresh); err != nil {
		return err
	}
	marks := []string{strconv.FormatInt(s.ui.Metered(), 10)}
	for _, u := range s.uploads {
		marks = append(marks, u.status["state"], u.status["keys"])
		for _, n := range u.fleet.servers() {
			for _, field := range progressFields {
				marks = append(marks, n.Info[field])
			}
		}
	}
	if progress := strings.Join(marks, " "); progress != s.hold.progress {
		s.hold.progress = progress
		s.hold.movedAt = time.Now()
	}
	if time.Since(s.hold.movedAt) > s.hold.limit {
		return retry.Finalf("%w, and nothing has advanced for %s", errStalled, s.hold.limit)
	}
	return nil
}
