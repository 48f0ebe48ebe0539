package server

import (
	"os"
	"sync/atomic"
	"syscall"

	"valkey/frontend/shell"
	"valkey/internal/clock"
	"valkey/internal/vfs"
	"valkey/protocol/outlook"
)

const (
	// unwrittenMax is how many bytes of its AOF a replica keeps in memory while its disk fails.
	unwrittenMax = 64 << 20
	// unwrittenMargin is how many bytes of memory must remain free meanwhile.
	unwrittenMargin = 1 << 20
	// nearlyFull is the free space, in bytes, below which a server is no better off than one with a full disk.
	nearlyFull = 1 << 20
)

// health gathers what a server tells the sentinels about its illness, and implements engine.DiskGuard.
type health struct {
	s *Server
	// isWatched is set while the server is in strict mode, and a sentinel has a recovery time.
	isWatched atomic.Bool
	pulse     pulse
	lag       lag
	// disk finds a full disk before a write does. The AOF's last block may have room for many writes, and an ill primary
	// sends none.
	disk   diskProbe
	isFull bool
}

// tend runs in each tick, under the engine lock.
func (h *health) tend(now clock.Instant) {
	s, c := h.s, h.s.config
	isWatched := c.MinSyncReplicas > 0 && s.liveness.open.Load() > 0
	if h.isWatched.Swap(isWatched) != isWatched {
		h.pulse.setRunning(isWatched, &s.workers)
	}
	var next clock.Instant
	if isWatched && c.SyncServeAlone { // Only the sentinels of a pair compare networks.
		next = s.nextCronMs
	}
	h.lag.ran(now, next)
	h.isFull = isWatched && c.Appendonly && h.disk.full.Load() && s.storage.Dispensable() < nearlyFull
	if isWatched && c.Appendonly {
		folder := shell.PathInDir(c, c.Appenddirname)
		h.disk.begin(now, func() error { return checkRoom(folder) })
	}
}

func (h *health) isDiskFull() bool { return h.isFull }

// checkRoom returns ENOSPC if the disk of folder is full, or nearly so.
func checkRoom(folder string) error {
	switch free, _, known := vfs.Space(vfs.OS{}, folder); {
	case !known || free >= nearlyFull:
		return nil
	case free == 0: // Root may still have its reserved blocks.
		return vfs.TryWrite(folder)
	}
	return syscall.ENOSPC
}

// life returns the answer to a sentinel's liveness question. It takes no lock.
func (h *health) life() outlook.Life {
	l := outlook.Life{Blocked: h.s.storage.Appender.Overdue()}
	if !h.isWatched.Load() {
		return l
	}
	l.Busy = h.lag.isBusy(clock.Now())
	l.Illness, l.IllFor = h.s.strict.Illness()
	if starved := h.pulse.starvedFor(); starved > 0 && !l.Illness.StopsWrites() {
		l.Illness, l.IllFor = outlook.NoCPU, starved
	}
	return l
}

// ExitUnlessCovered implements engine.DiskGuard.
func (h *health) ExitUnlessCovered() {
	s, why := h.s, "replica-ignore-disk-write-errors is no"
	if s.strict.OutlastsDisk() {
		if s.storage.Appender.Unwritten() < unwrittenMax && s.engine.Memory.HasMargin(1<<10, unwrittenMargin) {
			return
		}
		why = "it has no memory for more of them"
	}
	s.log.Error().Err(s.engine.States.DiskError()).Msg("Exiting: this replica cannot store its primary's writes, and " +
		why + ". Free some space or repair the disk, and start it again")
	os.Exit(crashCode)
}
