package core_test

import (
	"testing"

	"valkey/server/cluster/core"
	"valkey/server/cluster/slotjob"
	"valkey/server/cluster/topology"
)

// move is a test cluster for slot moves. It has five shards, so that a majority of the voters is neither source nor
// target.
type move struct {
	*world
	source, target, sourceHeir, targetHeir *machine
}

func newMove(t *testing.T) move {
	t.Helper()
	w := newWorld(t, 1, layout{primaries: 5, replicas: 5, slots: 60, timeoutMs: timeoutMs})
	w.install()
	m := move{w, w.machines[0], w.machines[1], w.machines[5], w.machines[6]}
	w.referee.unvoted, w.keys = true, oldKeys
	m.source.setKeys(oldKeys)
	w.run(timeoutMs)
	return m
}

func (m move) awaitState(at *machine, state slotjob.State) {
	m.t.Helper()
	for end := m.ms + 5*timeoutMs; at.job == nil || at.job.State != state; m.run(1) {
		if m.ms > end {
			m.fail("the move does not reach the state %s at %s", state, at.name)
		}
	}
}

func (m move) wantKeys(least int64) {
	m.t.Helper()
	m.run(3 * timeoutMs)
	m.heal()
	if owner := m.ownerOfWatched(); owner.keys < min(least, m.keys) {
		m.fail("%s owns the slot with %d of %d keys", owner.name, owner.keys, m.keys)
	}
}

const allKeys = 2 * oldKeys

// TestAFailoverWaitsForTheEndOfAMove delays a slot move just before the target announces that it owns the slot, and
// starts a failover of the source meanwhile.
func TestAFailoverWaitsForTheEndOfAMove(t *testing.T) {
	for _, event := range incidents[:2] {
		m := newMove(t)
		m.target.lateUntilMs = m.ms + 800
		m.source.export(m.target)
		m.awaitState(m.source, slotjob.FailoverGranted)
		event.strike(m.source, m.sourceHeir)
		m.await("the replica takes over", 1500, func() bool { return m.sourceHeir.primary == nil })
		m.wantKeys(allKeys)
		if m.ownerOfWatched() != m.target {
			m.fail("the move must succeed too")
		}
	}
}

func TestNoMoveEndsDuringAFailover(t *testing.T) {
	for shard := range 2 {
		m := newMove(t)
		primary, heir := m.machines[shard], m.machines[5+shard]
		heir.order(topology.Order{Verb: topology.Failover})
		for !primary.holds {
			m.run(1)
		}
		heir.lateUntilMs = m.ms + 800
		m.source.export(m.target)
		m.wantKeys(allKeys)
		if heir.primary != nil || m.source.job.State != slotjob.Failed {
			m.fail("the failover must succeed, and the move fail")
		}
	}
}

func TestAMoveFailsUnlessAReplicaOfTheTargetHasTheKeys(t *testing.T) {
	hang := func(r *machine) { r.hang(5 * timeoutMs) }
	for _, trouble := range []func(*machine){(*machine).stop, (*machine).empty, hang} {
		m := newMove(t)
		trouble(m.targetHeir)
		m.source.export(m.target)
		m.awaitState(m.target, slotjob.Failed)
		if !m.logged(m.target, "has not received the keys") || m.logged(m.source, "Pausing writes") {
			m.fail("the move must name the replica, and hold no writer back")
		}
	}
}

// TestAReplicaHearsOfAMoveFromOthers cuts a replica off from both ends of a slot move, and then makes it take over.
func TestAReplicaHearsOfAMoveFromOthers(t *testing.T) {
	for shard := range 2 {
		m := newMove(t)
		primary, heir := m.machines[shard], m.machines[5+shard]
		heir.deafTo, heir.rejectedBy = m.target, m.source
		heir.closeLinksWith(m.source)
		m.source.export(m.target)
		m.awaitState(m.source, slotjob.Success)
		m.run(core.TickMs)
		primary.exit()
		m.await("the replica takes over", 3*timeoutMs, func() bool { return heir.primary == nil })
		if owns := heir.view.Owner(watchedSlot) == heir.view.Myself; owns != (heir == m.targetHeir) {
			m.fail("%s has inherited the slots from before the move", heir.name)
		}
		heir.deafTo, heir.rejectedBy = nil, nil
		m.wantKeys(oldKeys)
	}
}

func TestAPrimaryTellsItsHeirOfAMove(t *testing.T) {
	m := newMove(t)
	heir := m.sourceHeir
	heir.deafTo, heir.rejectedBy = m.target, m.source
	heir.closeLinksWith(m.source)
	m.source.export(m.target)
	m.awaitState(m.source, slotjob.Success)
	heir.rejectedBy = nil
	m.run(3 * core.TickMs)
	heir.order(topology.Order{Verb: topology.Failover})
	m.await("the replica takes over", 1000, func() bool { return heir.primary == nil })
	heir.deafTo = nil
	m.wantKeys(allKeys)
}

// TestASuccessorDoesNotTakeAMovedSlotBack elects the source's replica before it hears that a slot has moved key by key.
func TestASuccessorDoesNotTakeAMovedSlotBack(t *testing.T) {
	m := newMove(t)
	m.moveKeys(m.source, m.target)
	m.target.lateUntilMs = m.ms + 800
	m.orderShard(m.target, topology.SlotNode, m.target)
	m.source.order(topology.Order{Verb: topology.BumpEpoch}) // This gives the election a later epoch than the target's.
	m.run(2 * core.TickMs)
	m.sourceHeir.order(topology.Order{Verb: topology.Failover})
	m.wantKeys(allKeys)
}
