package keep

import (
	"strconv"
	"strings"
)

// LinkLevel says which frames of package mux both ends of a link know.
type LinkLevel uint8

// Each level includes those before it.
const (
	Plain      LinkLevel = iota // release 0.6.0
	Pings                       // release 0.7.0
	Migration                   // release 0.8.0: streams can continue on another link
	Challenges                  // the server holds what arrives after an outage until the front port has answered
	ShardPorts                  // the server redirects a cluster's clients to the ports of their front port
)

// A front port announces its level in the high bits of a link's number. Older servers take those as a part of the
// number, whereas they would refuse another argument. The numbers of older front ports may just reach bit 30, so
// migration takes two bits.
const (
	asksForPings     = 0b100 << 29
	AsksForMigration = 0b111 << 29
)

// A front port of 0.8.0 reads only the last word, and never switches challenges on.
const (
	pingsWord      = " PINGS"
	migrationWord  = " MIGRATION"
	challengesWord = " CHALLENGES" + migrationWord
	shardPortsWord = " SHARDS" + challengesWord
)

// LinkAnswer returns the line with which a server that has so many event loops accepts the link with that number.
func LinkAnswer(number uint32, loops int) []byte {
	line := strconv.AppendInt([]byte(LinkOK), int64(loops), 10)
	switch {
	case number&AsksForMigration == AsksForMigration:
		line = append(line, shardPortsWord...)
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
	case strings.HasSuffix(text, shardPortsWord):
		level = ShardPorts
	case strings.HasSuffix(text, challengesWord):
		level = Challenges
	case strings.HasSuffix(text, migrationWord):
		level = Migration
	case strings.HasSuffix(text, pingsWord):
		level = Pings
	}
	text, _, _ = strings.Cut(text, " ")
	loops, _ = strconv.Atoi(text)
	return max(loops, 1), level, ok
}
