package core

import "valkey/configs"

// Route is the way in which a full sync loads the primary's snapshot into memory.
type Route int

// The routes.
const (
	ByFile  Route = iota // Store the snapshot on disk and check it, then drop the old data and load it.
	Beside               // Load the snapshot from the socket into a second set of databases, then swap.
	InPlace              // Drop the old data, then load the snapshot from the socket.
)

// SyncFacts describe a replica that is about to load a snapshot.
type SyncFacts struct {
	Setting configs.ReplDisklessLoad
	// HasData is true if a failed load could destroy something.
	HasData bool
	// CanSwap is true if the modules allow a second set of databases, and memory may hold it.
	CanSwap bool
}

// Route follows repl-diskless-load, unless that would drop the current data for a snapshot that may fail to load.
// mayFail is called only if that matters, since it reserves memory.
func (f SyncFacts) Route(mayFail func() bool) Route {
	switch f.Setting {
	case configs.DisklessLoadDisabled:
		return ByFile
	case configs.DisklessLoadOnEmptyDB:
		if f.HasData {
			return ByFile
		}
		return InPlace
	case configs.DisklessLoadFlush:
		if !f.HasData || !mayFail() {
			return InPlace
		}
	case configs.DisklessLoadSwapDB:
	}
	if f.CanSwap {
		return Beside
	}
	return ByFile
}
