package tasks

import (
	"cmp"
	"context"
	"errors"
	"slices"
)

// syncsMax is how many full syncs each replica may need for the restored data. Writes are held back meanwhile.
const syncsMax = 3

// laggard is a replica that lacks the restored data.
type laggard struct {
	*node
	cause  error
	isFull bool  // Its disk cannot take the data, so waiting is of no use.
	free   int64 // A full disk has so many bytes left.
}

// awaitCopies waits for as long as a full sync makes progress, but not for one after the other. Replicas that do not
// get the data are left out, if the fleet can serve without them.
func (u *upload) awaitCopies(ctx context.Context) error {
	f := u.fleet
	if err := f.primary.refresh(); err != nil {
		return err
	}
	limit := f.primary.info.Int("sync_full") + syncsMax*int64(len(f.replicas))
	err := u.settle(ctx, func() error {
		if err := u.checkHistory(); err != nil {
			return err
		}
		u.findLaggards()
		err := u.obstacleOfLaggards()
		if err != nil && f.primary.info.Int("sync_full") > limit {
			return final("full syncs keep failing: %w; see its log", err)
		}
		return err
	})
	if err != nil && (ctx.Err() != nil || !u.leaveOutLaggards()) {
		return err
	}
	return u.writeFiles(ctx, f.primary)
}

func (u *upload) checkHistory() error {
	f := u.fleet
	if err := f.checkPrimary(); err != nil {
		return err
	}
	if len(f.replicas) > 0 && positionOf(f.primary).id != u.status["replid"] {
		return final("%s no longer has the restored history", f.primary)
	}
	return nil
}

func (u *upload) findLaggards() {
	u.laggards = nil
	for _, n := range u.fleet.replicas {
		l := laggard{node: n, cause: u.fleet.checkReplica(n)}
		if l.cause == nil {
			continue
		}
		// A sync that is under way has used some of the space, and one that has succeeded needs no more.
		isWaiting := n.info["master_sync_in_progress"] == "0" && n.info["master_replid"] != u.status["replid"]
		if isWaiting && !n.suspect {
			free, err := n.repeatable("LOADRDB", spaceForData)
			if l.isFull = err == nil && free.Int != noLimit && free.Int < u.input.Bytes; l.isFull {
				l.free = free.Int
				l.cause = errors.New(describeRoom(n.String(), free.Int, u.input.Bytes))
			}
		}
		u.laggards = append(u.laggards, l)
	}
}

// obstacleOfLaggards prefers a replica that is on its way, as the wait continues for that one.
func (u *upload) obstacleOfLaggards() error {
	var hopeful, hopeless error
	for _, l := range u.laggards {
		if _, busy := errors.AsType[busyError](l.cause); busy {
			return l.cause
		}
		if l.isFull {
			hopeless = finalError{errors.Join(hopeless, l.cause)}
		} else {
			hopeful = l.cause
		}
	}
	return cmp.Or(hopeful, hopeless)
}

// leaveOutLaggards reports whether the restore can go on without them. At least one replica must have the data.
func (u *upload) leaveOutLaggards() bool {
	if len(u.laggards) == 0 || u.refresh() != nil || u.checkHistory() != nil || u.copies() < max(u.copiesForWrites(), 1) {
		return false
	}
	for _, l := range u.laggards {
		u.leaveOut(l.node, "lacks the restored data")
		u.say("Note: %s is left out, and takes a full sync when it can: %v", l.target.Address(), l.cause)
		u.fleet.replicas = slices.DeleteFunc(u.fleet.replicas, func(n *node) bool { return n == l.node })
	}
	u.laggards = nil
	return true
}

// copies counts the replicas that have the restored data.
func (u *upload) copies() int64 { return int64(len(u.fleet.replicas) - len(u.laggards)) }

func (u *upload) copiesForWrites() int64 {
	needed, _ := replicasForWrites(u.fleet.primary) // CONFIG may be switched off.
	return max(needed, u.fleet.primary.info.Int("min_sync_replicas"))
}

// checkStranded says why writes cannot resume on the restored data: they need replicas that have no room for the
// data. Such a replica counts as good for a moment after each full sync, so a write that succeeds proves nothing. A
// strict fleet is never stranded, since its sentinels fail over to the former data.
func (u *upload) checkStranded() error {
	full := slices.DeleteFunc(slices.Clone(u.laggards), func(l laggard) bool { return !l.isFull })
	if len(full) == 0 || u.fleet.primary.info.Int("min_sync_replicas") > 0 {
		return nil
	}
	if needed := u.copiesForWrites(); int64(len(u.fleet.replicas)-len(full)) < needed {
		return final("%s needs %s with the data: make room on their disks, or lower min-replicas-to-write",
			u.fleet.primary, counted(needed, "replica"))
	}
	return nil
}
