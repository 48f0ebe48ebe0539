package quorum

import (
	"path"

	"valkey/internal/vfs"
	"valkey/quorum/core"
)

// Owner identifies the member that a data folder belongs to, as of the last Raft snapshot in that folder.
type Owner = core.Owner

// ReadOwner returns the member that the data folder dir belongs to, without changing the folder. ok is false unless the
// folder holds a group's state. To learn why a folder cannot be read, use Open.
func ReadOwner(fsys vfs.FS, dir string) (o Owner, ok bool) {
	name := path.Join(dir, logName)
	data, err := vfs.ReadFile(fsys, name, logMax)
	if err != nil {
		return o, false
	}
	state, _, _, err := readLog(name, data)
	if err != nil {
		return o, false
	}
	return core.OwnerOf(state)
}

// Discard empties the log in dir, so that its owner starts without a group.
func Discard(fsys vfs.FS, dir string) error {
	disk, _, err := openLog(fsys, dir, "nobody") // The log of another myid starts afresh.
	if err != nil {
		return err
	}
	return disk.close()
}
