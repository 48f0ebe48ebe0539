package keep

import (
	"strconv"
	"strings"
)

// LinkLevel says which frames of package mux both ends of a link know.
type LinkLevel uint8

// Each level includes those before it.
const (
	Plain     LinkLevel = iota // release 0.6.0
	Pings                      // release 0.7.0
	Migration                  // streams can continue on another link
)

// A front port announces its level in the high bits of a link's number. Older servers take those as a part of the
// number, whereas they would refuse another argument. The numbers of older front ports may just reach bit 30, so
// migration takes two bits.
const (
	asksForPings     = 0b100 << 29
	AsksForMigration = 0b111 << 29
)

const pingsWord, migrationWord = " PINGS", " MIGRATION"

// LinkAnswer returns the line with which a server that has so many event loops accepts the link with that number.
func LinkAnswer(number uint32, loops int) []byte {
	line := strconv.AppendInt([]byte(LinkOK), int64(loops), 10)
	switch {
	case number&AsksForMigration == AsksForMigration:
		line = append(line, migrationWord...)
	case number&asksForPings != 0:
		line = append(line, pingsWord...)
	}
	return append(line, "\r\n"...)
}

// ParseLinkAnswer parses such a line. A malformed number counts as one loop.
func ParseLinkAnswer(line string) (loops int, level LinkLevel, ok bool) {
	text, ok := strings.CutPrefix(line, LinkOK)
	text = strings.TrimSpace(text)
	switch {
	case strings.HasSuffix(text, migrationWord):
		level = Migration
	case strings.HasSuffix(text, pingsWord):
		level = Pings
	}
	text, _, _ = strings.Cut(text, " ")
	loops, _ = strconv.Atoi(text)
	return max(loops, 1), level, ok
}
