package core

// Obstacle says why data cannot be set aside. INFO and the sentinels show these words.
type Obstacle string

// The reasons why a server cannot save (set aside) its data to disk before the data is replaced.
const (
	TooManyItems Obstacle = "set-aside-max-items"
	TooManyBytes Obstacle = "set-aside-max-bytes"
	DiskSpace    Obstacle = "disk-space"
	DiskError    Obstacle = "disk-error"
)

func (o Obstacle) Error() string {
	switch o {
	case TooManyItems, TooManyBytes:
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
	// Free and Total are the disk's free space and capacity. Total is 0 if they are unknown.
	Free, Total int64

	// Successor is the disk space that one more save or rewrite of the new data takes. It is 0 on a server that saves
	// nothing.
	Successor int64
	// Unwritten is true if the new data still has to be written to disk, which happens before the old files are deleted.
	Unwritten bool
	// OldFiles is the disk space that the old data's RDB file and AOF take.
	OldFiles int64
}

// Allowance returns how large a new set-aside copy of the data may be, and the limit that keeps it from being larger.
// It reserves disk space for the new data's next save or rewrite. linked means that the copy consists of hard links: it
// writes nothing, but keeps the old files from being freed.
func (r Room) Allowance(linked bool) (bytes int64, limit Obstacle) {
	const unlimited = 1 << 62
	if r.Items >= r.ItemsMax {
		return 0, TooManyItems
	}
	switch {
	case r.BytesMax > 0:
		bytes = r.BytesMax - r.Bytes
	case r.Total > 0:
		bytes = r.Total/2 - r.Bytes
	default:
		bytes = unlimited
	}
	reserve := r.Successor
	if !linked && !r.Unwritten {
		reserve = max(reserve-r.OldFiles, 0)
	}
	left := r.Free - reserve - spareBytes
	switch {
	case r.Total == 0:
	case left < 0:
		return 0, DiskSpace
	case left < bytes && !linked:
		return left, DiskSpace
	}
	return max(bytes, 0), TooManyBytes
}
