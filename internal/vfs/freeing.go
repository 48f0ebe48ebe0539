package vfs

import (
	"errors"
	"os"
	"syscall"
)

// This file works out beforehand whether deleting files would give the process any room.

// Reserves has the bytes that each file system reserves for root, by device. That shows only while it is not full.
type Reserves map[uint64]int64

// Shortfall returns how many freed bytes would refill the reserve on the disk of folder before this process got any. It
// returns 0 unless an earlier call has found room on that disk.
func (r Reserves) Shortfall(fsys FS, folder string) int64 {
	stat := inode(fsys, folder)
	if stat == nil || os.Geteuid() == 0 {
		return 0
	}
	return r.shortfall(stat.Dev, spaceAt(fsys, folder))
}

func (r Reserves) shortfall(device uint64, s space) int64 {
	if s.available > 0 || s.total == 0 {
		r[device] = s.unused - s.available
	}
	return max(r[device]-s.unused, 0)
}

// Pin shows [Freeable], in any process, that f is open. It lasts until f is closed.
func Pin(f File) {
	_ = flock(f, syscall.LOCK_SH) // Without the hint, the file may be deleted in vain. It stays readable.
}

// Freeable returns the disk space that each of the named files would free if all were deleted. A file frees none if it
// is pinned, or has another name elsewhere.
func Freeable(fsys FS, names []string) map[string]int64 {
	const blockBytes = 512
	links := map[uint64]int{}
	for _, name := range names {
		if stat := inode(fsys, name); stat != nil {
			links[stat.Ino]++
		}
	}
	freed := map[string]int64{}
	for _, name := range names {
		info, err := fsys.Stat(name)
		if err != nil || isPinned(fsys, name) {
			continue
		}
		switch stat, isReal := info.Sys().(*syscall.Stat_t); {
		case !isReal:
			freed[name] = info.Size()
		case links[stat.Ino] >= int(stat.Nlink):
			freed[name] = max(info.Size(), stat.Blocks*blockBytes)
		}
	}
	return freed
}

func isPinned(fsys FS, name string) bool {
	f, err := fsys.Open(name)
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }() // Nothing was written.
	return errors.Is(Lock(f), syscall.EWOULDBLOCK)
}
