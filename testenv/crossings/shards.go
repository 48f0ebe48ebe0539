package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"valkey/internal/slot"
	"valkey/testenv/ha"
)

// theSlot is the slot that holds all keys of a trial.
var theSlot = slot.Range{First: slot.Of([]byte(tag)), Last: slot.Of([]byte(tag))}

// shardedFleet is a strict cluster of two shards. The home shard is a sentinelFleet, and owns theSlot at first. The
// away shard runs on three more machines, which have no sentinels.
type shardedFleet struct {
	*sentinelFleet
	home, away *ha.Fleet
	cluster    ha.StrictCluster
}

// canBeSharded reports whether the trial's other settings allow a strict cluster. Shards need append-only files.
func (c crossing) canBeSharded() bool {
	return c.persistence.hasLog()
}

func newShardedFleet(t *trial) (topology, error) {
	first, err := t.addSentinelFleet()
	if err != nil {
		return nil, err
	}
	o := first.view.Options
	away := &ha.Fleet{Shard: ha.ShardName(1), Options: o, Sentinels: first.view.Sentinels}
	for range fleetSize {
		m, err := t.addMachine()
		if err != nil {
			return nil, err
		}
		away.Servers = append(away.Servers, m.server.node)
		if err := m.server.configure(o.ServerConfig(m.server.node, away.Servers[0])); err != nil {
			return nil, err
		}
	}
	for _, m := range t.copies {
		err = errors.Join(err, m.sentinel.configure(t.watchConfig(away)))
	}
	f := &shardedFleet{sentinelFleet: first, home: &first.view, away: away}
	f.cluster.Shards = []*ha.Fleet{f.away, f.home} // home comes second, because theSlot is in the upper half of the slots.
	return f, err
}

func (f *shardedFleet) form() error {
	if err := errors.Join(f.away.AwaitReplicas(f.t.ctx), f.sentinelFleet.form()); err != nil {
		return err
	}
	return f.cluster.Form(f.t.ctx)
}

func (f *shardedFleet) whole() ([]*machine, error) {
	if err := f.cluster.Whole(); err != nil {
		return nil, err
	}
	owner, err := f.cluster.Owner(tag)
	if err != nil {
		return nil, err
	}
	primary, err := owner.Leading()
	if err != nil {
		return nil, err
	}
	members, i := f.members(owner), slices.Index(owner.Servers, primary)
	return slices.Concat(members[i:], members[:i]), nil
}

func (f *shardedFleet) members(s *ha.Fleet) (members []*machine) {
	for _, n := range s.Servers {
		members = append(members, f.t.machineOf(n))
	}
	return members
}

// locate tries the slot's original shard first, so that clients write there, and expose the bug, if that shard ever
// serves the slot after giving it away.
func (f *shardedFleet) locate() (*machine, error) { return f.t.locateOwner() }

func (f *shardedFleet) move(from, to *ha.Fleet) error {
	ctx, cancel := context.WithTimeout(f.t.ctx, patience)
	defer cancel()
	err := f.cluster.Move(ctx, from, to, theSlot)
	if err == nil {
		f.t.copies = f.members(to)
	}
	return err
}

// keysInSlot counts the keys in theSlot. Unlike INFO, it includes the keys that a move's target hides until the move is
// decided.
func keysInSlot(server *process) (int, error) {
	reply, err := server.ask("CLUSTER", "COUNTKEYSINSLOT", theSlot.First)
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(reply)
}

// copiesKept returns an error unless at least one of the two shards has the keys that were written before the first
// fault. Either shard will do, since a slot move may have succeeded or failed.
func (f *shardedFleet) copiesKept() error {
	atHome, away := keptOn(f.members(f.home), keysInSlot), keptOn(f.members(f.away), keysInSlot)
	if atHome != nil && away != nil {
		return fmt.Errorf("in neither shard: %w; %w", atHome, away)
	}
	return nil
}
