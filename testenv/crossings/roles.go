package main

import (
	"errors"
	"fmt"

	"valkey/testenv/ha"
)

// Under the recovery time, a machine that stalls for under a second causes a failover. That must cost clients nothing,
// and no check allows for it. But a trial has chosen its victims by their roles, so it hands the role back.

// writeTries is how often the trial sends its own data if failovers interrupt it.
const writeTries = 3

// stateStrikesPrimary reports whether a failover is a proper answer to the trial's state.
func (t *trial) stateStrikesPrimary() bool {
	return t.state.fault && t.victim == t.first || t.state.name == otherSettings
}

// reinstate makes t.first the primary of a strict fleet again, if it has been replaced.
func (t *trial) reinstate() error {
	if !t.mode.isStrict() || t.first.leads() {
		return nil
	}
	t.say("%s has lost its role unplanned, and gets it back", t.first.Name)
	return t.await(recoveryMax, func() error {
		if !t.first.leads() {
			_, err := t.first.sentinel.ask("SENTINEL", "FAILOVER", ha.Name, "COORDINATED", "TO", t.first.server.node.Addr)
			return errors.Join(err, fmt.Errorf("%s is not the primary", t.first.Name))
		}
		if t.isSteady() {
			return t.whole()
		}
		return nil
	})
}

// write sends commands to t.first. If that loses its role meanwhile, they are all sent again.
func (t *trial) write(commands ...command) error {
	for try := 1; ; try++ {
		err := t.first.server.sendInBatches(commands)
		if err == nil || try == writeTries || !t.mode.isStrict() || t.first.leads() {
			return err
		}
		if err := t.reinstate(); err != nil {
			return err
		}
	}
}
