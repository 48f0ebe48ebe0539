package outlook

import (
	"hash/crc32"
	"strconv"
	"strings"
)

// compared are the directives that clients notice when a replica with another value is promoted. Their digests travel
// in this order, so names are only ever appended.
var compared = [...]string{
	"maxmemory", "maxmemory-policy", "maxmemory-clients", "appendonly", "appendfsync", "save",
	"stop-writes-on-bgsave-error", "min-replicas-to-write", "min-replicas-max-lag", "min-sync-replicas",
	"notify-keyspace-events", "maxclients", "timeout", "proto-max-bulk-len", "client-query-buffer-limit",
	"client-output-buffer-limit", "busy-reply-threshold",
}

// Settings has a digest of each compared directive, or 0 where a server tells none.
type Settings [len(compared)]uint32

// SettingsOf takes the values as CONFIG GET shows them.
func SettingsOf(value func(directive string) string) (s Settings) {
	for i, name := range compared {
		s[i] = max(crc32.ChecksumIEEE([]byte(value(name))), 1)
	}
	return s
}

// Differences names the directives that both servers tell, and with different values.
func (s *Settings) Differences(other *Settings) (names []string) {
	for i, name := range compared {
		if s[i] != 0 && other[i] != 0 && s[i] != other[i] {
			names = append(names, name)
		}
	}
	return names
}

// item is the part of Outlook.String.
func (s *Settings) item() string {
	if *s == (Settings{}) {
		return ""
	}
	var digests [len(compared)]string
	for i, digest := range s {
		digests[i] = strconv.FormatUint(uint64(digest), 16)
	}
	return ",settings=" + strings.Join(digests[:], "/")
}

func parseSettings(text string) (s Settings) {
	for i := range s {
		var digits string
		digits, text, _ = strings.Cut(text, "/")
		if digest, err := strconv.ParseUint(digits, 16, 32); err == nil {
			s[i] = uint32(digest)
		}
	}
	return s
}
