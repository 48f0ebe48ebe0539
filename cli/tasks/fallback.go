package tasks

import (
	"context"
	"errors"
	"fmt"
	"slices"
)

// This file returns an asynchronous fleet to its former data, if its writes need replicas that have no room for the
// restored data. The sentinels do the same for a strict fleet. Lowering min-replicas-to-write would also end the stop,
// but would acknowledge writes that the operator has chosen to refuse.

// logRoomMin is the free space below which a server with an AOF would refuse writes as soon as it led.
const logRoomMin = 256 << 10

// canFallBack reports whether a forced failover would restore service, and lose no acknowledged write. Every replica
// has to be fit, since the sentinels choose among them.
func (u *upload) canFallBack() bool {
	isHeld := u.owner != nil && u.refresh() == nil
	mayBeChosen := func(n *node) bool { return n.kind == "server" && !n.isSilent() }
	if !isHeld || u.copies() > 0 || u.checkStranded() == nil || slices.ContainsFunc(u.absent, mayBeChosen) {
		return false
	}
	return !slices.ContainsFunc(u.laggards, func(l laggard) bool { return !u.couldLeadWithFormerData(l) })
}

func (u *upload) couldLeadWithFormerData(l laggard) bool {
	if !l.isFull || l.refresh() != nil || l.info["aof_enabled"] == "1" && l.free < logRoomMin {
		return false
	}
	at := positionOf(l.node)
	return at.id == u.heldAt.id && at.offset >= u.heldAt.offset
}

// fallBack reports whether a replica leads with the former data. Writes are held back until the primary follows it.
func (s *restore) fallBack(ctx context.Context) bool {
	u := s.uploads[0]
	if s.pausedAt.IsZero() || !u.canFallBack() { // Only a fleet under sentinels is paused.
		return false
	}
	s.say("      failing over to the former data")
	err := s.forceFailover()
	if err == nil {
		err = s.awaitWithin(ctx, s.maxStall, u.checkFallenBack)
	}
	if err != nil {
		s.say("Note: the fleet has not returned to the former data: %v", err)
		return false
	}
	u.laggards = nil
	return true
}

// forceFailover asks only a sentinel with a majority, since FORCE has any other form a new group.
func (s *restore) forceFailover() error {
	if err := s.lease.check(); err != nil {
		return err
	}
	v, err := s.latestView(s.pauses[0])
	switch {
	case err != nil:
		return err
	case !v.confirmed:
		return errors.New(noMajority)
	}
	_, err = v.asked.do("SENTINEL", "FAILOVER", s.pauses[0], "FORCE")
	return err
}

// checkFallenBack says why the fleet does not continue the former history yet.
func (u *upload) checkFallenBack() error {
	_ = u.refresh() // This keeps the hold alive until the failover closes its connection.
	f := u.fleet
	if err := each(f.servers(), (*node).refresh); err != nil {
		return err
	}
	leads := func(n *node) bool { return n.info["role"] == "master" }
	switch i := slices.IndexFunc(f.replicas, leads); {
	case i < 0 || leads(f.primary):
		return fmt.Errorf("%s is still a primary", f.primary)
	case f.replicas[i].info["master_replid2"] != u.heldAt.id:
		return final("%s leads with other data", f.replicas[i])
	}
	return nil
}
