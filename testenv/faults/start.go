package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
	"valkey/testenv/lab"
)

const (
	askMax = 5 * time.Second
	// lookEvery paces the polls of a fleet's health, each of which takes dozens of connections.
	lookEvery = 250 * time.Millisecond
)

// start returns when the fleet is whole, and its primary is on the first machine.
func (s *site) start(ctx context.Context) error {
	startFleet := s.startFleet
	if s.isStockCluster() {
		startFleet = s.startStockCluster
	}
	if err := startFleet(ctx); err != nil {
		return err
	}
	if s.subject.isFull {
		if err := s.fill(); err != nil {
			return err
		}
	}
	if err := lab.Each([]*machine{s.application, s.producers}, (*machine).start); err != nil {
		return err
	}
	return s.awaitFleetFronts(ctx)
}

func (s *site) startFleet(ctx context.Context) error {
	if err := lab.Each(s.dataMachines(), func(m *machine) error { return m.server.Start() }); err != nil {
		return err
	}
	if err := s.view.AwaitReplicas(ctx); err != nil {
		return err
	}
	if err := lab.Each(s.fleet, (*machine).start); err != nil {
		return err
	}
	if s.cell.place.hasShards() {
		if err := s.grow(ctx); err != nil {
			return err
		}
	}
	return testenv.PollEvery(ctx, testenv.Patience, lookEvery, s.arrange)
}

// whole returns an error unless every shard is healthy. Slots may be moving.
func (s *site) whole() error {
	if s.isStockCluster() {
		return s.slotsSettled() // Its nodes agree again right after each move.
	}
	for _, f := range s.cluster.Shards {
		if _, err := f.Healthy(); err != nil {
			return err
		}
	}
	return nil
}

// arrange returns an error until the fleet is whole, and the roles are where [site.target] expects them. The leader
// shares the primary's machine, which is the harder case, unless it is itself the place of the fault.
func (s *site) arrange() error {
	if err := errors.Join(s.whole(), s.shardsInPlace()); err != nil {
		return err
	}
	if s.subject.isStock() { // It has no leader between failovers.
		return nil
	}
	wanted := s.view.Sentinels[0]
	if s.cell.place.ofThree() == leader {
		wanted = s.view.Sentinels[slices.Index(s.fleet, s.target(s.cell.place).machines[0])]
	}
	if leading, _ := s.view.Leader(); leading == wanted {
		return nil
	}
	id, err := ha.Ask(wanted, askMax, "SENTINEL", "MYID")
	if err == nil {
		_, err = ha.Ask(wanted, askMax, "SENTINEL", "QUORUM", "TRANSFER-LEADER", id)
	}
	return errors.Join(fmt.Errorf("%s does not lead", wanted.Name), err)
}

// awaitWhole starts whatever has ended, as often as that takes.
func (s *site) awaitWhole(ctx context.Context) error {
	return testenv.PollEvery(ctx, testenv.Patience, lookEvery, func() error {
		if err := lab.Each(s.machines(), (*machine).start); err != nil {
			return err
		}
		return s.whole()
	})
}
