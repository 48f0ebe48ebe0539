package main

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"valkey/internal/slot"
	"valkey/testenv/ha"
	"valkey/testenv/lab"
	"valkey/testenv/traffic"
)

const (
	movingOut    = "moving-out"
	movingIn     = "moving-in"
	adoption     = "adoption"
	shardRemoval = "shard-remove"
)

func (s *state) isMove() bool { return s.name == movingOut || s.name == movingIn }

// shardsAtRest reports whether the trial runs a strict cluster in which no slot move is under way before the trial's
// event.
func (c crossing) shardsAtRest() bool { return c.mode == strictCluster && !c.state.isMove() }

// canBeMoving reports whether trial c can start with a slot move under way. Eviction rules that out, because the slot
// might not fit into the target's maxmemory.
func canBeMoving(c crossing) bool { return c.mode == strictCluster && !c.feature.evicts }

// canMoveFreely reports whether trial c can have an event that needs a slot move to succeed and creates its own faults.
// It excludes the state nearlyFull, because a slot that takes most of maxmemory may not fit into its target along with
// the move's buffers.
func canMoveFreely(c crossing) bool {
	return c.shardsAtRest() && canBeMoving(c) && !c.state.fault && c.state.name != nearlyFull
}

func (t *trial) shards() *shardedFleet { return t.topology.(*shardedFleet) }

// giveTargetsRoom lifts the other shards' maxmemory if the slot nearly fills its own. The slot keeps growing, so on a
// slow machine it would outgrow an equal limit, and its move would rightly be refused.
func (t *trial) giveTargetsRoom() error {
	return lab.Each(t.machines, func(m *machine) (err error) {
		if t.state.name == nearlyFull && !slices.Contains(t.copies, m) {
			_, err = m.server.ask("CONFIG", "SET", "maxmemory", 0)
		}
		return err
	})
}

// beginMovingOut makes the initial primary the source of a slowed-down slot move.
func beginMovingOut(t *trial) error { return t.beginLongMove(t.shards().home, t.shards().away) }

// beginMovingIn makes the initial primary the target of a slowed-down slot move.
func beginMovingIn(t *trial) error {
	f := t.shards()
	if err := f.move(f.home, f.away); err != nil {
		return err
	}
	return t.beginLongMove(f.away, f.home)
}

// beginLongMove starts a slowed-down move of the slot, and returns when the target has some of the keys.
func (t *trial) beginLongMove(from, to *ha.Fleet) error {
	source, err1 := from.Leading()
	target, err2 := to.Leading()
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	if _, err := t.machineOf(source).server.ask("CONFIG", "SET", "rdb-key-save-delay", keyDelayMicros); err != nil {
		return err
	}
	if err := t.await(patience, func() error { return ha.BeginMove(source, target, theSlot) }); err != nil {
		return err
	}
	return t.await(patience, func() error {
		server := t.machineOf(target).server
		keys, err1 := server.ask("CLUSTER", "COUNTKEYSINSLOT", theSlot.First)
		info, err2 := server.info()
		if keys == "0" || info["shard_importing_slots"] != "1" {
			return errors.Join(err1, err2, errors.New("the target receives no keys"))
		}
		return errors.Join(err1, err2)
	})
}

// adopt runs `shard adopt`, which turns a fleet that is configured for sharding into the only shard of a cluster.
func adopt(t *trial) error {
	t.judgeRequest(t.task("shard", "adopt", ha.Name, "--yes"), func(server *process) (bool, error) {
		reply, err := server.ask("CLUSTER", "SLOTS")
		if traffic.ErrorCode(err) == "ERR" {
			return false, nil
		}
		return strings.HasPrefix(reply, fmt.Sprintf("[[0 %d ", slot.Count-1)), err
	})
	return nil
}

// removeShard runs `shard remove`, which moves the home shard's slots away. The shard's servers keep running.
func removeShard(t *trial) error {
	if err := t.giveTargetsRoom(); err != nil {
		return err
	}
	f := t.shards()
	refusal := t.task("shard", "remove", f.home.Name(), "--yes")
	if refusal == nil {
		f.cluster.Shards = []*ha.Fleet{f.away}
		t.copies = f.members(f.away)
	}
	t.judgeRequest(refusal, nil)
	return nil
}

