package setaside

import (
	"errors"
	"math"
	"path"
	"slices"
	"time"

	"valkey/internal/vfs"
	"valkey/server/aof"
	"valkey/server/setaside/core"
)

// This file decides what gives way to what. From the most dispensable to the least:
//
//  1. the base of a replaced AOF that continues another;
//  2. AOFs that a rewrite has replaced, the oldest first;
//  3. AOFs that a restore has replaced;
//  4. set-aside items, unless the policy insists on them;
//  5. the files that the server needs in order to serve.
//
// Trim keeps the first three within the budget. No forecast can promise room, since data grows and others share the
// disk, so a write that finds the disk full also deletes what ranks below it, if that can help.

const (
	// restoredPast is the least time for which the AOF that a restore has replaced stays.
	restoredPast = 24 * time.Hour
	// yieldBytesMin is the least disk space for which a set-aside item is given up. Less would not save the server.
	yieldBytesMin = 1 << 20
)

// Trim deletes the replaced AOFs that are due, shrinks the rest to the budget, updates the Usage, and returns those
// that stay. It must not run while one is being made.
func (k *Keeper) Trim(now time.Time) (staying []Item, err error) {
	k.shrinking.Lock()
	defer k.shrinking.Unlock()
	p, f := k.Policy(), k.folderOn(k.disk)
	f.completeJoins()
	logs, err := f.Replaced()
	for _, it := range logs {
		if !now.Before(p.Due(it)) || f.isLeftover(it) {
			err = errors.Join(err, aof.RemoveReplaced(k.disk, it.Path))
		}
	}
	k.reserves.Shortfall(k.disk, p.Dir) // A reserve has to be seen before its disk is full.
	shortfall := k.reserves.Shortfall(k.disk, p.LogFolder)

	logs, _ = f.Replaced() // The first listing has reported any error.
	if !k.hasTrimmed {     // An earlier process has granted what is there.
		k.held, k.hasTrimmed = bytesOf(logs), true
	}
	room := k.room(p.LogFolder, logs)
	budget := room.ForReplaced(k.held, k.passing(now, room))
	if bytesOf(logs) > budget {
		err = errors.Join(err, k.shrink(logs, f.describe(logs, shortfall), budget))
		logs, _ = f.Replaced()
	}
	k.held = bytesOf(logs)
	k.NoteCut(f.syncCut(k.Usage().Cut, now.Add(-p.Past)))

	k.mu.Lock()
	defer k.mu.Unlock()
	k.mu.usage.ReplacedBytes = k.held
	k.mu.usage.RewrittenBytes = max(bytesOf(withReason(logs, core.Rewritten))-shortfall, 0)
	return logs, err
}

// passing returns the size of the files on the AOF's disk that are expected to go again soon.
func (k *Keeper) passing(now time.Time, room core.Room) int64 {
	if room.Total == 0 {
		return 0
	}
	p, current := k.Policy(), k.Folder().current()
	own, dumpBytes := current.Bytes(), sizesOf(current).Base
	if info, err := k.disk.Stat(p.DataFile); err == nil && vfs.SameDisk(k.disk, p.DataFile, p.LogFolder) {
		own += info.Size()
		dumpBytes = max(dumpBytes, info.Size())
	}
	return k.neighbours.Passing(now, room.Total-room.Free-room.Bytes-own, dumpBytes)
}

// shrink makes logs fit into budget. sizes describes them.
func (k *Keeper) shrink(logs []Item, sizes []core.Log, budget int64) (err error) {
	plan := core.Shrink(sizes, budget)
	for _, i := range plan.Drop {
		err = errors.Join(err, k.drop(logs[i]))
	}
	for _, i := range plan.Join {
		if aof.Join(k.disk, logs[i-1].Path, logs[i].Path) != nil { // The file system may have no hard links.
			logs = k.Folder().relist(logs)
			return errors.Join(err, k.shrink(logs, k.Folder().describe(logs, math.MaxInt64), budget))
		}
	}
	return err
}

