package main

import (
	"errors"
	"fmt"
)

const (
	// crampedBytes is room for small files, but not for a copy of the old data.
	crampedBytes = oldKeys * valueBytesMin / 2
	// endlessKeyDelayMicros stretches a full sync to two minutes, which is longer than a trial waits for writes.
	endlessKeyDelayMicros = 120_000_000 / oldKeys
)

// syncBreakages strike one replica, because the other must acknowledge the writes that overflow the backlog.
var syncBreakages = []*breakage{
	{name: "sync-succeeds", apply: resyncing(1, spare), scopes: oneReplica},
	{
		name: "sync-no-room", install: giveServersDisks, apply: resyncing(2, crampDisk),
		scopes: oneReplica, needs: needsPowerCuts,
	},
	{
		name: "sync-read-only", install: giveServersDisks, apply: resyncing(2, abortDisk),
		scopes: oneReplica, needs: needsPowerCuts,
	},
	// Under appendfsync always, the replica may hang before it has asked for its sync.
	{name: "sync-disk-hangs", apply: resyncing(0, hangDisk), scopes: oneReplica, needs: needsStrace},
	{name: "sync-buffer-limit", apply: overflowSyncBuffer, scopes: oneReplica, stopsSyncs: true},
}

// resyncing returns an action that makes the struck replica need a full sync, and applies harm to it before it can ask
// for one. The action waits until the primary has begun that many tries.
func resyncing(tries int, harm processAction) action {
	return func(t *trial, struck []*machine) error {
		replica := struck[0]
		before, err := fullSyncs(t.first.server)
		replica.server.Freeze()
		err = errors.Join(err, t.outrun(replica), harm(t, replica.server))
		replica.server.Thaw()
		if err != nil {
			return err
		}
		return t.await(patience, func() error {
			now, err := fullSyncs(t.first.server)
			if err == nil && now-before < tries && replica.server.Running() {
				return fmt.Errorf("the primary has begun %d of %d full syncs", now-before, tries)
			}
			return err
		})
	}
}

func spare(*trial, *process) error { return nil }

func crampDisk(_ *trial, server *process) error {
	d := diskOf(server)
	return errors.Join(d.Sync(), d.Cramp(crampedBytes))
}

// overflowSyncBuffer makes a full sync from any server so slow that the clients' writes exceed the output buffer limit
// before it ends, and makes the struck replica need one.
func overflowSyncBuffer(t *trial, struck []*machine) error {
	limit := setting("rdb-key-save-delay", endlessKeyDelayMicros, "client-output-buffer-limit", "replica 0 16kb 2")
	shrink := setting("repl-backlog-size", "16kb") // A server raises the limit to the size of its backlog.
	if err := errors.Join(limit(t, t.machines), shrink(t, t.copies[:1])); err != nil {
		return err
	}
	return resyncing(2, spare)(t, struck)
}
