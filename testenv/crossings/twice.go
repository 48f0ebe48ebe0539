package main

import "fmt"

// This file has the events that strike a second time, when the fleet still bears the marks of the first.

// crashTwice kills the primary, and kills its successor as soon as the first has rejoined.
func crashTwice(t *trial) error {
	t.first.server.Kill()
	t.observeService("after the first crash", true)
	if err := t.first.server.Start(); err != nil {
		return err
	}
	if !t.recovers("after the first crash") {
		return nil
	}
	t.observeService("before the second crash", true)
	t.say("killing %s", t.copies[0].Name)
	t.copies[0].server.Kill()
	return nil
}

// stallTwice freezes the primary for long enough to be replaced. It freezes the next primary as soon as that serves,
// whether or not the first has caught up.
func stallTwice(t *trial) error {
	t.stall(t.first)
	pause(t.ctx, loadTime)
	t.observeService("after the first stall", true)
	return t.await(patience, func() error {
		primary, err := t.topology.locate()
		if err == nil {
			t.stall(primary)
		}
		return err
	})
}

func (t *trial) stall(m *machine) {
	t.say("freezing %s", m.Name)
	m.server.Freeze()
	pause(t.ctx, holdTime)
	m.server.Thaw()
}

// recovers waits until the fleet is whole, between two steps of an event. If it reports false, the trial has failed.
func (t *trial) recovers(when string) bool {
	err := t.await(recoveryMax, t.whole)
	if err != nil {
		t.check(checkRecovery, fmt.Errorf("%s: %w", when, err))
	}
	return err == nil
}
