package info

import (
	"cmp"
	"fmt"
	"slices"

	"valkey/server/engine"
	"valkey/server/repl"
)

// Archivers is the part of the server that serves valkey-archive.
type Archivers interface {
	// ArchiverOf returns the id of the archiver that writes to a place, or 0 if none is connected to this server.
	ArchiverOf(place uint64) uint64
}

// appendArchives appends the figures of the stalest archive, and a line for each. Without one it appends nothing.
func appendArchives(b []byte, r *reading) []byte {
	archives, archivers := r.History.Stamp().Archives, engine.Feature[Archivers](r.Parts)
	if len(archives) == 0 || archivers == nil {
		return b
	}
	age := func(a repl.Archive) int64 { return max(r.Wall().Seconds()-cmp.Or(a.Newest, a.Began), 0) }
	stalest := slices.MaxFunc(archives, func(a, b repl.Archive) int { return cmp.Compare(age(a), age(b)) })
	b = fmt.Appendf(b, "archive_newest_time:%d\r\narchive_age_seconds:%d\r\n", stalest.Newest, age(stalest))
	for i, a := range archives {
		b = fmt.Appendf(b, "archive%d:place=%016x,archiver=%x,offset=%d,newest=%d,age=%d\r\n", i, a.Place,
			archivers.ArchiverOf(a.Place), a.Offset, a.Newest, age(a))
	}
	return b
}
