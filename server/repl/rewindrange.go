package repl

import (
	"fmt"
	"strings"

	"valkey/protocol/syncset"
)

// RewindCapability is the prefix of the REPLCONF capability that carries a RewindRange. Other primaries ignore it.
const RewindCapability = "rewind="

// RewindRange is the part of a replica's history in which its data has not changed. The replica can resume anywhere
// in it.
type RewindRange struct {
	// From is the offset at which that part begins.
	From int64
	// Spans has the current replication id, and then perhaps the second.
	Spans []Span
	// Set is the last in-sync set in the data, and Lineage is a hash of its claim and the ancestry.
	Set     syncset.Number
	Lineage uint64
}

// String returns the capability for REPLCONF, which is one word.
func (r RewindRange) String() string {
	words := fmt.Sprintf("%s%d %s %d %s", RewindCapability, r.From, r.Set, r.Lineage, FormatSpans(r.Spans))
	return strings.ReplaceAll(words, " ", ",")
}

// ParseRewindRange reads what [RewindRange.String] writes.
func ParseRewindRange(text string) (r RewindRange, ok bool) {
	var set string
	words := strings.ReplaceAll(text, ",", " ")
	// The comparison below catches every error.
	_, _ = fmt.Sscanf(words, RewindCapability+"%d %s %d", &r.From, &set, &r.Lineage)
	r.Set, _ = syncset.ParseNumber(set)
	r.Spans = ParseSpans(words)
	return r, r.String() == text
}

// Junction is the last point that a replica's history shares with its primary's.
type Junction struct {
	Span
	// DB and Set are the stream's selected database and its last in-sync set at that point. They are unset where the
	// replica's own second id ends, since only the replica knows them there.
	DB  int
	Set syncset.Set
}

// String returns the junction as it follows the replication id in the reply +REWIND.
func (j Junction) String() string {
	text := fmt.Sprintf("%s %d %d", j.ID, j.End, j.DB)
	if j.Set.Number.IsZero() {
		return text
	}
	return text + " " + j.Set.String()
}

// ParseJunction reads what [Junction.String] writes.
func ParseJunction(text string) (j Junction, ok bool) {
	// The comparison below catches every error.
	_, _ = fmt.Sscanf(text, "%s %d %d", &j.ID, &j.End, &j.DB)
	if words := strings.Fields(text); len(words) > 3 {
		j.Set, _ = syncset.ParseSet(words[3])
	}
	return j, j.String() == text && j.End >= 0 && j.DB >= AnyDB
}
