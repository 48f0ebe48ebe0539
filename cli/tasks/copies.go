package tasks

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"valkey/cli/dumps"
	"valkey/cli/remote"
	"valkey/cli/report"
	"valkey/cli/retry"
	"valkey/cli/sentinels"
)

// syncsMax is how many full syncs per replica a restore tolerates before it gives up, since writes are refused
// meanwhile.
const syncsMax = 3

// laggard is a replica that lacks the restored data.
type laggard struct {
	*remote.Node
	cause error
	// isFull is set if the replica's disk cannot hold the data, so waiting is of no use.
	isFull bool
	// free is the replica's free disk space in bytes, if isFull is set.
	free int64
}

// awaitCopies waits until the replicas and the primary's files have the restored data. It waits as long as a full sync
// makes progress, but gives up on syncs that keep failing. Replicas that do not get the data are left out, if the fleet
// can serve without them.
func (u *upload) awaitCopies(ctx context.Context) error {
	f := u.fleet
	if err := f.primary.Refresh(); err != nil {
		return err
	}
	limit := f.primary.Info.Int("sync_full") + syncsMax*int64(len(f.replicas))
	err := u.wait.settle(ctx, func() error {
		if err := u.checkHistory(); err != nil {
			return err
		}
		u.findLaggards()
		err := u.obstacleOfLaggards()
		if err != nil && f.primary.Info.Int("sync_full") > limit {
			return retry.Finalf("full syncs keep failing: %w; see its log", err)
		}
		return err
	})
	if err != nil && (ctx.Err() != nil || !u.leaveOutLaggards()) {
		return err
	}
	return writeFiles(ctx, u.wait, f.primary)
}

func (u *upload) checkHistory() error {
	f := u.fleet
	if err := f.checkPrimary(); err != nil {
		return err
	}
	if len(f.replicas) > 0 && dumps.PositionOf(f.primary).ID != u.status["replid"] {
		return retry.Finalf("%s no longer has the restored history", f.primary)
	}
	return nil
}

func (u *upload) findLaggards() {
	u.laggards = nil
	for _, n := range u.fleet.replicas {
		l := laggard{Node: n, cause: u.fleet.checkReplica(n)}
		if l.cause == nil {
			continue
		}
		// Check the disk only between syncs: a running one has used up some space, and a finished one needs no more.
		isWaiting := n.Info["master_sync_in_progress"] == "0" && n.Info["master_replid"] != u.status["replid"]
		if isWaiting && !n.Suspect {
			free, err := n.Repeatable("LOADRDB", spaceForData)
			if l.isFull = err == nil && free.Int != noLimit && free.Int < u.input.Bytes; l.isFull {
				l.free = free.Int
				l.cause = errors.New(describeRoom(n.String(), free.Int, u.input.Bytes))
			}
		}
		u.laggards = append(u.laggards, l)
	}
}

// obstacleOfLaggards returns why some replica still lacks the restored data, or nil. It prefers the error of a replica
// that is syncing, which extends the wait. The error ends the wait only if all those replicas have full disks.
func (u *upload) obstacleOfLaggards() error {
	var hopeful, hopeless error
	for _, l := range u.laggards {
		if retry.IsBusy(l.cause) {
			return l.cause
		}
		if l.isFull {
			hopeless = retry.Final(errors.Join(hopeless, l.cause))
		} else {
			hopeful = l.cause
		}
	}
	return cmp.Or(hopeful, hopeless)
}

// leaveOutLaggards excludes the laggards from the task, and reports true, if enough replicas have the restored data: as
// many as writes need, and at least one unless the primary may serve alone.
func (u *upload) leaveOutLaggards() bool {
	if len(u.laggards) == 0 || u.refresh() != nil || u.checkHistory() != nil {
		return false
	}
	if u.copies() < u.copiesForWrites() || u.copies() == 0 && !sentinels.MayServeAlone(u.fleet.record) {
		return false
	}
	for _, l := range u.laggards {
		u.dir.leaveOut(l.Node, "lacks the restored data")
		u.ui.Say("Note: %s is left out, and takes a full sync when it can: %v", l.Target.Address(), l.cause)
		u.fleet.replicas = slices.DeleteFunc(u.fleet.replicas, func(n *remote.Node) bool { return n == l.Node })
	}
	u.laggards = nil
	return true
}

// copies counts the replicas that have the restored data.
func (u *upload) copies() int64 { return int64(len(u.fleet.replicas) - len(u.laggards)) }

func (u *upload) copiesForWrites() int64 {
	// CONFIG may be disabled on the server. An error then leaves only the number from INFO.
	mayRunAlone := sentinels.MayServeAlone(u.fleet.record)
	needed, _ := replicasForWrites(u.fleet.primary, mayRunAlone)
	if mayRunAlone {
		return needed
	}
	return max(needed, u.fleet.primary.Info.Int("min_sync_replicas"))
}

// checkStranded fails if writes cannot resume after the restore, because they need replicas whose disks cannot hold the
// data. A test write would prove nothing, as the primary counts such a replica as good for a moment after each full
// sync. A fleet in strict mode always passes, since its sentinels fail over to the former data.
func (u *upload) checkStranded() error {
	full := slices.DeleteFunc(slices.Clone(u.laggards), func(l laggard) bool { return !l.isFull })
	if len(full) == 0 || u.fleet.primary.Info.Int("min_sync_replicas") > 0 {
		return nil
	}
	if needed := u.copiesForWrites(); int64(len(u.fleet.replicas)-len(full)) < needed {
		return retry.Finalf("%s needs %s with the data: make room on their disks, or lower min-replicas-to-write",
			u.fleet.primary, report.Count(needed, "replica"))
	}
	return nil
}
