package core

import "cmp"

// Obstacle says why data cannot be set aside. INFO and the sentinels show these words.
type Obstacle string

// The reasons why a server cannot save (set aside) its data to disk before the data is replaced.
const (
	TooManyItems Obstacle = "set-aside-max-items"
	TooManyBytes Obstacle = "set-aside-max-bytes"
	OverBudget   Obstacle = "kept-max-bytes"
	DiskSpace    Obstacle = "disk-space"
	DiskError    Obstacle = "disk-error"
)

func (o Obstacle) Error() string {
	switch o {
	case TooManyItems, TooManyBytes, OverBudget:
		return "it would exceed " + string(o)
	case DiskSpace:
		return "the disk has no room for it beside the new data"
	default:
		return "the disk does not take it"
	}
}

// spareBytes stay free on the disk in any case, for the first writes after a full sync.
const spareBytes = 1 << 20

// Room describes the limits and the disk at the moment when a copy of the data is to be saved (set aside) before the
// data is replaced.
type Room struct {
	Items, ItemsMax int64
	// Bytes is the total size of the set-aside copies of the data, and BytesMax is its limit. A BytesMax of 0 stands for
	// half of the disk.
	Bytes, BytesMax int64
	// Discarded is the size of discarded.aof.
	Discarded int64
	// KeptMax is the budget for the set-aside copies, discarded.aof and the replaced AOFs together. 0 stands for half of
	// the disk, or BytesMax if that is more.
	KeptMax int64
	// Free and Total are the disk's free space and capacity. Total is 0 if they are unknown. Replaced AOFs count as free
	// space, since they give way.
	Free, Total int64

	// Successor is the disk space that one more save or rewrite of the new data takes. It is 0 on a server that saves
	// nothing.
	Successor int64
	// Unwritten is true if the new data still has to be written to disk, which happens before the old files are deleted.
	Unwritten bool
	// OldFiles is the disk space that the old data's RDB file and AOF take.
	OldFiles int64
	// Peak is the most disk space that the new data's files will take, just before a rewrite ends, or 0 to leave that out
	// of account.
	Peak int64
}

const unlimited = 1 << 62

// Unspent returns what the set-aside copies and discarded.aof leave of the budget.
func (r Room) Unspent() int64 {
	return max(cmp.Or(r.KeptMax, max(r.halfOfDisk(), r.BytesMax))-r.Bytes-r.Discarded, 0)
}

func (r Room) halfOfDisk() int64 { return cmp.Or(r.Total/2, unlimited) }

// ForReplaced returns how much the replaced AOFs may take. Unless an operator has set the budget, they stop growing at
// three quarters of the free space, since they grow unasked, and others may share the disk. They never shrink for that
// reason: held is what they have been granted already. passing is the size of files that count as free space.
func (r Room) ForReplaced(held, passing int64) int64 {
	if r.Total == 0 || r.KeptMax > 0 {
		return r.Unspent()
	}
	free := r.Free + passing
	return min(r.Unspent(), max(free-free/4, held))
}

// Allowance returns how large a new set-aside copy of the data may be, and the limit that keeps it from being larger.
// It reserves disk space for the new data's next save or rewrite. linked means that the copy consists of hard links: it
// writes nothing, but keeps the old files from being freed.
func (r Room) Allowance(linked bool) (bytes int64, limit Obstacle) {
	if r.Items >= r.ItemsMax {
		return 0, TooManyItems
	}
	bytes, limit = max(cmp.Or(r.BytesMax, r.halfOfDisk())-r.Bytes, 0), TooManyBytes
	lower := func(to int64, by Obstacle) {
		if to < bytes {
			bytes, limit = to, by
		}
	}
	lower(r.Unspent(), OverBudget)
	if r.Total == 0 {
		return bytes, limit
	}
	reserve := r.Successor
	if !linked && !r.Unwritten {
		reserve = max(reserve-r.OldFiles, 0)
	}
	left := r.Free - reserve - spareBytes
	if left < 0 {
		return 0, DiskSpace
	}
	if !linked {
		lower(left, DiskSpace)
	}
	// A disk that is too small for the peak in any case gains nothing by a refusal.
	if surplus := r.Free + r.OldFiles - r.Peak; r.Peak > 0 && surplus > 0 {
		lower(surplus, DiskSpace)
	}
	return bytes, limit
}