// replaceMachine restarts the primary with an empty disk, and so with a new node id on the cluster bus. The slot must
// then be able to move out of its shard and back.
func replaceMachine(t *trial) error {
	server := t.first.server
	server.Kill()
	if err := errors.Join(erase(server), server.Start()); err != nil {
		return err
	}
	if err := t.await(recoveryMax, t.whole); err != nil {
		t.check(checkRecovery, err)
		return nil
	}
	f := t.shards()
	err := f.move(f.home, f.away)
	if err == nil {
		err = f.move(f.away, f.home)
	}
	t.judgeRequest(err, nil)
	return nil
}

// restoreOldFolders moves the slot to the other shard, and then restarts the original shard from old copies of its
// folders, according to which it still owns the slot.
func restoreOldFolders(t *trial) error {
	f := t.shards()
	home := f.members(f.home)
	old := func(m *machine) string { return m.server.Dir + ".old" }
	for _, m := range home {
		m.server.Freeze()
		err := os.CopyFS(old(m), os.DirFS(m.server.Dir))
		m.server.Thaw()
		if err != nil {
			return err
		}
	}
	if err := t.moveAwayUnderLoad(); err != nil {
		return err
	}
	for _, m := range home {
		m.server.Kill()
	}
	for _, m := range home {
		dir := m.server.Dir
		if err := errors.Join(os.RemoveAll(dir), os.Rename(old(m), dir), m.server.Start()); err != nil {
			return err
		}
	}
	return t.forceIfAdvised()
}

// forceStaleReplica moves the slot out of its shard while one replica is down. Then the primary goes down and the other
// replica loses its disk, so only FAILOVER FORCE can give that shard a primary.
func forceStaleReplica(t *trial) error {
	t.victim.server.Kill()
	if err := t.moveAwayUnderLoad(); err != nil {
		return err
	}
	home := t.shards().members(t.shards().home)
	for _, m := range home {
		m.server.Kill()
	}
	other := home[slices.IndexFunc(home, func(m *machine) bool { return m != t.first && m != t.victim })]
	if err := errors.Join(erase(other.server), other.server.Start(), t.victim.server.Start()); err != nil {
		return err
	}
	return t.forceIfAdvised()
}

// erase empties the data folder of a server that is down.
func erase(server *process) error {
	return errors.Join(os.RemoveAll(server.Dir), os.Mkdir(server.Dir, 0o755))
}

// moveAwayUnderLoad moves the slot to the other shard, and returns when that shard has writes that the home shard never
// had. It cuts the bus between the shards, so that gossip cannot later tell a rolled-back home shard about the move.
func (t *trial) moveAwayUnderLoad() error {
	f := t.shards()
	if err := t.await(patience, t.clients.tryService); err != nil {
		return err
	}
	if err := f.move(f.home, f.away); err != nil {
		return err
	}
	home, away := hostsOf(f.members(f.home)), hostsOf(f.members(f.away))
	if err := errors.Join(lab.DropCalls(home, away, busPort), lab.DropCalls(away, home, busPort)); err != nil {
		return err
	}
	return t.await(patience, t.clients.tryService)
}

// forceIfAdvised waits until the slot's original shard has a primary that takes commands, and sends FAILOVER FORCE if
// CKQUORUM advises it. Meanwhile new clients keep asking that shard for the slot.
func (t *trial) forceIfAdvised() error {
	home, sentinel := t.shards().home, t.first.sentinel
	t.check(checkRecovery, t.await(recoveryMax, func() error {
		_ = t.clients.tryService() // The journal records the outcome.
		if slices.ContainsFunc(t.shards().members(home), (*machine).leads) {
			return nil
		}
		advice, err := sentinel.ask("SENTINEL", "CKQUORUM", home.Name())
		if err != nil {
			advice = err.Error()
		}
		if strings.Contains(advice, "FORCE") {
			_, err := sentinel.ask("SENTINEL", "FAILOVER", home.Name(), "FORCE")
			t.say("FORCE: %v, after: %s", err, advice)
		}
		return fmt.Errorf("the shard has no primary, and CKQUORUM says: %s", advice)
	}))
	return nil
}
