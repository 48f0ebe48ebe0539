package tasks

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"valkey/cli/dumps"
	"valkey/cli/remote"
	"valkey/cli/retry"
)

// This file makes a failed restore fall back to the pre-restore data, if writes need replicas whose disks cannot hold
// the restored data. It applies only outside strict mode; in strict mode the sentinels fall back by themselves.
// Lowering min-replicas-to-write would also let writes resume, but would acknowledge writes that the operator has
// chosen to refuse.

// logRoomMin is the free disk space below which a server with an AOF would refuse writes as soon as it became the
// primary.
const logRoomMin = 256 << 10

// canFallBack reports whether, after a failed restore, a forced failover to a replica with the pre-restore data would
// resume service and lose no acknowledged write. Every replica must qualify, since the sentinels may choose any of
// them.
func (u *upload) canFallBack() bool {
	isHeld := u.owner != nil && u.refresh() == nil
	mayBeChosen := func(n *remote.Node) bool { return n.Kind == "server" && !n.IsSilent() }
	if !isHeld || u.copies() > 0 || u.checkStranded() == nil || slices.ContainsFunc(u.dir.absent, mayBeChosen) {
		return false
	}
	return !slices.ContainsFunc(u.laggards, func(l laggard) bool { return !u.couldLeadWithFormerData(l) })
}

func (u *upload) couldLeadWithFormerData(l laggard) bool {
	if !l.isFull || l.Refresh() != nil || l.Info["aof_enabled"] == "1" && l.free < logRoomMin {
		return false
	}
	at := dumps.PositionOf(l.Node)
	return at.ID == u.heldAt.ID && at.Offset >= u.heldAt.Offset
}

// fallBack tries to fail over to a replica that still has the former data, and reports success. The old primary refuses
// writes until it has become a replica.
func (s *restore) fallBack(ctx context.Context) bool {
	u := s.uploads[0]
	if s.pausedAt.IsZero() || !u.canFallBack() { // Only a fleet under sentinels has its failovers paused.
		return false
	}
	s.ui.Say("      failing over to the former data")
	err := s.forceFailover()
	if err == nil {
		err = s.wait.within(ctx, s.wait.maxStall, u.checkFallenBack)
	}
	if err != nil {
		s.ui.Say("Note: the fleet has not returned to the former data: %v", err)
		return false
	}
	u.laggards = nil
	return true
}

// forceFailover sends SENTINEL FAILOVER FORCE, but only to a sentinel that has a majority. One without would respond by
// forming a new group.
func (s *restore) forceFailover() error {
	if err := s.lease.check(); err != nil {
		return err
	}
	v, err := s.dir.latestView(s.pauses[0])
	switch {
	case err != nil:
		return err
	case !v.confirmed:
		return errors.New(noMajority)
	}
	_, err = v.asked.Do("SENTINEL", "FAILOVER", s.pauses[0], "FORCE")
	return err
}

// checkFallenBack fails until a replica has become the primary, with the replication history from before the restore.
func (u *upload) checkFallenBack() error {
	_ = u.refresh() // Keep the upload alive, so that writes stay blocked until the failover closes its connection.
	f := u.fleet
	if err := remote.Each(f.servers(), (*remote.Node).Refresh); err != nil {
		return err
	}
	leads := func(n *remote.Node) bool { return n.Info["role"] == "master" }
	switch i := slices.IndexFunc(f.replicas, leads); {
	case i < 0 || leads(f.primary):
		return fmt.Errorf("%s is still a primary", f.primary)
	case f.replicas[i].Info["master_replid2"] != u.heldAt.ID:
		return retry.Finalf("%s leads with other data", f.replicas[i])
	}
	return nil
}
