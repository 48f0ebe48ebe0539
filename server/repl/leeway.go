package repl

import (
	"fmt"
	"strings"

	"valkey/frontend/syncset"
)

// LeewayCapability is the prefix of the REPLCONF capability that carries a Leeway. Other primaries ignore it.
const LeewayCapability = "rewind="

// Leeway is the part of a replica's history in which its data has not changed. The replica can resume anywhere in it.
type Leeway struct {
	// From is the offset at which that part begins.
	From int64
	// Spans has the current replication id, and then perhaps the second.
	Spans []Span
	// Set is the last in-sync set in the data, and Lineage is a hash of its claim and the ancestry.
	Set     syncset.Number
	Lineage uint64
}

// String returns the capability for REPLCONF, which is one word.
func (l Leeway) String() string {
	words := fmt.Sprintf("%s%d %s %d %s", LeewayCapability, l.From, l.Set, l.Lineage, FormatSpans(l.Spans))
	return strings.ReplaceAll(words, " ", ",")
}

// ParseLeeway reads what [Leeway.String] writes.
func ParseLeeway(text string) (l Leeway, ok bool) {
	var set string
	words := strings.ReplaceAll(text, ",", " ")
	// The comparison below catches every error.
	_, _ = fmt.Sscanf(words, LeewayCapability+"%d %s %d", &l.From, &set, &l.Lineage)
	l.Set, _ = syncset.ParseNumber(set)
	l.Spans = ParseSpans(words)
	return l, l.String() == text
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
