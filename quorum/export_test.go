package quorum

import (
	"valkey/internal/vfs"
	"valkey/quorum/core/wire"
)

// DiskLog exposes a member's log file to tests outside of the package.
type DiskLog struct{ *diskLog }

// OpenDiskLog opens a member's log file, and returns the state that it holds.
func OpenDiskLog(fsys vfs.FS, dir, myid string) (DiskLog, wire.State, error) {
	l, _, err := openLog(fsys, dir, myid)
	if err != nil {
		return DiskLog{}, wire.State{}, err
	}
	return DiskLog{l}, l.state, nil
}

// Append makes batches durable.
func (l DiskLog) Append(b []wire.Batch) error { return l.append(b) }