// drop deletes a replaced AOF before it is due.
func (k *Keeper) drop(log Item) error {
	if err := aof.RemoveReplaced(k.disk, log.Path); err != nil {
		return err
	}
	k.NoteCut(log.Time)
	k.yielded(log)
	return nil
}

// Due returns when a replaced AOF is to be deleted.
func (p Policy) Due(log Item) time.Time {
	stays := p.Past
	if log.Reason == core.Restored {
		stays = max(stays, restoredPast)
	}
	if stays > 0 {
		stays += time.Second // The times of replaced AOFs are rounded down to seconds.
	}
	return log.Time.Add(stays)
}

func withReason(items []Item, reason core.Reason) []Item {
	return slices.DeleteFunc(slices.Clone(items), func(it Item) bool { return it.Reason != reason })
}

// makeRoom deletes something from the disk that holds folder, and reports whether it has. It deletes nothing unless all
// that may go would make room for bytes. withItems counts the set-aside items among that.
func (k *Keeper) makeRoom(folder string, bytes int64, withItems bool) bool {
	if k.Policy() == (Policy{}) {
		return false
	}
	k.shrinking.Lock()
	defer k.shrinking.Unlock()
	f := k.folderOn(k.disk)
	shortfall := k.reserves.Shortfall(k.disk, folder)
	logs, items, freed := f.worthDeleting(folder, withItems)
	switch {
	case freed < shortfall+max(bytes, 1):
		return false
	case len(logs) > 0:
		sizes := core.SparingRestored(f.describe(logs, shortfall))
		return k.shrink(logs, sizes, bytesOf(logs)-shortfall-max(bytes, 1)) == nil
	case f.Delete(items[0].Name) != nil:
		return false
	}
	k.yielded(items[0])
	return true
}

// worthDeleting returns the replaced AOFs and items whose deletion would make room on the disk that holds folder, and
// how much.
func (f Folder) worthDeleting(folder string, withItems bool) (logs, items []Item, freed int64) {
	all, _ := f.Replaced() // The writer reports the full disk.
	if withItems {
		more, _ := f.ListAll()
		all = append(all, more...)
	}
	all = slices.DeleteFunc(all, func(it Item) bool { return !vfs.SameDisk(f.FS, it.Path, folder) })
	var names []string
	for _, it := range all {
		names = append(names, it.dataPaths()...)
	}
	freeable := vfs.Freeable(f.FS, names)
	for _, it := range all {
		bytes := int64(0)
		for _, name := range it.dataPaths() {
			bytes += freeable[name]
		}
		switch {
		case isReplaced(it.Name) && it.Form == Log && bytes > 0:
			logs = append(logs, it)
		case !isReplaced(it.Name) && bytes >= yieldBytesMin:
			items = append(items, it)
		default:
			continue
		}
		freed += bytes
	}
	return logs, items, freed
}

// dataPaths returns the paths of an item's files, except for an AOF's manifest and markers.
func (it Item) dataPaths() (paths []string) {
	for _, f := range it.Files {
		if !aof.IsBookkeeping(f.Name) {
			paths = append(paths, path.Join(it.Path, f.Name))
		}
	}
	return paths
}

// Forecast returns the time up to which a restore is expected to cost history, or zero if all of it stays.
func (k *Keeper) Forecast(now time.Time, r core.Restore) (time.Time, error) {
	k.shrinking.Lock()
	defer k.shrinking.Unlock()
	f := k.Folder()
	logs, err := f.Replaced()
	room := k.room(f.LogFolder, logs)
	current := f.current()
	current.Time = now
	logs = append(logs, current)
	if i := r.Cost(f.describe(logs, 0), room, k.held, k.passing(now, room)); i >= 0 {
		return logs[i].Time, err
	}
	return time.Time{}, err
}
