package aof

import (
	"path"
	"slices"
	"strings"

	"valkey/internal/vfs"
)

// reachBytes is how much of a part is read to find its first timestamp.
const reachBytes = 16 << 10

// Reach finds out how far back an AOF and the replaced ones beside it go. Unlike an [Archive], it reads only the first
// bytes of each, and those of a replaced AOF only once. The zero value is ready for use.
type Reach struct {
	// starts has the result of startOf for each replaced AOF, by its folder and the one before, which a Join removes.
	starts map[[2]string]int64
}

// Oldest returns the Unix time from which on every second can be recovered, or 0 if the AOF with the given manifest
// does not begin with a timestamp.
func (r *Reach) Oldest(fsys vfs.FS, manifest string) int64 {
	oldest := startOf(fsys, manifest)
	list, _ := ListReplaced(fsys, path.Dir(manifest)) // What cannot be listed cannot be reached.
	known := r.starts
	r.starts = map[[2]string]int64{}
	for i, log := range slices.Backward(list) {
		const slack = 1 // A rewrite reads the clock twice: for its snapshot, and for its first timestamp.
		until := log.Until.Unix()
		if oldest == 0 || oldest > until+slack {
			break
		}
		key := [2]string{log.Folder, list[max(i-1, 0)].Folder}
		start, found := known[key]
		if !found {
			start = startOf(fsys, path.Join(log.Folder, path.Base(manifest)))
		}
		r.starts[key] = start
		if start == 0 {
			break
		}
		oldest = start
	}
	return oldest
}

// startOf returns the earliest time that the AOF with the given manifest can recover, or 0 if its first bytes do not
// tell.
func startOf(fsys vfs.FS, manifest string) int64 {
	var a Archive
	defer a.Close()
	m, err := ReadManifest(fsys, manifest)
	if err != nil || a.add(fsys, &generation{name: manifest}, m.Parts()) != nil {
		return 0
	}
	parts := a.Parts()
	for i, p := range parts {
		if !strings.HasSuffix(p.Name, FormatRDB) {
			parts[i].Size = min(p.Size, reachBytes)
		}
	}
	return a.start(0)
}
