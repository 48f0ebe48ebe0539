package info

import (
	"cmp"
	"fmt"
	"slices"

	"valkey/protocol/archival"
	"valkey/server/engine"
)

// Archivers is the part of the server that serves valkey-archive.
type Archivers interface {
	// Archives returns the state of each known archive, and the places that were forgotten.
	Archives() (all []archival.State, forgotten archival.Places)
}

// appendArchives appends the figures of the worst archive, and a line for each. Without one it appends nothing.
func appendArchives(b []byte, r *reading) []byte {
	archivers := engine.Feature[Archivers](r.Parts)
	if archivers == nil {
		return b
	}
	archives, forgotten := archivers.Archives()
	if len(forgotten) > 0 { // The comma keeps an id of digits alone from becoming a metric.
		b = fmt.Appendf(b, "%s:%s,\r\n", archival.ForgottenField, forgotten)
	}
	if len(archives) == 0 {
		return b
	}
	stalest := slices.MaxFunc(archives, func(a, b archival.State) int { return cmp.Compare(a.Age, b.Age) })
	b = fmt.Appendf(b, "archive_newest_time:%d\r\narchive_age_seconds:%d\r\n", stalest.Newest, stalest.Age)
	var faults, pastFaults int
	provenAge := int64(archival.NeverProven)
	for _, a := range archives {
		provenAge = max(provenAge, a.ProvenAge)
		if a.Fault == archival.PastDamaged {
			pastFaults++
		} else if a.Fault.IsFound() {
			faults++
		}
	}
	b = fmt.Appendf(b, "archive_faults:%d\r\narchive_past_faults:%d\r\n", faults, pastFaults)
	if provenAge != archival.NeverProven {
		b = fmt.Appendf(b, "archive_proven_age_seconds:%d\r\n", provenAge)
	}
	for i, a := range archives {
		b = fmt.Appendf(b, "archive%d:%s\r\n", i, a)
	}
	return b
}
