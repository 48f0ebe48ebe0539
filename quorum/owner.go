package quorum

import (
	"path"

	"valkey/internal/vfs"
	"valkey/quorum/core"
)

// Owner is the member that has written a folder, as of the folder's last snapshot.
type Owner = core.Owner

// ReadOwner reads a folder without changing it. ok is false unless the folder holds a group's state. Open reports why a
// folder cannot be read.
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
