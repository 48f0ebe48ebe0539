package main

import (
	"errors"
	"time"

	"valkey/testenv"
)

// This file has the events in which a server may hold writes for longer than a repeater waits.

const (
	pauseTime = 1500 * time.Millisecond
	// lateTime is how long a new primary is left without a replica. Ours holds writes for up to two seconds then.
	lateTime = 1200 * time.Millisecond
)

func pauseWrites(t *trial) error {
	var primary *machine // A primary whose disk is slow may have handed its role over.
	if err := t.await(patience, func() (err error) {
		if primary, err = t.topology.locate(); err == nil {
			_, err = primary.server.ask("CLIENT", "PAUSE", patience.Milliseconds(), "WRITE")
		}
		return err
	}); err != nil {
		return err
	}
	t.held.From = t.now()
	pause(t.ctx, pauseTime)
	t.held.Until = t.now()
	pause(t.ctx, loadTime) // The server needs time to notice the connections that have just been closed.
	if t.dropsAbandoned() && !primary.isPrimary() {
		return errors.New("the primary has changed during the pause, so writes were not held")
	}
	return t.await(patience, func() error {
		_, err := primary.server.ask("CLIENT", "UNPAUSE")
		return err
	})
}

func requireReplica(t *trial) error { return t.setEverywhere("min-replicas-to-write", 1) }

// crashWithLateReplica kills the primary while one replica is frozen, so that the successor has no replica at first.
func crashWithLateReplica(t *trial) error {
	late, successor := t.copies[1], t.copies[2]
	late.server.Freeze()
	t.first.server.Kill()
	err := testenv.PollEvery(t.ctx, recoveryMax, trafficPause, func() error {
		if !successor.isPrimary() {
			return errors.New("the replica that answers has not been promoted")
		}
		return nil
	})
	pause(t.ctx, lateTime)
	late.server.Thaw()
	if err != nil {
		t.check(checkService, err)
		return nil
	}
	// The sentinels would send this too, but at a time of their choice. They may also close the connection meanwhile.
	return t.await(patience, func() error {
		_, err := late.server.ask("REPLICAOF", successor.IP.String(), serverPort)
		return err
	})
}
