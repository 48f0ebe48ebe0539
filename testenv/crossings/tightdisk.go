package main

import (
	"errors"
	"fmt"
	"strconv"
)

const (
	tightValueBytes = 16 << 10
	// tightSpareBytes is the room for small files, and beside each copy of the old data for the clients' writes.
	tightSpareBytes = 1536 << 10
)

// tightCopies is how many times Valkey has the old data on its disk at most, when full syncs use no disk. A dump is
// written beside the previous one. An AOF holds the data and its refresh, and a new base is written beside those.
var tightCopies = map[persistence]int{noFiles: 0, snapshots: 2, aofEverysec: 3, aofAlways: 3}

// canBeTight reports whether tightCopies holds for trial c. It does not cover what Valkey lacks, or a cache.
func canBeTight(c crossing) bool {
	return !c.mode.isStrict() && c.event.name != restoration && !c.feature.evicts
}

func giveTightDisks(t *trial) (err error) {
	size := tightCopies[t.persistence]*(oldKeys*tightValueBytes+tightSpareBytes) + tightSpareBytes
	for _, m := range t.machines {
		err = errors.Join(err, t.limitDisk(m, size), m.server.configure("repl-diskless-load swapdb\n"))
	}
	return err
}

// refreshDuringSync writes all old strings again while a replica takes a full sync, which must succeed at the first
// try. The primary has to keep the overwritten values somewhere until it has sent them.
func refreshDuringSync(t *trial) error {
	before, err := fullSyncs(t.first.server)
	if err != nil {
		return err
	}
	if err := beginLongSync(t); err != nil {
		return err
	}
	t.victim.server.Freeze() // On a busy machine the sync would otherwise outrun the writes.
	t.check(checkService, t.write(t.state.data.commands()[:oldKeys]...))
	t.victim.server.Thaw()
	if err := endDelays(t); err != nil || !t.recovers("after the full sync") {
		return err
	}
	after, err := fullSyncs(t.first.server)
	if after > before+1 {
		t.check(checkSync, fmt.Errorf("one replica has needed %d full syncs", after-before))
	}
	return errors.Join(err, t.awaitCopies(tag+"refreshed"))
}

// fullSyncs returns how many full syncs a server has begun to send since its start.
func fullSyncs(server *process) (int, error) {
	info, err := server.info()
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(info["sync_full"])
}
