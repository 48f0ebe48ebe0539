package keep

import (
	"strconv"
	"strings"
)

// AsksForPings is set in the number of a link whose front port knows mux.KindPing. Release 0.6.0 never sets it, and its
// servers take it as a part of the number, whereas they would refuse another argument.
const AsksForPings = 1 << 31

const pingsWord = " PINGS"

// LinkAnswer returns the line with which a server that has so many event loops accepts the link with that number.
func LinkAnswer(number uint32, loops int) []byte {
	line := strconv.AppendInt([]byte(LinkOK), int64(loops), 10)
	if number&AsksForPings != 0 {
		line = append(line, pingsWord...)
	}
	return append(line, "\r\n"...)
}

// ParseLinkAnswer parses such a line. A malformed number counts as one loop.
func ParseLinkAnswer(line string) (loops int, knowsPings, ok bool) {
	text, ok := strings.CutPrefix(line, LinkOK)
	text, knowsPings = strings.CutSuffix(strings.TrimSpace(text), pingsWord)
	loops, _ = strconv.Atoi(text)
	return max(loops, 1), knowsPings, ok
}
